import { VERSION } from "../../base/version.ts";
import { emitLoaded } from "../../client/events.ts";
import { fetchAndCopy, type SegmentHolder, type SegmentInit } from "../../client/media/segment-copy.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { Playback, RivuletRequestInit, SegmentDetails } from "../../client/playback.ts";
import { EarlyMedia } from "../../client/quality/early-media.ts";
import type { QualityReader } from "../../client/quality/page-quality.ts";
import { Account } from "../../client/stats/account.ts";
import { type RivuletStats, statsOf } from "../../client/stats/statistics.ts";
import type { WaitingPlugin } from "../../client/waiting-plugin.ts";
import { pageUrl, parseUrl } from "../../platform/urls.ts";
import type { FallbackReason } from "../../protocol/signaling/report.ts";
import type { PageParts } from "../awake-page.ts";
import { HeldSegments, type Spill } from "../presence/held-segments.ts";
import type { WaitingPage } from "../presence/waiting-page.ts";
import type { SiteOptions } from "../script-attributes.ts";
import type { Loader } from "./loader.ts";

/**
 * What the first script has begun for one instance, and the scripts that it loads continue: above all, the segments that it holds
 * and counts. `declare` keeps a field without an initial value out of the script.
 */
export class VisitState implements SegmentHolder {
  readonly version: string = VERSION;
  declare readonly scripts: Loader;
  /** With an absolute `manifest`: the page may have another address when that is loaded. */
  declare readonly options: GivenOptions;
  /** Empty for a module. */
  declare readonly siteOptions: SiteOptions;
  readonly base = pageUrl();
  readonly held = new HeldSegments(() => this.onHeld?.());
  readonly media = new EarlyMedia();
  readonly plugins: WaitingPlugin[] = [];
  account = new Account();
  quality: Pick<QualityReader, "measure"> = this.media;
  declare waiting: WaitingPage | undefined;
  /** Set where an earlier page has stored segments; see `PageVisit`. */
  declare stored: ((url: string, init: RivuletRequestInit) => Promise<Response | undefined>) | undefined;
  /** By track, a segment that `stored` has served. An engine then seeds the track. */
  declare storedTracks: Map<string, readonly [url: string, Playback | undefined]> | undefined;
  /** The page cannot use peers. It counts its segments, and holds none. */
  declare isOriginOnly: boolean | undefined;
  /** The latest of those. */
  declare lastSegment: readonly [url: string, init: RivuletRequestInit] | undefined;
  /** Called after a segment was held, or counted instead. */
  declare onHeld: (() => void) | undefined;
  /** The instance's listeners, and its end. */
  declare page: PageParts;
  hasConsent = false;
  hasPlayer = false;
  /** The engine is loading, or will be after a player's first frame. */
  isWanted = false;
  /** When the engine began to load, by `performance.now()`; 0 before that. */
  wokenAt = 0;
  #spilling: Promise<Spill> | undefined;

  constructor(scripts: Loader, options: GivenOptions, siteOptions: SiteOptions = {}) {
    const manifest = options?.manifest && parseUrl(options.manifest, this.base)?.href;
    this.scripts = scripts;
    this.options = { ...options, ...(manifest && { manifest }) };
    this.siteOptions = siteOptions;
  }

  fetch(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
    return fetch(input, init);
  }

  fetchSegment(url: string, init: SegmentInit): Promise<Response> {
    return fetchAndCopy(url, init, this);
  }

  hold(url: string, bytes: Uint8Array, details: SegmentDetails): void {
    if (!this.hasConsent) return;
    emitLoaded(this.page.emitter, bytes.byteLength, url);
    if (this.isOriginOnly) return this.countSegment(url, bytes.byteLength, details);
    this.count("too-early", this.held.add(url, bytes, details, this.#spill));
    this.onHeld?.();
    for (const plugin of this.plugins) plugin.onHeld?.();
  }

  spillHeld(): void {
    this.held.spillAll(this.#spill);
  }

  bypassed(bytes: number): void {
    if (!this.hasConsent) return;
    emitLoaded(this.page.emitter, bytes);
    this.count("not-listed", bytes);
  }

  /** For bytes that no manifest was asked about. */
  count(reason: FallbackReason, bytes: number): void {
    this.account.addOrigin(this.isOriginOnly ? "visitor-policy" : reason, bytes);
    this.account.add("unlistedBytes", bytes);
  }

  /** In place of holding a segment. */
  countSegment(url: string, bytes: number, { playback }: SegmentDetails): void {
    this.count("visitor-policy", bytes);
    if (playback) this.lastSegment = [url, { playback }];
    this.onHeld?.();
  }

  /** Of the time without an engine. */
  get stats(): RivuletStats {
    const ofPlugins = this.plugins.map((plugin) => plugin.stats());
    return Object.assign(statsOf(this.account.totals), ...ofPlugins);
  }

  /** Undefined while no peer could get this page's segments. */
  get #spill(): Spill | undefined {
    const { presence, swarms } = this.waiting ?? {};
    if (!presence?.seeds || !swarms?.title || swarms.isUnlisted) return undefined;
    return async (segment, body) => {
      this.#spilling ??= this.scripts.load("spill").then(({ openSpill }) => openSpill(this, swarms));
      return (await this.#spilling)(segment, body);
    };
  }
}
