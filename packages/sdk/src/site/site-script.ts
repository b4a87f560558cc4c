// `rivulet-site.js`: what each tab needs once the site has an engine.

export { VERSION as version } from "../base/version.ts";
export { forget } from "./forget.ts";
export { serveIpfs, togglePanel } from "./on-demand.ts";
export { Site } from "./site.ts";
