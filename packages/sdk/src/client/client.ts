import { RivuletError } from "../base/errors.ts";
import { isInstance } from "../base/realms.ts";
import { throwIfAborted } from "../platform/abort.ts";
import { warnInConsole } from "../platform/console.ts";
import { isIpfs, parseUrl, resolveUrl } from "../platform/urls.ts";
import type { Problem } from "../protocol/advice/problems.ts";
import type { SearchHit } from "../protocol/network-frame.ts";
import { Logins } from "./admission/logins.ts";
import { DebugLog } from "./debug-log.ts";
import type { ClientEnvironment } from "./environment.ts";
import { emitLoaded, emitStats, pageEmitter, type RivuletEvents } from "./events.ts";
import type { IpfsAccess, IpfsExtension } from "./extension.ts";
import { type PlainGet, plainGet } from "./http.ts";
import { type ListedFiles, listedFiles } from "./manifest/listed-files.ts";
import { isHttpSegment, ownRequest, teeSegment } from "./media/tee-segment.ts";
import { removeFromWatchList } from "./media/watch-list.ts";
import { checkManifestUrl } from "./option-checks.ts";
import type { GivenOptions, SearchOptions } from "./options.ts";
import { pageNotes } from "./page-notes.ts";
import type { KeptDetails, Line, Playback, RivuletRequestInit } from "./playback.ts";
import type { Sharing } from "./policy/sharing.ts";
import { Switches, type SwitchOptions } from "./policy/switches.ts";
import type { TabHints } from "./prefetch-hints.ts";
import type { QualityReader } from "./quality/page-quality.ts";
import { QualityLog } from "./quality/quality-log.ts";
import type { QualityStats } from "./quality/quality-stats.ts";
import type { Availability } from "./responses/adoption.ts";
import { Lifecycle, type RivuletState } from "./session/lifecycle.ts";
import type { OpenManifest } from "./session/open-manifest.ts";
import { provided } from "./session/plugin.ts";
import type { Session } from "./session/session.ts";
import type { InstanceParts } from "./session/session-parts.ts";
import { Account } from "./stats/account.ts";
import { type RivuletStats, statsOf } from "./stats/statistics.ts";

/**
 * The page's half of an engine: its manifests, responses and stats. `BaseRivulet` is the public class, checks the arguments, and
 * lets requests wait for start-up. Until `ready` resolves, the client serves nothing and takes no bytes.
 */
export class Client {
  /** Resolves when the engine runs. If it rejects, a failed manifest is retried. */
  readonly ready: Promise<void>;
  readonly #emitter = pageEmitter();
  readonly #environment: ClientEnvironment;
  readonly #options: GivenOptions;
  readonly #account: Account;
  readonly #debug: DebugLog;
  readonly #lifecycle: Lifecycle;
  readonly #logins = new Logins();
  readonly #qualityReader: QualityReader | undefined;
  readonly #quality: QualityLog;
  readonly #switches = new Switches();
  readonly #stoppedTitles = new Set<string | undefined>();
  readonly #hints = new Map<object, TabHints>();
  #ipfs: IpfsAccess | undefined;
  #lastUrl: string | undefined;
  readonly #statsChanged = emitStats(this.#emitter, () =>
    this.#session?.ledger.wouldGuess === false ? this.stats : undefined,
  );

  /** Never throws: a bad option rejects `ready` and emits `problem`. */
  constructor(options: GivenOptions, environment: ClientEnvironment, plugins: InstanceParts["plugins"]) {
    this.#environment = environment;
    this.#options = options;
    this.#switches.set(options);
    this.#account = environment.account ?? new Account();
    this.#account.onChange = this.#statsChanged;
    this.#debug = new DebugLog(options.debug, environment.now);
    this.#qualityReader = environment.quality?.(
      (url) => this.#session && (this.#listed(url, (open, href) => open.sizeOf(href)) ?? 0),
      this.#statsChanged,
    );
    this.#quality = new QualityLog(this.#qualityReader?.take, this.#qualityReader?.reported);
    this.#lifecycle = new Lifecycle(options, {
      environment,
      plugins,
      emitter: this.#emitter,
      account: this.#account,
      debug: this.#debug,
      switches: this.#switches,
      stoppedTitles: this.#stoppedTitles,
      hints: this.#hints,
      statsChanged: this.#statsChanged,
      logins: this.#logins,
      quality: this.#quality,
      problem: (error) => this.#problem(error),
      ipfs: () => this.#openIpfs(),
      onRunning: () => this.#onRunning(),
    });
    this.ready = this.#lifecycle.ready;
  }

  /** For an instance that shares its engine with no other tab. */
  async fetch(input: RequestInfo | URL, init?: RivuletRequestInit): Promise<Response> {
    // The page's URL may change before the origin request is sent.
    const absolute = isInstance(input, Request) ? input : resolveUrl(input, this.#environment.pageUrl).href;
    const request = plainGet(absolute, init, this.#environment.pageUrl, this.#options.authHeaders);
    if (!request)
      this.#debug.toOrigin(
        isInstance(absolute, Request) ? absolute.url : absolute,
        "it is not a plain GET, so peers cannot serve it",
      );
    const response = await this.#fetchListed(request && { ...request, caller: "page" });
    if (response) return response;
    if (isIpfs(absolute) && this.#options.gateways) return (await this.#openIpfs()).fetch(absolute, init);
    if (!isHttpSegment(request) || this.#hasEnded) return this.#environment.fetch(absolute, init);
    return teeSegment(request, () => this.#environment.fetch(ownRequest(absolute), init), this);
  }

  /** Like `fetch`, but undefined where only the origin can respond: the URL is not listed, or no first byte arrived. */
  async fetchListed(input: RequestInfo | URL, init?: RivuletRequestInit): Promise<Response | undefined> {
    return this.#fetchListed(plainGet(input, init, this.#environment.pageUrl, this.#options.authHeaders));
  }

  async #fetchListed(request: PlainGet | undefined): Promise<Response | undefined> {
    if (!request) return undefined;
    const { signal, playback } = request;
    throwIfAborted(signal);
    if (playback?.playlist) this.#stoppedTitles.delete(this.#absolute(playback.playlist));
    if (this.#options.authHeaders) this.#logins.note(request.url, request.init, this.#options.authHeaders);
    this.needManifest();
    if (!this.#session)
      this.#debug.toOrigin(request.url, `Rivulet is not running (${this.error?.code ?? this.state})`);
    const response = await this.#session?.fetch(request);
    const isDiscovered = playback && this.#session?.segments.isDiscovered(request.url, playback);
    if (!response && !isDiscovered) this.#missed(request.url, playback !== undefined);
    return response;
  }

  /** @throws RivuletError why the engine is not running or the manifest cannot be used. */
  async addManifest(url: string): Promise<void> {
    const href = checkManifestUrl(url, this.#environment.pageUrl);
    if (!this.#session) throw this.error ?? new RivuletError("destroyed", "Rivulet was destroyed.");
    await this.#session.manifests.add(href);
  }

  async removeManifest(url: string): Promise<void> {
    const href = checkManifestUrl(url, this.#environment.pageUrl);
    this.#session?.manifests.remove(href);
  }

  /** Retries a manifest that did not load, as soon as the backoff allows. `fetch`, `lists` and `sizeOf` call it. */
  needManifest(): void {
    this.#lifecycle.retries.needed();
  }

  async search(words: string, options?: SearchOptions): Promise<SearchHit[]> {
    const session = this.#session;
    return session ? provided(session.hooks, "search")(session, words, options) : [];
  }

  /** Replaces all that one tab wants prefetched. Undefined: the tab has closed. */
  prefetchFor(tab: object, hints: TabHints | undefined): void {
    if (hints) this.#hints.set(tab, hints);
    else this.#hints.delete(tab);
    for (const hook of this.#session?.hooks ?? []) hook.onPrefetchHints?.(tab, hints);
  }

  get stats(): RivuletStats {
    const tracker = this.state === "starting" ? "connecting" : "off";
    const totals = this.state === "destroyed" ? {} : this.#account.totals;
    return { ...(this.#session?.stats ?? { ...statsOf(totals), tracker }), quality: this.#quality.stats };
  }

  get line(): Line | undefined {
    return this.#session?.bandwidth;
  }

  get sharing(): Sharing {
    return this.#session?.sharing ?? { downloads: false, uploads: false, because: [] };
  }

  /** The choices of all tabs that use this engine. */
  setSwitches(...all: readonly SwitchOptions[]): void {
    this.#switches.set(...all);
  }

  /** `href`: the absolute URL of the playlist. */
  stopSeeding(href: string): void {
    this.#stoppedTitles.add(href);
    if (this.#environment.storage) removeFromWatchList(this.#environment.storage, href);
    for (const hook of this.#session?.hooks ?? []) hook.onStopSeeding?.(href);
  }

  get state(): RivuletState["state"] {
    return this.#lifecycle.current.state;
  }

  get error(): RivuletError | undefined {
    return this.#lifecycle.error;
  }

  sizeOf(url: string): number | undefined {
    this.needManifest();
    const href = this.#absolute(url);
    if (href === undefined) return undefined;
    void this.#session?.manifests.need(href);
    const sizeBytes = this.#session?.manifests.listing(href)?.sizeOf(href);
    if (sizeBytes === undefined) this.#missed(href, true);
    return sizeBytes;
  }

  /** As `sizeOf`, but it waits for the URL's part of a split manifest. */
  async lookUp(url: string): Promise<number | undefined> {
    await this.#whenListed(url);
    return this.sizeOf(url);
  }

  /** Whether the page has peers, connected or being dialled. Undefined while that is unknown. */
  get hasPeers(): boolean | undefined {
    return this.#session ? this.#session.hasPeers : false;
  }

  has(url: string): boolean {
    return this.#listed(url, (open, href) => open.has(href)) ?? false;
  }

  /** How much of bytes [start, end) of a listed resource the store and connected peers have. */
  async availability(url: string, start: number, end: number): Promise<Availability> {
    await this.#whenListed(url);
    return this.#listed(url, ({ adoption }, href) => adoption.availability(href, start, end)) ?? "none";
  }

  prefetchFromEnd(url: string, isOn: boolean): void {
    this.#listed(url, (open, href) => open.prefetchFromEnd(href, isOn));
  }

  /** The URLs of the listed resources that have at least one cached piece. */
  had(): readonly string[] {
    return this.#manifests.flatMap((open) => open.cachedUrls());
  }

  /** The manifests' file index, for a Service Worker. Empty until the manifest is loaded. */
  catalogue(): ListedFiles {
    return listedFiles(this.#manifests.map(({ manifest }) => manifest));
  }

  async adopt(url: string, bytes: Uint8Array, offset = 0): Promise<number> {
    const loading = this.#whenListed(url);
    if (loading) await loading;
    return this.#listed(url, ({ adoption }, href) => adoption.adopt(href, bytes, offset)) ?? 0;
  }

  async keep(url: string, bytes: Uint8Array, details: KeptDetails = {}): Promise<void> {
    const href = this.#absolute(url);
    // The page has emitted the event for one that it held.
    if (details.ageMs === undefined) emitLoaded(this.#emitter, bytes.byteLength, href);
    if (href && this.#options.authHeaders)
      this.#logins.noteEarlier(href, details.request, this.#options.authHeaders);
    // Only `destroy` makes it fail.
    if (href) await this.#session?.keep({ ...details, url: href, bytes }).catch(() => undefined);
  }

  /** Seeds what is stored of the track of a segment that the player has got. Never rejects. */
  async seedTrack(url: string, playback: Playback | undefined): Promise<void> {
    const href = this.#absolute(url);
    if (href) await this.#session?.seedTrack(href, playback).catch(() => undefined);
  }

  /** `isEarlier`: from before the engine ran, so the page has emitted their event. */
  bypassed(bytes: number, isEarlier?: boolean): void {
    if (!(bytes > 0)) return;
    if (!isEarlier) emitLoaded(this.#emitter, bytes);
    this.#session?.ledger.addUnlisted(bytes, "not-listed");
  }

  pausePrefetch(playlist: string | undefined): void {
    this.#session?.pausePrefetch(playlist);
  }

  /** Adds what another tab has measured to `stats.quality`. */
  measured(period: QualityStats): void {
    this.#quality.add(period);
    this.#statsChanged();
  }

  /** Verified bytes that are not stored yet: a page that closes hands them to another one, which adopts them. */
  unsaved(): readonly { readonly url: string; readonly offset: number; readonly bytes: Uint8Array }[] {
    return this.#manifests.flatMap(({ adoption }) => adoption.unsaved());
  }

  /**
   * Counts bytes [start, end) of a listed resource that a page got without `fetch`, and keeps them in the store.
   * `wireBytes`: their size as the origin sent them, if it compressed them.
   */
  used(
    url: string,
    start: number,
    end: number,
    from: "store" | "origin" = "store",
    wireBytes = end - start,
  ): void {
    const count = () =>
      this.#listed(url, ({ adoption }, href) => adoption.used(href, { start, end }, from, wireBytes));
    if (!this.#whenListed(url)?.then(count)) count();
  }

  async isCurrent(): Promise<boolean> {
    return this.#first?.isCurrent() ?? true;
  }

  /** Adds a listener; the function it returns removes it. */
  on<Name extends keyof RivuletEvents>(
    name: Name,
    listener: (event: RivuletEvents[Name]) => void,
  ): () => void {
    const off = this.#emitter.on(name, listener);
    if (name === "stats") this.#statsChanged();
    return off;
  }

  async destroy(): Promise<void> {
    await this.#lifecycle.destroy();
    this.#qualityReader?.close();
    this.#emitter.clear();
    // Without listeners, this stops its timer.
    this.#statsChanged();
  }

  get #session(): Session | undefined {
    return this.#lifecycle.session;
  }

  get #hasEnded(): boolean {
    return this.state === "origin-only" || this.state === "destroyed";
  }

  get #manifests(): readonly OpenManifest[] {
    return this.#session?.manifests.all ?? [];
  }

  /** That of the option `manifest`, unless it was removed. */
  get #first(): OpenManifest | undefined {
    return this.#session?.manifests.get(this.#lifecycle.options?.manifest ?? "");
  }

  /** Undefined for what is no URL. Seeding one file makes a dozen calls in a row, and parsing is their costly part. */
  #absolute(url: string): string | undefined {
    if (url !== this.#lastUrl) this.#lastUrl = parseUrl(url, this.#environment.pageUrl)?.href;
    return this.#lastUrl;
  }

  /** Calls `use` with the manifest that lists a URL, and with the absolute URL. */
  #listed<Result>(url: string, use: (open: OpenManifest, href: string) => Result): Result | undefined {
    const href = this.#absolute(url);
    const open = href && this.#session?.manifests.listing(href);
    return open ? use(open, href) : undefined;
  }

  /** See `Manifests.need`. */
  #whenListed(url: string): Promise<unknown> | undefined {
    const href = this.#absolute(url);
    return href === undefined ? undefined : this.#session?.manifests.need(href);
  }

  #missed(url: string, mayBeMedia: boolean): void {
    for (const hook of this.#session?.hooks ?? []) hook.onMissed?.(url, mayBeMedia);
  }

  #onRunning(): void {
    if (this.#first) this.#debug.write("manifest", `loaded, files: ${this.#first.manifest.size}`);
    this.#statsChanged();
  }

  async #openIpfs(): Promise<IpfsAccess> {
    const { Ipfs } = (await this.#environment.extension("ipfs")) as IpfsExtension;
    this.#ipfs ??= new Ipfs(this.#options.gateways, this.#environment, (error) => this.#problem(error));
    return this.#ipfs;
  }

  #problem(error: Problem): void {
    const isSaid = error.advice && error.advice.cause === pageNotes().cause;
    if (!isSaid) warnInConsole(error);
    this.#emitter.emit("problem", error);
  }
}
