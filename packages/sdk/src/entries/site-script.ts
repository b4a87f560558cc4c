// `rivulet-site.js`: what each tab of a website needs once there is an engine.

export { VERSION as version } from "../base/version.ts";
export { forget } from "../site/forget.ts";
export { serveIpfs } from "../site/on-demand.ts";
export { Site } from "../site/site.ts";
