/**
 * `@rivulet/sdk/lazy`, for apps whose bundler splits its output. It costs what the script tag does: a viewer who is alone loads
 * no engine.
 *
 * @packageDocumentation
 */

import { RivuletError } from "../base/errors.ts";
import type { Environment } from "../client/environment.ts";
import type { GivenOptions } from "../client/options.ts";
import { AppRivulet, destroyInstances, instances } from "../page/app/app-rivulet.ts";
import type { AppLoader } from "../page/app/app-visit.ts";
import { fileAdvice } from "../page/file-page.ts";
import { onPanelKey } from "../page/panel-key.ts";
import type { Modules } from "../page/visit/loader.ts";
import { warnInConsole } from "../platform/console.ts";
import { isOldBrowser } from "../platform/guard.ts";
import { parseUrl } from "../platform/urls.ts";

export * from "./common-exports.ts";

/** In the package, each of these paths is that of the script which the file is the entry of. */
const IMPORTS: { readonly [Name in keyof Modules]: () => Promise<Modules[Name]> } = {
  core: () => import("./core-script.ts"),
  worker: () => import("./worker-script.ts"),
  spill: () => import("../page/presence/spill.ts"),
  stored: () => import("../page/stored-segments.ts"),
  advice: () => import("../page/advice/index.ts"),
  diagnosis: () => import("../page/diagnosis/index.ts"),
  "waiting-reports": () => import("../plugins/reports/waiting-reports.ts"),
  watched: () => import("../video/watched/index.ts"),
  chain: () => import("../video/chain/index.ts"),
  debug: () => import("../plugins/debug/index.ts"),
  ipfs: () => import("../ipfs/index.ts"),
  network: () => import("../serverless/index.ts"),
};

function explained<Module>(name: string, loading: Promise<Module>): Promise<Module> {
  return loading.catch((cause: unknown) => {
    const fix = fileAdvice(globalThis.location?.href) ?? "Deploy all files that your bundler wrote.";
    throw new RivuletError("unsupported-browser", `Rivulet's "${name}" chunk failed to load. ${fix}`, {
      cause,
    });
  });
}

const loader: AppLoader = {
  load: (name) => explained(name, IMPORTS[name]()),
  loadApp: () => explained("app", import("./app-script.ts")),
  preload: (name) => void IMPORTS[name]().catch(() => undefined),
  get workerUrl() {
    // Bundlers copy the file for exactly this expression. Next.js makes it a relative URL.
    const url = parseUrl(String(new URL("./rivulet-worker.js", import.meta.url)), globalThis.location?.href);
    // Browsers start no cross-origin Web Worker.
    return url?.origin === globalThis.origin ? url?.href : undefined;
  },
};

let hasPanelKey = false;

export class Rivulet extends AppRivulet {
  /** Never throws: a bad option rejects `ready` and emits `problem`. */
  constructor(options: GivenOptions, environment?: Environment) {
    super(loader, options, environment);
    if (hasPanelKey || !instances.has(this)) return;
    hasPanelKey = true;
    onPanelKey(panel);
  }
}

/**
 * Destroys the page's instances, and deletes all that Rivulet has stored in this browser. Other tabs continue until they are
 * closed.
 */
export async function forget(): Promise<void> {
  await destroyInstances();
  // Nothing was stored there.
  if (!isOldBrowser()) await (await explained("app", import("./app-script.ts"))).forget();
}

/** Shows or hides the debug panel of the newest instance, as Alt+Shift+R does. */
export async function panel(): Promise<void> {
  await explained("panel", import("./panel-script.ts")).then(
    ({ togglePanel }) => togglePanel([...instances].pop()),
    warnInConsole,
  );
}
