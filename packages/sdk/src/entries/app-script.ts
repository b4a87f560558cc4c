// `rivulet-app.js`: what only `@rivulet/sdk/lazy` loads.

export { VERSION as version } from "../base/version.ts";
export { startOwnEngine } from "../page/app/own-engine.ts";
export { forget } from "../site/forget.ts";
