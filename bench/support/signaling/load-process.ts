import { join } from "node:path";
import { root } from "../../../scripts/root.ts";
import { LOAD_CORE, request, startPinned } from "./children.ts";
import type { Command, Results } from "./load-commands.ts";

const PROGRAM = join(import.meta.dirname, "load.ts");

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
  const child = startPinned(LOAD_CORE, process.execPath, [...options, PROGRAM], root);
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
