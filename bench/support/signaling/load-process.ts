import { fileURLToPath } from "node:url";
import { LOAD_CORE, request, startPinned } from "./children.ts";
import type { Command, Results } from "./load-commands.ts";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const PROGRAM = fileURLToPath(new URL("load.ts", import.meta.url));

export interface LoadProcess {
  /** Throws what went wrong there. */
  run<Type extends Command["type"]>(
    command: Extract<Command, { readonly type: Type }>,
  ): Promise<Results[Type]>;
  end(): Promise<void>;
}

/** Starts a load generator on the load's core. */
export function startLoad(): LoadProcess {
  const options = ["--conditions=rivulet-source", "--max-semi-space-size=64"];
  const child = startPinned(LOAD_CORE, process.execPath, [...options, PROGRAM], ROOT);
  return {
    run: async <Type extends Command["type"]>(command: Extract<Command, { readonly type: Type }>) => {
      const response: unknown = await request(child, command);
      if (typeof response === "object" && response !== null) {
        if ("result" in response) return response.result as Results[Type];
        if ("message" in response) throw new Error(`The load failed: ${String(response.message)}`);
      }
      throw new Error("The load did not respond.");
    },
    end: () => child.kill(),
  };
}
