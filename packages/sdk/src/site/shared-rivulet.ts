import { RivuletError } from "../base/errors.ts";
import { isInstance } from "../base/realms.ts";
import { VERSION } from "../base/version.ts";
import { startTimeoutMs } from "../client/deadlines.ts";
import { pageEmitter, type RivuletEvents } from "../client/events.ts";
import type { Ipfs } from "../client/extensions/ipfs/index.ts";
import { type CallerInit, plainGet } from "../client/http.ts";
import type { RivuletState } from "../client/lifecycle.ts";
import { type PrefetchUrls, type Wish, withNamed } from "../client/next-page/wishes.ts";
import type { GivenOptions, SearchOptions } from "../client/options.ts";
import type { Line, RivuletRequestInit, SegmentDetails } from "../client/playback.ts";
import { checkMeasured, type PlayerState } from "../client/quality/measured-media.ts";
import type { Sharing } from "../client/sharing.ts";
import { NO_STATS, type RivuletStats } from "../client/statistics.ts";
import { handOver, isForHandOver, ownRequest } from "../client/streams/hand-over.ts";
import { WaitingSegments } from "../client/streams/waiting-segments.ts";
import { warnInConsole } from "../platform/console.ts";
import { within } from "../platform/timers.ts";
import { isIpfs, parseUrl } from "../platform/urls.ts";
import type { SearchHit } from "../protocol/network-frame.ts";
import type { PageLinks } from "./link-watcher.ts";
import type { Tab } from "./tabs/messages.ts";
import { type TabEnvironment, TabRole } from "./tabs/tab-role.ts";

/**
 * The `Rivulet` of a page with a script tag. All tabs of a site share one engine: the leader tab runs it, and the
 * followers fetch through it. When the leader closes, another tab takes over and resumes the responses in flight.
 */
export class SharedRivulet {
  static readonly version: string = VERSION;
  /** As that of `Rivulet`, whichever tab has the engine. Waits for the visitor's consent. */
  readonly ready: Promise<void>;
  readonly #environment: TabEnvironment;
  readonly #role: TabRole;
  readonly #emitter = pageEmitter();
  /** Events that the page has listened to. */
  readonly #eventNames = new Set<keyof RivuletEvents>();
  /** The URLs that this tab has given to `addManifest`. */
  readonly #manifests = new Set<string>();
  readonly #waiting = new WaitingSegments();
  readonly #destroyed = new AbortController();
  #phase: "waiting-for-consent" | "joined" | "failed" | "destroyed" = "waiting-for-consent";
  readonly #options: GivenOptions;
  #named: readonly Wish[] = [];
  #links: PageLinks;
  #ipfs: Ipfs | undefined;
  #error: RivuletError | undefined;
  #settleReady!: { readonly resolve: () => void; readonly reject: (error: unknown) => void };

  constructor(options: GivenOptions, environment: TabEnvironment) {
    this.#environment = environment;
    this.#options = options;
    this.ready = new Promise((resolve, reject) => {
      this.#settleReady = { resolve, reject };
    });
    this.ready.catch(() => undefined);
    // Resolved now: the page may have another address when the manifest is loaded.
    const { manifest } = options;
    this.#role = new TabRole({
      options: { ...options, ...(manifest && { manifest: this.#absolute(manifest) }) },
      environment,
      emit: (name, event) => this.#emitter.emit(name, event),
      onTab: (tab) => this.#useTab(tab),
      onLeaderChange: () => void this.#addManifestsAgain(),
      onFail: (error) => this.#fail(error),
    });
    void environment.consent.then(() => this.#join());
    const { signal } = this.#destroyed;
    if (!environment.watchLinks) this.#links = { first: [], rest: [] };
    environment.watchLinks?.((links) => {
      this.#links = links;
      this.#sendWishes();
    }, signal);
    const leave = () => void this.#role.leave();
    const comeBack = () => this.#phase === "joined" && this.#role.join();
    // A page that the browser keeps in its back/forward cache, or freezes in the background, must not hold up other tabs.
    for (const [left, back, capture] of [
      ["pagehide", "pageshow", false],
      ["freeze", "resume", true],
    ] as const) {
      globalThis.addEventListener?.(left, leave, { signal, capture });
      globalThis.addEventListener?.(back, comeBack, { signal, capture });
    }
  }

  /** As that of `Rivulet`. */
  async fetch(input: RequestInfo | URL, init?: RivuletRequestInit): Promise<Response> {
    const request = plainGet(input, init, this.#environment.pageUrl, this.authHeaders);
    if (!request) return this.#fetchUnlisted(input, init);
    const { url, range, signal = null } = request;
    signal?.throwIfAborted();
    const headers = { ...request.init?.headers, ...(range !== null && { range }) };
    const playback = init?.playback && { playback: init.playback };
    const listedInit: CallerInit = { ...request.init, headers, signal, ...playback, caller: "page" };
    // Where consent was given before, a new instance joins in the next microtask.
    await Promise.resolve();
    const response = await this.#role.fetchListed(url, listedInit);
    if (response) return response;
    const own = isInstance(input, Request) ? input : url;
    if (this.#phase === "joined" && this.state !== "origin-only" && isForHandOver(request))
      return handOver(request, () => fetch(ownRequest(own), init), this);
    return this.#role.originRequests.track(url, () => this.#fetchUnlisted(own, init));
  }

  /** As that of `Rivulet`. */
  async keep(url: string, bytes: Uint8Array, details: SegmentDetails = {}): Promise<void> {
    const href = this.#absolute(url);
    if (this.state === "starting" && !(await this.#waiting.hold(this.#role.running())))
      return this.bypassed(bytes.byteLength);
    if (this.state === "running") this.#role.tab?.keep?.(href, bytes, details);
  }

  /** As that of `Rivulet`. */
  pausePrefetch(playlist: string | undefined): void {
    this.#role.tab?.pausePrefetch?.(playlist);
  }

  /** As that of `Rivulet`. */
  bypassed(bytes: number): void {
    void this.#role.running().then((tab) => tab?.bypassed?.(bytes));
  }

  /** As that of `Rivulet`. */
  measure(media: HTMLMediaElement, player?: PlayerState): void {
    checkMeasured(media, player);
    this.#environment.quality?.measure(media, player);
  }

  /** As that of `Rivulet`. */
  async search(words: string, options?: SearchOptions): Promise<SearchHit[]> {
    await Promise.resolve();
    this.#environment.onNeeded?.();
    return (await this.#role.running())?.search(words, options) ?? [];
  }

  /** As that of `Rivulet`. All tabs use the manifest, until each that added it has removed it or is closed. */
  async addManifest(url: string): Promise<void> {
    const href = this.#absolute(url);
    this.#manifests.add(href);
    const tab = await this.#running();
    if (!tab) throw this.error ?? new RivuletError("destroyed", "Rivulet was destroyed.");
    await tab.callManifests?.("addManifest", href).catch((error: unknown) => {
      this.#manifests.delete(href);
      throw error;
    });
  }

  /** As that of `Rivulet`, for a manifest that this tab added. */
  async removeManifest(url: string): Promise<void> {
    const href = this.#absolute(url);
    this.#manifests.delete(href);
    // The other tabs rely on that of the script tag.
    if (href === this.#absolute(this.#options.manifest ?? "")) return;
    await (await this.#running())?.callManifests?.("removeManifest", href);
  }

  /** As that of `Rivulet`. */
  async lookUp(url: string): Promise<number | undefined> {
    const href = this.#absolute(url);
    await Promise.resolve();
    this.#environment.onNeeded?.();
    await within(startTimeoutMs(this.#options), this.#role.running());
    if (this.state === "running") await this.#role.tab?.callManifests?.("lookUp", href);
    return this.sizeOf(href);
  }

  /** As that of `Rivulet`. */
  prefetch(urls: PrefetchUrls): void {
    this.#named = withNamed(this.#named, urls, this.#environment.pageUrl);
    this.#sendWishes();
  }

  /** As that of `Rivulet`, for all tabs together. */
  get stats(): RivuletStats {
    return this.#role.tab?.stats ?? NO_STATS;
  }

  /** As that of `Rivulet`. `because` is `["consent"]` until the visitor consents. */
  get sharing(): Sharing {
    const nothing = { downloads: false, uploads: false, because: [] } as const;
    if (this.#phase === "waiting-for-consent") return { ...nothing, because: ["consent"] };
    return this.#role.tab?.sharing ?? nothing;
  }

  /** As that of `Rivulet`. */
  get authHeaders(): readonly string[] | undefined {
    return this.#options.authHeaders;
  }

  get line(): Line | undefined {
    return this.#role.tab?.line;
  }

  get state(): RivuletState["state"] {
    if (this.#phase === "destroyed") return "destroyed";
    return this.#phase === "failed" ? "origin-only" : (this.#role.tab?.state ?? "starting");
  }

  get error(): RivuletError | undefined {
    return this.#error ?? this.#role.tab?.error;
  }

  /** Whether this tab has the engine, or uses the leader's; undefined before it joins the others. */
  get role(): "leader" | "follower" | undefined {
    return this.#role.tab?.role;
  }

  lists(url: string): boolean {
    return this.sizeOf(url) !== undefined;
  }

  sizeOf(url: string): number | undefined {
    const absolute = parseUrl(url, this.#environment.pageUrl);
    return absolute && this.#role.tab?.sizeOf(absolute.href);
  }

  on<Name extends keyof RivuletEvents>(
    name: Name,
    listener: (event: RivuletEvents[Name]) => void,
  ): () => void {
    this.#eventNames.add(name);
    this.#role.tab?.listen(name);
    return this.#emitter.on(name, listener);
  }

  off<Name extends keyof RivuletEvents>(name: Name, listener: (event: RivuletEvents[Name]) => void): void {
    this.#emitter.off(name, listener);
  }

  /** Ends this instance; the other tabs continue. Its `fetch` is the page's own from now on. */
  async destroy(): Promise<void> {
    this.#phase = "destroyed";
    this.#destroyed.abort();
    this.#settleReady.reject(new RivuletError("destroyed", "Rivulet was destroyed."));
    await this.#role.leave();
    this.#environment.quality?.close();
    this.#emitter.clear();
  }

  async #fetchUnlisted(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
    const { gateways } = this.#options;
    const module = gateways && isIpfs(input) && (await this.#environment.extension?.("ipfs"));
    if (!module) return fetch(input, init);
    this.#ipfs ??= new module.Ipfs(gateways, this.#environment, (error) => this.#problem(error));
    return this.#ipfs.fetch(input, init);
  }

  /** The engine reports what is no URL. */
  #absolute(url: string): string {
    return (url && parseUrl(url, this.#environment.pageUrl)?.href) || url;
  }

  /** Waits for the visitor's consent, and for the engine. */
  async #running(): Promise<Tab | undefined> {
    if (this.#phase === "waiting-for-consent")
      await Promise.race([this.#environment.consent, this.ready.catch(Boolean)]);
    return this.#role.running();
  }

  async #addManifestsAgain(): Promise<void> {
    if (this.#manifests.size === 0) return;
    const tab = await this.#role.running();
    for (const url of this.#manifests) tab?.callManifests?.("addManifest", url).catch(() => undefined);
  }

  #join(): void {
    if (this.#phase === "destroyed") return;
    this.#phase = "joined";
    this.#role.join();
  }

  #sendWishes(): void {
    const links = this.#links;
    const wishes = links ? [...links.first, ...this.#named, ...links.rest] : [];
    this.#role.tab?.prefetch?.({ page: this.#environment.pageUrl, wishes });
  }

  #useTab(tab: Tab): void {
    if (this.#named.length > 0 || this.#environment.watchLinks) this.#sendWishes();
    for (const name of this.#eventNames) tab.listen(name);
    void this.#addManifestsAgain();
    void tab.started.then(() => {
      if (tab !== this.#role.tab) return;
      if (tab.state === "running") this.#settleReady.resolve();
      else this.#settleReady.reject(tab.error);
    });
  }

  #fail(error: RivuletError): void {
    this.#phase = "failed";
    this.#error = error;
    this.#problem(error);
    this.#settleReady.reject(error);
  }

  #problem(error: RivuletError): void {
    warnInConsole(error);
    this.#emitter.emit("problem", error);
  }
}
