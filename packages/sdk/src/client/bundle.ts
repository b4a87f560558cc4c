import { RivuletError } from "../base/errors.ts";
import type { prepareEngine } from "./engine-worker/local-engine.ts";
import type { LoadExtension } from "./extension.ts";
import type { QualityReader } from "./quality/page-quality.ts";

/** Gives the exports of `rivulet-worker.js`, to run the engine in the page. */
export type LoadWorkerScript = () => Promise<{
  readonly MESSAGES_VERSION: string;
  readonly prepareEngine: typeof prepareEngine;
}>;

/** Undefined: nothing is measured. `sizeOf`: see `MediaPage`. */
export type OpenQuality = (
  sizeOf: (url: string) => number | undefined,
  onChange: () => void,
) => QualityReader | undefined;

/** What an entry has in one file with `Rivulet`. The `Environment` loads the rest, and has precedence. */
export interface Bundle {
  /** Each is a `Plugin`, a type that cannot be imported here without a cycle. */
  readonly plugins: Readonly<Record<string, object>>;
  readonly extension?: LoadExtension;
  readonly workerScript?: LoadWorkerScript;
  readonly quality?: OpenQuality;
}

/** Neither the bundle nor the environment has a script. */
export async function noLoader(): Promise<never> {
  throw new RivuletError("unsupported-browser", "rivulet.js is older than the engine: update it.");
}
