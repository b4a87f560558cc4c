// `rivulet-viewer.js`: all that a script tag's page needs on its main thread to share video.

import type { TagVisit } from "../page/tag/tag-visit.ts";
import { ViewerTab } from "../page/tag/viewer-tab.ts";
import type { QualityScript } from "../page/visit/loader.ts";
import { browserEnvironment, createClient } from "./core-script.ts";

export { VERSION as version } from "../base/version.ts";

export class Viewer extends ViewerTab {
  constructor(visit: TagVisit, quality: QualityScript) {
    super(visit, { createClient, browserEnvironment }, quality);
  }
}
