// `rivulet-viewer.js`: all that a script tag's page needs on its main thread to share video.

import type { QualityScript } from "../page/loader.ts";
import { ViewerTab } from "../page/tabs/viewer-tab.ts";
import type { TagVisit } from "../page/tag-visit.ts";
import { browserEnvironment, createClient } from "./core-script.ts";

export { VERSION as version } from "../base/version.ts";

export class Viewer extends ViewerTab {
  constructor(visit: TagVisit, quality: QualityScript) {
    super(visit, { createClient, browserEnvironment }, quality);
  }
}
