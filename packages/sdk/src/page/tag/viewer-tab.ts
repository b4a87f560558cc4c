import { warnInConsole } from "../../platform/console.ts";
import type { Core, QualityScript } from "../visit/loader.ts";
import { AwakeTab } from "./awake-tab.ts";
import type { TagVisit } from "./tag-visit.ts";

/** A page that only plays video. It loads the code for a website's files when a tab adds a manifest. */
export class ViewerTab extends AwakeTab {
  /** `core`: from the same script. */
  constructor(visit: TagVisit, core: Core, { readerFor }: QualityScript) {
    super(visit, { loadCore: async () => core, readerFor });
    let hasSite = false;
    const loadSite = () => {
      if (hasSite) return;
      hasSite = true;
      (visit.scripts.load("site") as Promise<LateSite>)
        .then(({ Site }) => visit.page.signal.aborted || new Site(visit, this))
        .catch(warnInConsole);
    };
    this.page.onAddManifest = loadSite;
    this.onEngine(({ engine }) => engine.on("manifests", loadSite));
  }
}

interface LateSite {
  readonly Site: new (visit: TagVisit, tab: AwakeTab) => unknown;
}
