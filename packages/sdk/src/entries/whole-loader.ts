// The loader of `@rivulet/sdk`, which has its modules already.

import { RivuletError } from "../base/errors.ts";
import { prepareEngine } from "../client/engine-worker/local-engine.ts";
import { plainGet } from "../client/http.ts";
import * as ipfs from "../ipfs/index.ts";
import * as advice from "../page/advice/index.ts";
import type { AppLoader } from "../page/app/app-visit.ts";
import * as app from "../page/app/own-engine.ts";
import * as diagnosis from "../page/diagnosis/index.ts";
import type { Modules } from "../page/visit/loader.ts";
import * as debug from "../plugins/debug/index.ts";
import * as reports from "../plugins/reports/waiting-reports.ts";
import * as network from "../serverless/index.ts";
import * as chain from "../video/chain/index.ts";
import * as watched from "../video/watched/index.ts";
import * as core from "./core-script.ts";

/** `spill` and `stored` are for pages without an engine. */
const MODULES: Partial<Modules> = {
  core,
  worker: { prepareEngine },
  advice,
  diagnosis,
  "waiting-reports": reports,
  watched,
  chain,
  debug,
  ipfs,
  network,
};

export const loader: AppLoader = {
  hasEngine: true,
  plainGet,
  async load<Name extends keyof Modules>(name: Name) {
    const found: Modules[Name] | undefined = MODULES[name];
    if (found === undefined)
      throw new RivuletError("unsupported-browser", `@rivulet/sdk has no "${name}" module.`);
    return found;
  },
  loadApp: async () => app,
  preload: () => undefined,
  workerUrl: undefined,
};
