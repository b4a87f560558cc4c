import { RivuletError } from "../base/errors.ts";
import { makeProxySafe } from "../base/proxy-safe.ts";
import { isInstance } from "../base/realms.ts";
import { VERSION } from "../base/version.ts";
import { pageEmitter, type RivuletEvents } from "../client/events.ts";
import type { SegmentHolder } from "../client/media/segment-copy.ts";
import type { GivenOptions, SearchOptions } from "../client/options.ts";
import { pageNotes } from "../client/page-notes.ts";
import type { Line, RivuletRequestInit, SegmentDetails } from "../client/playback.ts";
import { checkPlaylist, checkSwitch } from "../client/policy/seeding-arguments.ts";
import type { Sharing, SharingPolicy } from "../client/policy/sharing.ts";
import type { SwitchOptions } from "../client/policy/switches.ts";
import { type PrefetchHint, type PrefetchUrls, withNamed } from "../client/prefetch-hints.ts";
import { checkMeasured, type PlayerState } from "../client/quality/measured-media.ts";
import type { RivuletState } from "../client/session/lifecycle.ts";
import { afterSetup } from "../client/setup-wait.ts";
import type { RivuletStats } from "../client/stats/statistics.ts";
import { abortWith, throwIfAborted } from "../platform/abort.ts";
import { warnInConsole } from "../platform/console.ts";
import { abortable } from "../platform/timers.ts";
import { parseUrl } from "../platform/urls.ts";
import type { SearchHit } from "../protocol/network-frame.ts";
import type { AwakePage, PageEngine, PageParts } from "./awake-page.ts";
import type { BlockingCause } from "./blocking-cause.ts";

/** What a `BaseRivulet` needs of its page. It stands in for the engine until one runs. */
export interface PageVisit extends Pick<BaseRivulet, "stats" | "measure" | "stopSeeding">, SegmentHolder {
  /** Those that the next engine gets. */
  readonly options: Pick<GivenOptions, "upload" | "peers" | "authHeaders">;
  /** What relative URLs are relative to now. */
  readonly pageUrl: string;
  readonly hasConsent: boolean;
  /** With `gateways`: fetches `ipfs:` URLs, which needs neither an engine nor consent. */
  readonly ipfs?: Promise<typeof fetch> | undefined;
  /** Called once. Resolves when the page is awake. Rejects when it cannot share. */
  join(parts: PageParts, rivulet: BaseRivulet): Promise<AwakePage>;
  /** Starts the engine now, or with the visitor's consent. */
  wake(): void;
  /** False for a request that no engine would serve. */
  mayServe(input: Request | string, init: RequestInit | undefined): boolean;
  /** Settles when a request has waited long enough for `join`. False: it must not wait for the engine either. */
  waitFor(url: string, segment: RivuletRequestInit): Promise<boolean>;
  /** Requests a segment from the origin, and holds a copy. */
  fetchSegment(url: string, init: RivuletRequestInit): Promise<Response>;
  /** The response for a segment that an earlier page has stored, while no engine runs. */
  readonly stored?: ((url: string, init: RivuletRequestInit) => Promise<Response | undefined>) | undefined;
  /** Replaces these options. */
  setSwitches(switches: SwitchOptions): void;
  /** Tells the site's owner why the page cannot share. */
  explain(cause: BlockingCause): void;
  /** In place of `close`, when the page turns out to be unable to share. */
  fail(error: RivuletError): void;
  /** It still counts the segments that `hold` gets. */
  readonly isOriginOnly?: boolean | undefined;
  close(): void;
}

/**
 * Fetches listed files from peers, verified by hash, and falls back to the origin. `new Rivulet(options)` never throws: a bad
 * option rejects `ready` and emits `problem`. The script tag's instances have the same members. With the tag, a site's tabs
 * share one engine: `stats` covers them all, `destroy` leaves the others running, and a manifest stays while any tab wants it.
 *
 * The engine is loaded when there is a peer. Until then:
 * - `fetch` of a file, and the members that depend on a manifest or on the engine's state, start it;
 * - `on`, `prefetch`, `measure` and `keep` are queued for it;
 * - `setPeers`, `setUpload` and `stopSeeding` apply without it;
 * - `fetch` of a segment goes to the origin, and the other members describe a page without peers.
 */
export class BaseRivulet {
  /** The SDK's version, such as `1.2.3`. */
  static readonly version: string = VERSION;
  readonly #visit: PageVisit;
  readonly #emitter = pageEmitter();
  /** Events that the page has listened to. */
  readonly #eventNames = new Set<keyof RivuletEvents>();
  readonly #stoppedTitles = new Set<string>();
  readonly #destroyed = new AbortController();
  readonly #page: PageParts;
  readonly #joining: Promise<AwakePage>;
  readonly #ready: Promise<void>;
  #joined: AwakePage | undefined;
  #named: readonly PrefetchHint[] = [];
  #error: RivuletError | undefined;

  /** @internal */
  constructor(visit: PageVisit) {
    makeProxySafe(this);
    this.#visit = visit;
    const { signal } = this.#destroyed;
    const onFail = (error: RivuletError) => {
      if (signal.aborted) return;
      this.#error = error;
      visit.fail(error);
      // A server that renders the page has nothing to fix.
      if (visit.pageUrl) warnInConsole(error);
      this.#emitter.emit("problem", error);
    };
    this.#page = {
      signal,
      emitter: this.#emitter,
      eventNames: this.#eventNames,
      stoppedTitles: this.#stoppedTitles,
      named: () => this.#named,
      onFail,
    };
    const joining = visit.join(this.#page, this);
    joining.then((joined) => {
      this.#joined = joined;
    }, onFail);
    this.#joining = abortable(joining, signal);
    this.#ready = this.#joining.then(({ ready }) => abortable(ready, signal));
    this.#ready.catch(() => undefined);
  }

  /** Resolves when the engine runs, after any consent. If it rejects, the origin serves everything, and a failed manifest is retried. */
  get ready(): Promise<void> {
    this.#visit.wake();
    return this.#ready;
  }

  /**
   * A drop-in for the global `fetch`. Peers can serve a GET for a listed URL that follows redirects and has no `integrity`,
   * no headers except `Range`, `Accept`, `Accept-Language` and those for tracing, and no cache mode `no-store`, `reload` or
   * `only-if-cached`.
   * @throws what `fetch` throws: the signal's reason on abort, a TypeError when the origin fails too.
   */
  async fetch(input: RequestInfo | URL, init?: RivuletRequestInit): Promise<Response> {
    const visit = this.#visit;
    const since = performance.now();
    const request = isInstance(input, Request) ? input : undefined;
    const { signal = request?.signal, playback } = init ?? {};
    // The page's URL may change before the origin request is sent.
    const url = request?.url ?? this.#absolute(String(input));
    const send = async () => {
      const ipfs = url.startsWith("ipfs:") && (await visit.ipfs);
      return ipfs ? ipfs(request ?? url, init) : visit.fetch(request ?? url, init);
    };
    if (playback && !playback.bytes) pageNotes().segment = { url, playback };
    if (playback && this.#destroyed.signal.aborted) visit.explain({ is: "destroyed" });
    this.#stoppedTitles.delete(playback?.playlist ?? "");
    if (!visit.hasConsent || this.#destroyed.signal.aborted) return send();
    const mayServe = visit.mayServe(request ?? url, init);
    const isSegment = mayServe && init && playback && !playback.bytes && !request && url.startsWith("http");
    const sendAndCopy = () => (isSegment ? visit.fetchSegment(url, init) : send());
    if (this.#error) return visit.isOriginOnly ? sendAndCopy() : send();
    throwIfAborted(signal);
    const isStarting = !this.#running;
    const mayWait =
      mayServe && (await abortable(visit.waitFor(url, isSegment ? init : {}), signal ?? undefined));
    const stored = isSegment && !this.#running && (await visit.stored?.(url, init));
    if (stored) return stored;
    if (this.#joined) {
      const left = isStarting && playback && afterSetup(playback, performance.now() - since);
      const call = { mayWait, send, keeper: this };
      return this.#joined.fetch(request ?? url, left ? { ...init, playback: left } : init, call);
    }
    return sendAndCopy();
  }

  /** Like `fetch`, but undefined where only the origin can respond: the URL is not listed, or no first byte arrived. */
  async fetchListed(input: RequestInfo | URL, init?: RivuletRequestInit): Promise<Response | undefined> {
    const since = performance.now();
    const request = isInstance(input, Request) ? input : undefined;
    const url = request?.url ?? this.#absolute(String(input));
    const { signal = request?.signal, playback } = init ?? {};
    const joined = await abortable(this.#awakeInTime(url, init), signal ?? undefined);
    const left = playback && afterSetup(playback, performance.now() - since);
    return joined?.fetchListed(request ?? url, left ? { ...init, playback: left } : init);
  }

  /**
   * Counts and seeds a video segment that a player loaded from the origin without `fetch`. It takes ownership of the bytes.
   * Never rejects.
   */
  async keep(url: string, bytes: Uint8Array, details: SegmentDetails = {}): Promise<void> {
    const href = this.#absolute(url);
    if (this.#running) await this.#running.keep(href, bytes, details);
    else if (!this.#destroyed.signal.aborted && (!this.error || this.#visit.isOriginOnly))
      this.#visit.hold(href, bytes, details);
  }

  /** A player has paused buffering: no more segments of its `playback.playlist` are prefetched until its next request. */
  pausePrefetch(playlist: string | undefined): void {
    this.#tab?.pausePrefetch(playlist);
  }

  /** Counts the bytes of a segment that a player loaded itself, and that peers cannot serve. */
  bypassed(bytes: number): void {
    (this.#running ?? this.#visit).bypassed(bytes);
  }

  /**
   * Measures an element that Rivulet does not find itself, or adds what its player knows. No element counts twice.
   * @throws RivuletError `bad-option`.
   */
  measure(media: HTMLMediaElement, player?: PlayerState): void {
    checkMeasured(media, player);
    this.#visit.measure(media, player);
  }

  /**
   * Finds files by name, ignoring case and accents, on connected peers and up to 128 `searchable` overlay peers.
   * @throws RivuletError `bad-option`.
   */
  async search(words: string, options?: SearchOptions): Promise<SearchHit[]> {
    return (await this.#onceRunning())?.search(words, options) ?? [];
  }

  /** Verifies, caches and seeds the whole pieces in bytes that the page loaded itself. Resolves with the bytes accepted. */
  async adopt(url: string, bytes: Uint8Array, offset = 0): Promise<number> {
    const href = this.#absolute(url);
    return (await this.#onceRunning())?.adopt(href, bytes, offset) ?? 0;
  }

  /** False when a different manifest has been published since this one was loaded. True if the check fails. */
  async isCurrent(): Promise<boolean> {
    return (await this.#onceRunning())?.isCurrent() ?? true;
  }

  /** Starts or stops prefetching a file from peers, last piece first, while the page downloads its beginning itself. */
  prefetchFromEnd(url: string, isOn: boolean): void {
    this.#wantedTab?.prefetchFromEnd(this.#absolute(url), isOn);
  }

  /** True when all pieces of the URL's resource are cached and verified. A follower tab returns the reply to its previous call. */
  has(url: string): boolean {
    return this.#wantedTab?.has(this.#absolute(url)) ?? false;
  }

  /** Whether the page has peers, connected or being dialled. Undefined while that is unknown. */
  get company(): boolean | undefined {
    const tab = this.#wantedTab;
    return tab ? tab.hasPeers : false;
  }

  /**
   * Uses another manifest as well; the last to list a URL wins. Requests wait for it, so you need not.
   * @throws RivuletError why Rivulet is not running or the manifest cannot be used, or `too-many-manifests`.
   */
  async addManifest(url: string): Promise<void> {
    const href = this.#absolute(url);
    await (await this.#wake()).addManifest(href);
  }

  /** Stops using a manifest. Its pieces stay cached. Responses in flight complete, for the last 16 manifests removed. */
  async removeManifest(url: string): Promise<void> {
    const href = this.#absolute(url);
    await this.#wake().then(
      (joined) => joined.removeManifest(href),
      () => undefined,
    );
  }

  /** As `sizeOf`, but it waits as `fetch` does: for the manifest and, if that is split, for the URL's part. */
  async lookUp(url: string): Promise<number | undefined> {
    const href = this.#absolute(url);
    await (await this.#awakeInTime())?.lookUp(href);
    return this.sizeOf(href);
  }

  /**
   * Prefetches files, folders, globs, or pages with what they load: from peers only, while idle, latest call first.
   * @throws RivuletError `bad-option`.
   */
  prefetch(urls: PrefetchUrls): void {
    this.#named = withNamed(this.#named, urls, this.#visit.pageUrl);
    this.#joined?.sendHints();
  }

  /** Current stats: bytes by source, by peer and by resource. */
  get stats(): RivuletStats {
    return this.#tab?.stats ?? this.#visit.stats;
  }

  /** Whether this page downloads from peers and uploads to them, and which policies prevent that. */
  get sharing(): Sharing {
    const { hasConsent, options } = this.#visit;
    const because: SharingPolicy[] = hasConsent ? [] : ["consent"];
    for (const name of ["peers", "upload"] as const) if (options[name] === false) because.push(name);
    return this.#tab?.sharing ?? { downloads: false, uploads: false, because };
  }

  /**
   * Switches uploads off or on, in place of the option `upload`. The visitor's conditions and the site's policy still apply.
   * Tabs that share an engine upload only while none of them has uploads off.
   * @throws RivuletError `bad-option`.
   */
  setUpload(enabled: boolean): void {
    this.#setSwitch("upload", enabled);
  }

  /**
   * Switches peers off or on, in place of the option `peers`. Off closes the peer connections, and players continue from the
   * origin. Tabs that share an engine have peers only while none of them has peers off.
   * @throws RivuletError `bad-option`.
   */
  setPeers(enabled: boolean): void {
    this.#setSwitch("peers", enabled);
  }

  /**
   * Stops seeding a title until a player requests it again. `playlist` is the URL that the player was given.
   * @throws RivuletError `bad-option`.
   */
  stopSeeding(playlist: string): void {
    const href = checkPlaylist(playlist, this.#visit.pageUrl);
    this.#stoppedTitles.add(href);
    this.#visit.stopSeeding(href);
    this.#tab?.stopSeeding(href);
  }

  /** The option of that name, by which player integrations decide which requests to pass on. */
  get authHeaders(): readonly string[] | undefined {
    return this.#visit.options.authHeaders;
  }

  /** The bandwidth estimate: throughput and time to first byte. Undefined before the first measurement. */
  get line(): Line | undefined {
    return this.#tab?.line;
  }

  /** `starting`, `running`, `origin-only` or `destroyed`. */
  get state(): RivuletState["state"] {
    // Pages poll for `running`.
    this.#visit.wake();
    if (this.#destroyed.signal.aborted) return "destroyed";
    return this.#error ? "origin-only" : (this.#tab?.state ?? "starting");
  }

  /** Why everything comes from the origin, when it does. */
  get error(): RivuletError | undefined {
    return this.#error ?? this.#tab?.error;
  }

  /** With the script tag, whether this tab runs the engine or uses the leader's. Undefined before it joins the other tabs. */
  get role(): "leader" | "follower" | undefined {
    return this.#tab?.role;
  }

  /** True for a URL that the manifest lists; false while the manifest is not loaded. */
  lists(url: string): boolean {
    return this.sizeOf(url) !== undefined;
  }

  /** The listed size of a resource in bytes; undefined when the manifest does not list it. */
  sizeOf(url: string): number | undefined {
    const tab = this.#wantedTab;
    const absolute = parseUrl(url, this.#visit.pageUrl);
    return absolute && tab?.sizeOf(absolute.href);
  }

  /** Adds a listener; the function it returns removes it. */
  on<Name extends keyof RivuletEvents>(
    name: Name,
    listener: (event: RivuletEvents[Name]) => void,
  ): () => void {
    this.#eventNames.add(name);
    this.#tab?.listen(name);
    return this.#emitter.on(name, listener);
  }

  off<Name extends keyof RivuletEvents>(name: Name, listener: (event: RivuletEvents[Name]) => void): void {
    this.#emitter.off(name, listener);
  }

  /** Closes all connections and streams. Afterwards `fetch` forwards to the global one. */
  async destroy(): Promise<void> {
    abortWith(this.#destroyed, new RivuletError("destroyed", "Rivulet was destroyed."));
    this.#visit.close();
    await this.#page.left;
    this.#emitter.clear();
  }

  get #tab(): PageEngine | undefined {
    return this.#joined?.role.tab;
  }

  get #wantedTab(): PageEngine | undefined {
    this.#visit.wake();
    return this.#tab;
  }

  get #running(): PageEngine | undefined {
    return this.#tab?.state === "running" ? this.#tab : undefined;
  }

  #setSwitch(name: keyof SwitchOptions, enabled: boolean): void {
    this.#visit.setSwitches({ [name]: checkSwitch(enabled) });
    this.#tab?.setSwitches(this.#visit.options);
  }

  #wake(): Promise<AwakePage> {
    this.#visit.wake();
    return this.#joining;
  }

  /** Waits for the engine no longer than `fetch` does. Undefined without consent, and after a failure. */
  async #awakeInTime(url = "", init: RivuletRequestInit = {}): Promise<AwakePage | undefined> {
    this.#visit.wake();
    if (this.#visit.hasConsent && !this.#error) await this.#visit.waitFor(url, init);
    return this.#joined;
  }

  async #onceRunning(): Promise<PageEngine | undefined> {
    return (await this.#awakeInTime())?.role.running();
  }

  /** The engine reports what is no URL. */
  #absolute(url: string): string {
    return (url && parseUrl(url, this.#visit.pageUrl)?.href) || url;
  }
}
