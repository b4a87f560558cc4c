// `rivulet-worker.js`: the engine, the store and piece verification. Where no worker may run, the page imports it.

import { hostEngineInWorker } from "../client/engine-worker/engine-host.ts";

export { VERSION as version } from "../base/version.ts";
export { prepareEngine } from "../client/engine-worker/local-engine.ts";

hostEngineInWorker();
