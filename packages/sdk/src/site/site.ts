import { second } from "../base/time.ts";
import { fixedWaitMs, LAZY_START_MS, startTimeoutMs } from "../client/deadlines.ts";
import { mayStore } from "../client/may-store.ts";
import type { PrefetchSite } from "../client/next-page/wishes.ts";
import type { GivenOptions } from "../client/options.ts";
import { pageQuality } from "../client/quality/page-quality.ts";
import type { SiteOptions } from "../client/script-attributes.ts";
import { startWorker } from "../client/start-worker.ts";
import { storedUnreachable } from "../client/unreachable.ts";
import { warnInConsole } from "../platform/console.ts";
import { DEFAULT_MEMORY_BYTES, DEFAULT_QUOTA_BYTES } from "../platform/store/limits.ts";
import { deferred, within } from "../platform/timers.ts";
import { dialEarly } from "../platform/tracker/early-dial.ts";
import { isIpfs, pageUrl, parseUrl } from "../platform/urls.ts";
import { type Beacon, startBeacon } from "./beacon.ts";
import { ifAllowed } from "./csp.ts";
import { watchLinks } from "./link-watcher.ts";
import { watchNativeHls } from "./native-hls-loader.ts";
import { watchPeers } from "./peer-watch.ts";
import type { Modules, ScriptLoader } from "./script-loader.ts";
import { personalLoads, reportPageLoads } from "./seeding/page-loads.ts";
import { hasRivuletName } from "./service-worker-name.ts";
import type { SharedRivulet } from "./shared-rivulet.ts";
import { startedMedia } from "./started-media.ts";
import { ServiceWorkerClient } from "./tabs/service-worker-client.ts";
import type { TabEnvironment, TabRole } from "./tabs/tab-role.ts";

/** Everything around a page's instance: it loads the engine's script, and runs the Service Worker, the beacon and the panel. */
export class Site {
  readonly #scripts: ScriptLoader;
  readonly #options: GivenOptions;
  readonly #siteOptions: SiteOptions;
  /** The options' URLs are relative to the address that the page had when it was loaded. */
  readonly #base = pageUrl();
  /** False: nothing may be written on disk. */
  readonly #mayStore: boolean;
  /** The last visit had no peers. The engine then waits until the page's own files are loaded. */
  readonly #wasAlone: boolean;
  readonly #isLazy: boolean;
  /** A Service Worker has seen all requests of this page. */
  readonly #wasControlled = Boolean(ifAllowed(() => navigator.serviceWorker)?.controller);
  readonly #needed = deferred();
  readonly #started = deferred();
  #serviceWorker: ServiceWorkerClient | undefined;
  #beacon: Beacon | undefined;
  #panel: ReturnType<Modules["panel"]["openPanel"]> | undefined;

  constructor(scripts: ScriptLoader, options: GivenOptions, siteOptions: SiteOptions) {
    this.#scripts = scripts;
    this.#options = options;
    this.#siteOptions = siteOptions;
    this.#mayStore = mayStore(options);
    this.#wasAlone = this.#mayStore && storedUnreachable.has("others");
    this.#isLazy = siteOptions.engineStart === "lazy";
  }

  environment(consent: Promise<void>): TabEnvironment {
    const scripts = this.#scripts;
    let module: Modules["engine"];
    const wasControlled = this.#wasControlled;
    let tabRole: TabRole | undefined;
    const quality = pageQuality()?.reader((url) => {
      const tab = tabRole?.tab;
      return tab?.state === "running" ? (tab.sizeOf(url) ?? 0) : undefined;
    });
    const mayLoad = this.#deferral() ?? consent;
    // Electing the leader tab takes a while. In the other tabs the script is in the browser's cache already.
    void Promise.all([consent, mayLoad]).then(() => {
      scripts.preloadModule("engine");
      if (this.#options.superPeers?.length) scripts.preloadModule("network");
    });
    return {
      get pageUrl() {
        return pageUrl();
      },
      locks: ifAllowed(() => navigator.locks),
      consent,
      quality,
      extension: scripts.load.bind(scripts),
      watchLinks: this.#linkWatcher(),
      isLazy: this.#isLazy,
      onNeeded: this.#needed.resolve,
      loadEngine: async () => {
        await mayLoad;
        // The engine needs the manifest and the signaling server. Starting both now saves one or more round trips.
        if (isIpfs(this.#manifest)) scripts.preloadModule("ipfs");
        else if (this.#manifest)
          scripts.preload({ rel: "preload", as: "fetch", crossOrigin: "anonymous", href: this.#manifest });
        const socket = dialEarly(this.#options);
        const dialledAt = performance.now();
        const url = this.#options.engineWorker ?? scripts.workerUrl;
        const start = () => (typeof url === "string" && url ? startWorker(url) : undefined);
        // The engine worker starts while the page loads the same script, and is terminated unless an engine then uses it.
        let early = start();
        const endEarly = () => {
          early?.worker?.terminate();
          early = undefined;
        };
        module = await scripts.load("engine").finally(() => setTimeout(endEarly, UNUSED_WORKER_MS));
        const worker = () => {
          const started = early ?? start();
          early = undefined;
          return started;
        };
        const { LeaderTab, Rivulet, browserEnvironment } = module;
        const environment = Object.assign(browserEnvironment(socket, socket && dialledAt), {
          extension: scripts.load.bind(scripts),
          worker,
          // The page's reader outlives its engines.
          quality: () => quality && { ...quality, close: () => undefined },
          prefetchSite: {
            readCached: async (url) =>
              (await module.honoursOnlyIfCached(url)) ? this.#serviceWorker?.read(url) : undefined,
            onStored: (page, urls) => this.#serviceWorker?.prefetched(page, urls),
          } satisfies PrefetchSite,
        });
        return (options, parts) => new LeaderTab({ ...parts, engine: new Rivulet(options, environment) });
      },
      onRole: (role) => {
        tabRole = role;
        reportPageLoads(this.#manifest, role, () => this.#serviceWorker?.isControlled ?? wasControlled);
      },
      onLead: (tab, originRequests) => {
        const connect = () => {
          const stops = [
            module.adoptFromHttpCache(tab.engine, this.#serviceWorker, {
              tab,
              wasControlled,
              options: this.#options,
            }),
            this.#serviceWorker?.lead(tab, originRequests),
          ];
          tab.report?.(personalLoads(this.#manifest));
          void tab.started.then(() => {
            if (tab.state !== "running") return;
            const stop = watchPeers(tab.engine, (hasPeers, hadPeers) => {
              this.#serviceWorker?.reportPeers(hasPeers, hadPeers === undefined);
              if (hasPeers !== undefined && this.#mayStore)
                storedUnreachable.set("others", hadPeers === undefined ? this.#wasAlone : !hadPeers);
            });
            stops.push(stop);
          });
          return () => {
            for (const stop of stops) stop?.();
          };
        };
        let disconnect = connect();
        const unlisten = tab.engine.on("recovered", () => {
          disconnect();
          disconnect = connect();
        });
        return () => {
          this.#beacon?.reset();
          unlisten();
          disconnect();
        };
      },
    };
  }

  /** Starts what needs the visitor's consent. True when the Service Worker handles this page's requests from now on. */
  async start(current: SharedRivulet): Promise<boolean> {
    const named = (this.#siteOptions.prefetch ?? "").split(",").map((one) => one.trim());
    if (this.#siteOptions.prefetch) current.prefetch(named.filter((one) => one && parseUrl(one, this.#base)));
    return this.#start(current).finally(this.#started.resolve);
  }

  async #start(current: SharedRivulet): Promise<boolean> {
    const { worker, beacon, panel } = this.#siteOptions;
    if (beacon !== undefined) this.#beacon = startBeacon(current, { url: new URL(beacon, this.#base).href });
    if (panel) void this.togglePanel(current, false);
    document.addEventListener("keydown", ({ altKey, shiftKey, code }) => {
      if (altKey && shiftKey && code === "KeyR") void this.togglePanel(current);
    });
    const container = ifAllowed(() => navigator.serviceWorker);
    if (worker === undefined || worker === "off" || !container) return false;
    watchNativeHls(container, this.#scripts, {
      rivulet: current,
      authHeaders: this.#options.authHeaders,
      announce: (isServing) => this.#serviceWorker?.servesStreams(isServing),
    });
    this.#serviceWorker = new ServiceWorkerClient({
      container,
      url: new URL(worker, this.#base).href,
      manifest: this.#manifest,
      mayStore: this.#mayStore,
      isGuarded: Boolean(this.#options.authHeaders),
      startedMedia,
      waitsForPeers: (fixedWaitMs(this.#options) ?? 0) > 0,
    });
    return this.#serviceWorker.serves(current, startTimeoutMs(this.#options));
  }

  /** What the page's own scripts wait for. `served`: the result of `start`, which waits for an engine that may be deferred. */
  controlled(served: Promise<boolean>): Promise<boolean> {
    const isDeferred = this.#wasAlone || this.#isLazy;
    return ((isDeferred || this.servesAtOnce) && this.#serviceWorker?.controlled) || served;
  }

  /**
   * The Service Worker knows the manifest from an earlier page, so nothing need wait for the engine: by default no request
   * waits for peers to connect.
   */
  get servesAtOnce(): boolean {
    const { controller = null } = ifAllowed(() => navigator.serviceWorker) ?? {};
    const isOurs = this.#serviceWorker?.isControlled ?? hasRivuletName(controller);
    return this.#wasControlled && isOurs && this.#mayStore && !fixedWaitMs(this.#options);
  }

  /** Starts a deferred engine, because an element with `data-rivulet` waits for it. */
  needEngine(): void {
    this.#needed.resolve();
  }

  get serviceWorker(): ServiceWorker | null | undefined {
    return this.#serviceWorker?.worker;
  }

  get storeBytes(): number {
    const { quotaBytes = DEFAULT_QUOTA_BYTES, memoryBytes = DEFAULT_MEMORY_BYTES } = this.#options;
    return this.#mayStore ? quotaBytes : memoryBytes;
  }

  async mark(urls: readonly string[]): Promise<void> {
    await this.#serviceWorker?.mark(urls);
  }

  async togglePanel(current: SharedRivulet, focus = true): Promise<void> {
    if (this.#panel) return this.#panel.toggle();
    try {
      const { openPanel } = await this.#scripts.load("panel");
      this.#panel ??= openPanel(current, { focus });
    } catch (error) {
      warnInConsole(error);
    }
  }

  /** Settles when a deferred engine is due. */
  #deferral(): Promise<unknown> | undefined {
    if (this.#isLazy) return within(LAZY_START_MS, this.#needed.promise);
    return this.#wasAlone ? Promise.race([pageLoaded(), this.#needed.promise]) : undefined;
  }

  /** Links are followed only where the next page gets their files: from the Service Worker, which reads the disk. */
  #linkWatcher(): TabEnvironment["watchLinks"] {
    const { worker = "off", prefetch } = this.#siteOptions;
    if (this.#options.prefetchBytes === 0 || (worker === "off" && !prefetch)) return undefined;
    const isWanted = () => this.#mayStore && this.#serviceWorker?.isControlled === true;
    return (report, signal) =>
      void this.#started.promise.then(() => watchLinks(report, { signal, isWanted }));
  }

  /** The manifest's URL; empty without one, and where the option is no URL, which the engine reports. */
  get #manifest(): string {
    const { manifest } = this.#options;
    return (manifest && parseUrl(manifest, this.#base)?.href) || "";
  }
}

const UNUSED_WORKER_MS = 5 * second;

/** The engine does not wait longer than this for a page to load. */
const PAGE_LOAD_TIMEOUT_MS = 5 * second;

/** Settles when the page and its files are loaded, or when that takes too long. */
function pageLoaded(): Promise<unknown> {
  if (document.readyState === "complete") return Promise.resolve();
  const loaded = new Promise((resolve) => addEventListener("load", resolve, { once: true }));
  return within(PAGE_LOAD_TIMEOUT_MS, loaded);
}
