import { attempt } from "../base/attempt.ts";
import { fixedWaitMs, startTimeoutMs } from "../client/deadlines.ts";
import { mayStore } from "../client/may-store.ts";
import type { GivenOptions } from "../client/options.ts";
import { readerFor } from "../client/quality/page-quality.ts";
import type { BaseRivulet } from "../page/base-rivulet.ts";
import type { JoinedPage } from "../page/tabs/joined-page.ts";
import type { LeaderTab } from "../page/tabs/leader-tab.ts";
import type { OriginRequests, RoleEnvironment } from "../page/tabs/tab-role.ts";
import { AwakeTab } from "../page/tag/awake-tab.ts";
import type { TabPage, TagVisit } from "../page/tag/tag-visit.ts";
import { storeLimits } from "../platform/store/limits.ts";
import { deferred } from "../platform/timers.ts";
import { parseUrl } from "../platform/urls.ts";
import type { Advice } from "../protocol/advice/causes.ts";
import { earlyScript } from "./early/link.ts";
import { transfer } from "./early/transfer.ts";
import { elementServer } from "./elements/elements.ts";
import { announcePlayer } from "./elements/marked-players.ts";
import { adoptFromHttpCache } from "./http-cache.ts";
import { watchLinks } from "./link-watcher.ts";
import { adviceOnMissedFiles, type PageRequests } from "./missed-files.ts";
import { watchNativeHls } from "./native-hls-loader.ts";
import { honoursOnlyIfCached } from "./only-if-cached.ts";
import { watchPageRequests } from "./page-requests.ts";
import { awaitHasPeers, watchPeers } from "./peer-watch.ts";
import { forPlayer } from "./played-files.ts";
import { personalLoads, reportPageLoads } from "./seeding/page-loads.ts";
import { ServiceWorkerClient } from "./service-worker-client.ts";
import { startedMedia } from "./started-media.ts";

/** A website's page that has woken: it connects the engine to the Service Worker, the HTTP cache and the elements. */
export class Site implements TabPage {
  readonly page: JoinedPage;
  readonly controlled: Promise<boolean>;
  readonly #visit: TagVisit;
  readonly #started = deferred();
  readonly #mayStore: boolean;
  #serviceWorker: ServiceWorkerClient | undefined;
  #readRequests: (() => PageRequests) | undefined;
  #leader: LeaderTab | undefined;

  /** `awake`: the page has woken as a viewer's. */
  constructor(visit: TagVisit, awake?: AwakeTab) {
    this.#visit = visit;
    this.#mayStore = mayStore(visit.options);
    const tab = awake ?? this.#joinTabs();
    this.page = tab.page;
    const current = visit.page.signal.aborted ? undefined : visit.current;
    const served = Promise.resolve(current ? this.#startServiceWorker(current) : false);
    void served.finally(this.#started.resolve);
    const settled = served.then((isServed) => (isServed && current ? this.#settle(current) : false));
    this.controlled = (this.#servesAtOnce && this.#serviceWorker?.controlled) || settled;
    if (current) this.#servePage(current, served);
    tab.onEngine((leader, originRequests) => this.#connect(leader, originRequests));
    reportPageLoads({ manifest: visit.options.manifest ?? "", log: visit.requests }, this.page.role);
  }

  adviceOnFiles(): Advice | undefined {
    return this.#readRequests && !this.#visit.hasPlayer
      ? adviceOnMissedFiles(this.#readRequests())
      : undefined;
  }

  largestFile(): string {
    const { current, hasPlayer } = this.#visit;
    const [largest] = [...(current?.stats.resources ?? [])].sort((a, b) => b.originBytes - a.originBytes);
    return largest && !hasPlayer ? ` The largest file is ${largest.path}.` : "";
  }

  /** Before code that waits for the Service Worker continues, which may start a Web Worker and its download. */
  async #settle(current: BaseRivulet): Promise<true> {
    this.#readRequests = await watchPageRequests(this.#visit, current, this.#serviceWorker?.worker ?? null);
    return true;
  }

  #joinTabs(): AwakeTab {
    const visit = this.#visit;
    return new AwakeTab(visit, {
      loadCore: () => visit.scripts.load("core"),
      readerFor,
      watchLinks: this.#linkWatcher(),
      prefetchSite: {
        readCached: async (url) =>
          (await honoursOnlyIfCached(url)) ? this.#serviceWorker?.read(url) : undefined,
        wasMirrored: (url) => wasMirrored(url, visit.options),
        onFetching: (urls) => this.#serviceWorker?.prefetching(urls),
        onStored: (page, urls) => this.#serviceWorker?.prefetched(page, urls),
      },
    });
  }

  /** Returns a function that disconnects the engine again. */
  #connect(tab: LeaderTab, originRequests: OriginRequests): () => void {
    const { options, controller, requests, scripts } = this.#visit;
    const worker = this.#serviceWorker;
    this.#leader = tab;
    const stops = [
      adoptFromHttpCache(tab.engine, worker, {
        tab,
        options,
        wasControlled: controller !== undefined,
        firstScript: scripts.tag?.src,
      }),
      worker?.lead(tab, originRequests),
    ];
    tab.report(personalLoads(requests));
    void tab.started.then(() => {
      if (!worker || tab.state !== "running") return;
      stops.push(watchPeers(tab.engine, worker.reportPeers.bind(worker)));
      const leading = { tab, worker, storeBytes: this.#storeBytes };
      earlyScript()?.lead({ ...leading, transfer: (download) => transfer(download, leading) });
    });
    return () => {
      for (const stop of stops) stop?.();
    };
  }

  /** True when the Service Worker handles this page's requests from now on. */
  async #startServiceWorker(current: BaseRivulet): Promise<boolean> {
    const { options, siteOptions, scripts, base } = this.#visit;
    const { worker = "off" } = siteOptions;
    const container = attempt(() => navigator.serviceWorker);
    if (worker === "off" || !container) return false;
    watchNativeHls(container, scripts, {
      rivulet: current,
      authHeaders: options.authHeaders,
      announce: (isServing) => this.#serviceWorker?.servesStreams(isServing),
    });
    this.#serviceWorker = new ServiceWorkerClient({
      container,
      url: new URL(worker, base).href,
      manifest: options.manifest ?? "",
      mayStore: this.#mayStore,
      isGuarded: Boolean(options.authHeaders),
      startedMedia,
      forPlayer,
      waitsForPeers: (fixedWaitMs(options) ?? 0) > 0,
    });
    return this.#serviceWorker.serves(current, startTimeoutMs(options));
  }

  #servePage(current: BaseRivulet, served: Promise<boolean>): void {
    const visit = this.#visit;
    const { options, siteOptions, base } = visit;
    void served.then(earlyScript()?.started);
    const named = (siteOptions.prefetch ?? "").split(",").map((one) => one.trim());
    current.prefetch(named.filter((one) => one && parseUrl(one, base)));
    visit.elements = elementServer({
      ready: current.ready,
      controlled: served,
      patienceMs: fixedWaitMs(options),
      startedAt: visit.wokenAt,
      servesAtOnce: () => this.#servesAtOnce,
      isFirstVisit: wasDownloaded(import.meta.url),
      fetch: (url) => current.fetch(url),
      sizeOf: (url) => current.sizeOf(url),
      lookUp: (url) => current.lookUp(url),
      mark: async (urls) => this.#serviceWorker?.mark(urls),
      markPlayer: async (player, url) => {
        const { manifest = "", mirrors } = options;
        const worker = this.#serviceWorker?.worker;
        if (!worker) return;
        // A page that has waited is woken by a peer.
        const hasPeers = this.#leader
          ? await awaitHasPeers(this.#leader.engine)
          : visit.waiting !== undefined;
        await announcePlayer(player, { url, manifest, mirrors, hasPeers }, worker);
      },
      serviceWorker: () => this.#serviceWorker?.worker,
      storeBytes: this.#storeBytes,
    });
  }

  get #storeBytes(): number {
    const { quotaBytes, memoryBytes } = storeLimits(this.#visit.options);
    return this.#mayStore ? quotaBytes : memoryBytes;
  }

  /**
   * The Service Worker knows the manifest from an earlier page, so nothing need wait for the engine: by default no request
   * waits for peers to connect.
   */
  get #servesAtOnce(): boolean {
    const { controller, options } = this.#visit;
    return Boolean(
      controller && this.#serviceWorker?.isControlled && this.#mayStore && !fixedWaitMs(options),
    );
  }

  /** Links are followed only where the next page gets their files: from the Service Worker, which reads the disk. */
  #linkWatcher(): RoleEnvironment["watchLinks"] {
    const { worker = "off", prefetch } = this.#visit.siteOptions;
    if (this.#visit.options.prefetchBytes === 0 || (worker === "off" && !prefetch)) return undefined;
    const isWanted = () => this.#mayStore && this.#serviceWorker?.isControlled === true;
    return (report, signal) =>
      void this.#started.promise.then(() => watchLinks(report, { signal, isWanted }));
  }
}

function wasMirrored(url: string, { manifest = "", mirrors = [] }: GivenOptions): boolean {
  const path = url.slice(manifest.replace(/\/[^/]*$/, "/").length);
  return mirrors.some((mirror) => {
    const mirrored = parseUrl(mirror.replace(/\/?$/, "/") + path, url)?.href;
    return mirrored !== undefined && performance.getEntriesByName(mirrored).length > 0;
  });
}

/** False for a script from the browser's cache, and where its server does not allow Resource Timing. */
function wasDownloaded(url: string): boolean {
  const [timing] = performance.getEntriesByName(url) as PerformanceResourceTiming[];
  return timing !== undefined && timing.encodedBodySize > 0 && timing.transferSize > timing.encodedBodySize;
}
