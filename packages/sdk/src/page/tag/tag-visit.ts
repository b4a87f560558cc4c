import { attempt } from "../../base/attempt.ts";
import { servedResources } from "../../client/manifest/served-resources.ts";
import type { GivenOptions } from "../../client/options.ts";
import { parseUrl } from "../../platform/urls.ts";
import { type FileAdvisor, isBackground } from "../advice/trigger.ts";
import type { AwakePage } from "../awake-page.ts";
import type { BaseRivulet } from "../base-rivulet.ts";
import type { WaitingSite } from "../presence/waiting-page.ts";
import type { SiteOptions } from "../script-attributes.ts";
import type { QualityScript } from "../visit/loader.ts";
import { Visit } from "../visit/visit.ts";
import type { Beacon } from "./beacon.ts";
import type { ElementServer } from "./element-server.ts";
import { RequestLog } from "./request-log.ts";
import type { ScriptLoader } from "./script-loader.ts";
import { hasRivuletName } from "./service-worker-name.ts";

/** A page that has joined its site's tabs. */
export interface TabPage extends FileAdvisor {
  readonly page: AwakePage;
  /** See `RivuletGlobal`. Undefined for a viewer, who has no Service Worker. */
  readonly controlled?: Promise<boolean>;
}

/** What `rivulet-site.js` exports. */
export interface SiteScript {
  readonly Site: new (visit: TagVisit) => TabPage;
  serveIpfs(visit: TagVisit): typeof fetch;
  forget(): Promise<void>;
}

/** What `rivulet-viewer.js` exports. */
interface ViewerScript {
  readonly Viewer: new (visit: TagVisit, quality: QualityScript) => TabPage;
}

/** One for all instances of the page. */
let requests: RequestLog | undefined;

/** The visit of an instance of `rivulet.js`. */
export class TagVisit extends Visit {
  declare readonly scripts: ScriptLoader;
  /** A Service Worker that has seen all requests of this page. */
  readonly controller = attempt(() => navigator.serviceWorker.controller) ?? undefined;
  declare readonly isReturn: boolean;
  declare readonly requests: RequestLog;
  /** Set for the script tag's instance, which also serves the page's elements and its Service Worker. */
  declare current: BaseRivulet | undefined;
  declare elements: ElementServer | undefined;
  declare beacon: Beacon | undefined;
  /** Set once the page is awake. */
  declare tabPage: TabPage | undefined;
  declare readonly ipfs: Promise<typeof fetch> | undefined;

  constructor(scripts: ScriptLoader, options: GivenOptions, siteOptions?: SiteOptions) {
    super(scripts, options, siteOptions);
    requests ??= new RequestLog();
    this.requests = requests;
    this.isReturn = hasRivuletName(this.controller) || wasCached(scripts.tag?.src);
    this.ipfs =
      this.options.gateways && scripts.load("site").then((site) => (site as SiteScript).serveIpfs(this));
    this.ipfs?.catch(() => undefined);
  }

  /** The browser's own HLS player is shared through the Service Worker alone. */
  playsNatively(video: HTMLVideoElement): void {
    if (this.hasServiceWorker) this.wake();
    else if (!isBackground(video) && servedResources(this.options)(video.currentSrc))
      this.explain({ is: "native-playback" });
  }

  protected get waitingSite(): WaitingSite {
    const { controller, siteOptions, base } = this;
    const isOurs =
      hasRivuletName(controller) || controller?.scriptURL === parseUrl(siteOptions.worker ?? "", base)?.href;
    return { serviceWorker: isOurs ? controller : undefined };
  }

  protected async open(): Promise<AwakePage> {
    const { scripts, options } = this;
    // A viewer has no files to seed, no elements to serve and no links to prefetch.
    const isViewer =
      (this.hasPlayer || options.seedWatched) && !options.manifest && !this.hasServiceWorker && !this.ipfs;
    const loading = scripts.load(isViewer ? "viewer" : "site");
    // Each would cost another round trip behind the page's own files. The engine worker finds its script in the HTTP cache.
    if (!isViewer) scripts.preload("core");
    scripts.preload("worker");
    // A page that has waited has `rivulet-waiting-reports.js` already.
    const quality = isViewer && scripts.load("waiting-reports");
    const [script, measuring] = await Promise.all([loading, quality]);
    this.tabPage = measuring
      ? new (script as ViewerScript).Viewer(this, measuring)
      : new (script as SiteScript).Site(this);
    return this.tabPage.page;
  }
}

/** False where the script's server does not allow Resource Timing. */
function wasCached(url = ""): boolean {
  const [timing] = performance.getEntriesByName(url) as PerformanceResourceTiming[];
  return timing !== undefined && timing.transferSize < timing.encodedBodySize;
}
