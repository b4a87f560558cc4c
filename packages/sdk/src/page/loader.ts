import type { LoadWorkerScript } from "../client/bundle.ts";
import type { Environment } from "../client/environment.ts";
import type { ExtensionName } from "../client/extension.ts";
import type { GivenOptions } from "../client/options.ts";
import type { Rivulet } from "../client/rivulet.ts";
import type { StartWaiting } from "../client/waiting-plugin.ts";

/** The page's half of the engine. */
export interface Core {
  readonly Rivulet: new (options: GivenOptions, environment: Environment) => Rivulet;
  readonly browserEnvironment: (early?: WebSocket, dialledAt?: number) => Environment;
}

export type QualityScript = Pick<typeof import("../client/quality/page-quality.ts"), "readerFor">;

/** The scripts that a page loads when it needs them, `rivulet-NAME.js`, and what it uses of their exports. */
export interface Modules extends Record<ExtensionName, unknown> {
  readonly core: Core;
  readonly worker: Awaited<ReturnType<LoadWorkerScript>>;
  readonly spill: typeof import("./presence/spill.ts");
  readonly stored: typeof import("./stored-segments.ts");
  readonly advice: typeof import("./advice/index.ts");
  readonly diagnosis: typeof import("./diagnosis.ts");
  readonly watched: { readonly start: StartWaiting };
  readonly "waiting-reports": QualityScript & { readonly start: StartWaiting };
}

/** Gets those scripts: by their URLs for a script tag, and from the app's bundler for a module. */
export interface Loader {
  /** @throws RivuletError `unsupported-browser`. */
  load<Name extends keyof Modules>(name: Name): Promise<Modules[Name]>;
}

/** What the start of an engine needs besides. */
export interface EngineLoader extends Loader {
  preload(name: keyof Modules): void;
  /** The URL of `rivulet-worker.js`. Undefined where no Web Worker may be started from it. */
  readonly workerUrl: string | undefined;
}
