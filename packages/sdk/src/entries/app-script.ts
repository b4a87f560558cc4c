// `rivulet-app.js`: starts the engine for `@rivulet/sdk/lazy`.

export { VERSION as version } from "../base/version.ts";
export { startOwnEngine } from "../page/app/own-engine.ts";
