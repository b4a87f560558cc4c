import type { Client } from "../../client/client.ts";
import type { ClientEnvironment, Environment, WorkerScript } from "../../client/environment.ts";
import type { ExtensionName } from "../../client/extension.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { StartWaiting } from "../../client/waiting-plugin.ts";

/** The page's half of the engine. */
export interface Core {
  readonly createClient: (options: GivenOptions, environment: ClientEnvironment) => Client;
  readonly browserEnvironment: (early?: WebSocket, dialledAt?: number, send?: typeof fetch) => Environment;
}

export type QualityScript = Pick<typeof import("../../client/quality/page-quality.ts"), "readerFor">;

/** The scripts that a page loads when it needs them, `rivulet-NAME.js`, and what it uses of their exports. */
export interface Modules extends Record<ExtensionName, unknown> {
  readonly core: Core;
  readonly worker: WorkerScript;
  readonly spill: typeof import("../presence/spill.ts");
  readonly stored: typeof import("../stored-segments.ts");
  readonly advice: typeof import("../advice/index.ts");
  readonly diagnosis: typeof import("../diagnosis/index.ts");
  readonly watched: { readonly start: StartWaiting };
  readonly "waiting-reports": QualityScript & { readonly start: StartWaiting };
}

/** Gets those scripts: by their URLs for a script tag, and from the app's bundler for a module. */
export interface Loader {
  /** @throws RivuletError `unsupported-browser`. */
  load<Name extends keyof Modules>(name: Name): Promise<Modules[Name]>;
  preload(name: keyof Modules): void;
}
