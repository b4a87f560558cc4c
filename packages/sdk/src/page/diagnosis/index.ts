// `rivulet-diagnosis.js` says whether and why a page cannot share, so that no engine is loaded for that.

export { VERSION as version } from "../../base/version.ts";
export { checkPage } from "./check-page.ts";
export { explain } from "./explain.ts";
export { reportOriginOnly } from "./origin-only.ts";
