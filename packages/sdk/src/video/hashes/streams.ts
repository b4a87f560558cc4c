import type { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { liveWindowMs, manifestTimeoutMs } from "../../client/deadlines.ts";
import { type Serves, servedResources } from "../../client/manifest/served-resources.ts";
import { canonicalSegments, playlistOrFolder } from "../../client/media/canonical-names.ts";
import { pageNotes } from "../../client/page-notes.ts";
import type { LoadedSegment, Playback } from "../../client/playback.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import type { Hooks, SegmentServer } from "../../client/session/plugin.ts";
import { placeOf } from "../../content/segment-query.ts";
import { withoutQuery } from "../../content/url-query.ts";
import { within } from "../../platform/timers.ts";
import { parseUrl } from "../../platform/urls.ts";
import { asProblem } from "../../protocol/advice/problems.ts";
import { type IsExcluded, titleExclusion } from "../../segments/exclusions.ts";
import type { LastingIndex } from "../../segments/stored/title-index.ts";
import { notListed, UnlistedCount } from "../../segments/unlisted.ts";
import { sharesPrivate } from "../access/private-responses.ts";
import { type SegmentAccess, TitleAccess } from "../access/title-access.ts";
import { FoundManifest } from "./found-manifest.ts";
import { ServiceStream } from "./service-stream.ts";
import type { StreamHashes, StreamParts, Unlisted } from "./stream-parts.ts";
import { notePlayed } from "./stream-parts.ts";
import { HashesWait, type PlaybackGet } from "./wait.ts";
import { WithheldSegments } from "./withheld-segments.ts";

/** Beyond this number the stream that was played least recently is no longer seeded, once it is idle. */
const KEPT_STREAMS = 8;
const IDLE_MS = 30 * second;
/** A wall of cameras plays many at once. Each is in up to 4 of the 100 swarms that the server allows a peer. */
const MAX_STREAMS = 16;
/** Shaka Player preloads fewer segments than this, and names no playlist for them. */
const MIN_WITHOUT_PLAYLIST = 10;

interface Stream {
  /** Undefined where the player names none. */
  readonly playlist: string | undefined;
  /** By any source of hashes, and by the page's manifests alone. */
  readonly count: UnlistedCount;
  readonly namedCount: UnlistedCount;
  /** The page's manifest that has listed a segment. While the others are few, they are adverts, or will be listed soon. */
  named: OpenManifest | undefined;
  hashes: StreamHashes | undefined;
  readonly access: TitleAccess;
  playedAt: number;
  /** For a live stream: ends it when its playlist has none of the segments that this page has loaded. */
  expiry?: ReturnType<typeof setTimeout>;
}

/** Serves the segments of players. Those that the page's manifests do not list are looked up by their playlist. */
export class Streams implements Hooks, SegmentServer {
  readonly segments = this;
  readonly #parts: StreamParts;
  readonly #serves: Serves;
  /** By playlist, the least recently played first. */
  readonly #streams = new Map<string | undefined, Stream>();
  readonly #excludes: IsExcluded;
  readonly #withheld: WithheldSegments;
  #hasReported = false;
  #isClosed = false;

  constructor(parts: StreamParts) {
    this.#parts = parts;
    this.#withheld = new WithheldSegments(parts.session);
    this.#serves = servedResources(parts.options);
    this.#excludes = titleExclusion(parts.options);
  }

  async fetch(request: PlaybackGet): Promise<Response | undefined> {
    const { debug } = this.#parts;
    const { url, playback } = request;
    if (this.#isExcluded(url, playback)) return void debug.toOrigin(url, "its title is excluded");
    if (this.#isStopped(playback)) return void debug.toOrigin(url, "its title was stopped");
    const stream = this.#streamOf(url, playback);
    this.#withheld.restore(stream.playlist);
    this.#withheld.played(stream.playlist, url, playback);
    const access = stream.access.request(request);
    if (access.refusal) return void debug.toOrigin(url, access.refusal.why);
    const { onOriginResponse } = access;
    const listed = await this.#fetchListed(stream, { ...request, onOriginResponse }, access);
    const response = await access.admit(listed);
    if (response) stream.count.add(true);
    else if (listed) debug.toOrigin(url, "the origin has not confirmed this viewer's access");
    return response;
  }

  async #fetchListed(
    stream: Stream,
    request: PlaybackGet,
    access: SegmentAccess,
  ): Promise<Response | undefined> {
    const { session, environment, offer, debug } = this.#parts;
    const { url } = request;
    const wait = new HashesWait(request, environment.now);
    const listing = session.manifests.listing(url, true);
    const open = listing ?? session.manifests.liveFor(url);
    if (open) notePlayed(this.#parts, open);
    let response = await open?.fetch(request);
    if (this.#serves(url)) stream.namedCount.add(listing !== undefined || response !== undefined);
    if (listing || response) this.#useNamed(stream, open);
    else if (this.#mayDiscover(stream, url)) {
      await wait.for(offer.pending);
      if (!offer.pending) response = await this.#hashesOf(stream, request)?.fetch(wait, access);
    }
    if (response) return response;
    if (stream.hashes instanceof ServiceStream)
      debug.toOrigin(url, "it has no hashes; the manifest service hashes only what a peer could send");
    else if (!open) debug.toOrigin(url, "no manifest lists it");
    return undefined;
  }

  async keep(segment: LoadedSegment): Promise<void> {
    const { session } = this.#parts;
    const { url, bytes, playback } = segment;
    if (this.#isExcluded(url, playback)) return;
    await session.manifests.need(url);
    const { stream, listing } = this.#loaded(url, playback);
    if (!stream) {
      if (!segment.isCounted) session.ledger.addUnlisted(bytes.byteLength, "not-listed");
      return;
    }
    const { pending } = this.#parts.offer;
    if (pending && !listing && this.#mayDiscover(stream, url)) await this.#awaitWelcome(pending);
    if (this.#isExcluded(url, playback)) return;
    const refusal = stream.access.loaded(segment);
    // What the origin has sent a refused viewer is still of use to peers, unless it is private.
    const unlisted =
      refusal?.cause === "private-segments"
        ? undefined
        : await this.#keep(stream, refusal ? { ...segment, isCounted: true } : segment, listing);
    const why = refusal ? asProblem("segments-unlisted", refusal) : unlisted;
    if (!why || !this.#serves(url)) return;
    if (!segment.isCounted)
      session.ledger.addUnlisted(bytes.byteLength, typeof why === "string" ? why : "not-listed");
    const isPreload = stream.playlist === undefined && this.#streams.size > 1;
    if (typeof why === "string" || isPreload || this.#parts.conditions.isBandwidthLow) return;
    stream.count.add(false);
    if (stream.count.isMostlyUnlisted) this.#report(why);
  }

  /** See `StreamHashes.keep`. */
  async #keep(
    stream: Stream,
    segment: LoadedSegment,
    listing: OpenManifest | undefined,
  ): Promise<Unlisted | undefined> {
    if (listing) return void (await listing.keep(segment));
    const hashes = this.#mayDiscover(stream, segment.url) && this.#hashesOf(stream, segment);
    if (hashes) return hashes.keep(segment);
    return this.#mayDownload ? notListed(segment.url, this.#parts.session.manifests.all) : "alone";
  }

  async seed(url: string, playback: Playback | undefined): Promise<void> {
    if (this.#isExcluded(url, playback)) return;
    await this.#parts.session.manifests.need(url);
    const { stream, listing } = this.#loaded(url, playback);
    if (!stream || listing || !this.#mayDiscover(stream, url)) return;
    if (this.#parts.offer.pending) await this.#awaitWelcome(this.#parts.offer.pending);
    await this.#hashesOf(stream, { url, playback })?.seed(url, playback);
  }

  isDiscovered(url: string, playback: Playback): boolean {
    const stream = this.#streams.get(this.#playlistOf(url, playback));
    if (!stream || !this.#mayDiscover(stream, url)) return false;
    const { hashes } = stream;
    if (!hashes) return this.#parts.offer.pending !== undefined;
    return !(hashes instanceof FoundManifest && hashes.hasFailed);
  }

  onReplaced(outdated: OpenManifest): void {
    for (const { hashes } of this.#streams.values()) hashes?.renew(outdated);
  }

  onStopSeeding(playlist: string): void {
    const stream = this.#streams.get(playlist);
    if (stream) this.#end(stream);
    this.#withheld.withhold(playlist);
  }

  close(): void {
    this.#isClosed = true;
    for (const stream of this.#streams.values()) this.#end(stream);
  }

  /** A dry run, and a page below `minViewers`, must find their swarms to learn of others. */
  get #mayDownload(): boolean {
    return this.#parts.conditions.sharingLimit !== "no-peers" && this.#parts.policy.announces;
  }

  /** The player has got a segment without the engine. No stream: it was requested before `stopSeeding`. */
  #loaded(
    url: string,
    playback: Playback | undefined,
  ): { stream?: Stream; listing?: OpenManifest | undefined } {
    this.#withheld.played(playlistOf(playback), url, playback);
    if (this.#isStopped(playback)) {
      this.#withheld.withhold(playlistOf(playback));
      return {};
    }
    const stream = this.#streamOf(url, playback);
    const listing = this.#parts.session.manifests.listing(url, true);
    if (listing) this.#useNamed(stream, listing);
    return { stream, listing };
  }

  /** A server that never responds must not keep a page from the manifest beside the playlist. */
  async #awaitWelcome(pending: Promise<void>): Promise<void> {
    const { options, offer } = this.#parts;
    await within(manifestTimeoutMs(options), pending);
    offer.expectNone();
  }

  #isStopped(playback: Playback | undefined): boolean {
    return this.#parts.stoppedTitles.has(playlistOf(playback));
  }

  #isExcluded(url: string, playback: Playback | undefined): boolean {
    const isExcluded = this.#excludes(this.#parts.offer.info, url, playlistOf(playback));
    if (isExcluded || !this.#serves(url)) pageNotes().excluded = playlistOrFolder(url, playback);
    return isExcluded;
  }

  /** A playlist that the page has built has no URL. The service needs none, so the segment's folder stands for it. */
  #playlistOf(url: string, playback: Playback | undefined): string | undefined {
    const { offer } = this.#parts;
    const isOfPlayer = playback?.group !== undefined;
    return (
      playlistOf(playback) ??
      (isOfPlayer && (offer.pending || offer.for(url)) ? placeOf(url).folder : undefined)
    );
  }

  #streamOf(url: string, playback: Playback | undefined): Stream {
    const playlist = this.#playlistOf(url, playback);
    const stream: Stream = this.#streams.get(playlist) ?? {
      playlist,
      count: new UnlistedCount(playlist === undefined ? MIN_WITHOUT_PLAYLIST : undefined),
      namedCount: new UnlistedCount(),
      named: undefined,
      hashes: undefined,
      access: this.#accessTo((segment) => stream.hashes?.sizeOf(segment)),
      playedAt: 0,
    };
    this.#streams.delete(playlist);
    this.#streams.set(playlist, stream);
    stream.playedAt = this.#parts.environment.now();
    for (const oldest of this.#streams.values()) {
      const isIdle = oldest.playedAt < stream.playedAt - IDLE_MS;
      if (this.#streams.size <= (isIdle ? KEPT_STREAMS : MAX_STREAMS)) break;
      this.#end(oldest);
    }
    clearTimeout(stream.expiry);
    if (playback?.live && !this.#isClosed)
      stream.expiry = setTimeout(() => this.#end(stream), liveWindowMs(playback));
    return stream;
  }

  /** `discoveredSize`: by the hashes that were found for the stream. */
  #accessTo(discoveredSize: StreamHashes["sizeOf"]): TitleAccess {
    const { environment, session, offer, options } = this.#parts;
    return new TitleAccess({
      environment,
      patienceMs: options.patienceMs,
      canonical: () => canonicalSegments(offer.info, options),
      sizeOf: (segment) =>
        session.manifests.listing(segment.url, true)?.sizeOf(segment.url, true) ?? discoveredSize(segment),
      sharesPrivate: (url) => sharesPrivate(url, options, offer.info),
    });
  }

  #end({ playlist, hashes, expiry }: Stream): void {
    clearTimeout(expiry);
    this.#streams.delete(playlist);
    hashes?.close();
  }

  /** An advert before the first listed segment may have started a search. It goes on if the listed one is the advert. */
  #useNamed(stream: Stream, named: OpenManifest | undefined): void {
    stream.named = named;
    if (stream.namedCount.isMostlyUnlisted) return;
    stream.hashes?.close();
    stream.hashes = undefined;
  }

  #mayDiscover({ playlist, named, namedCount }: Stream, url: string): boolean {
    const { options, session } = this.#parts;
    if (playlist === undefined || !options.streamDiscovery || !this.#mayDownload || !this.#serves(url))
      return false;
    return !named || !session.manifests.all.includes(named) || namedCount.isMostlyUnlisted;
  }

  /** The manifest service if it reads from the origin of the playlist or the segment, or else the manifest beside the playlist. */
  #hashesOf(
    stream: Stream,
    { url, playback }: Pick<LoadedSegment, "url" | "playback">,
  ): StreamHashes | undefined {
    const { offer, session } = this.#parts;
    const { playlist, hashes } = stream;
    if (this.#isClosed || playlist === undefined || this.#streams.get(playlist) !== stream) return undefined;
    if (this.#isExcluded(url, playback)) return undefined;
    const service = offer.for(playlist) ?? offer.for(url);
    const isLive = playback?.live === true;
    // Shaka Player probes a segment for its codecs before it tells that the stream is live.
    const isNowLive = isLive && hashes instanceof ServiceStream && !hashes.isLive;
    // The server's welcome may have come after the search beside the playlist had failed.
    if (service && (!hashes || isNowLive || (hashes instanceof FoundManifest && !hashes.isOpen))) {
      hashes?.close();
      const lasting = isLive ? undefined : this.#lastingIndex;
      stream.hashes = new ServiceStream({ playlist, isLive, service, lasting }, this.#parts);
    } else if (!hashes && playlistOf(playback)) {
      const beside = new URL("rivulet.json", playlist);
      if (session.manifests.all.some(({ file }) => withoutQuery(file.url) === beside.href)) return undefined;
      // A token for the playlist mostly admits to its folder.
      beside.search = new URL(playlist).search;
      stream.hashes = new FoundManifest(beside.href, this.#parts);
    }
    return stream.hashes;
  }

  get #lastingIndex(): LastingIndex | undefined {
    const { storage, environment } = this.#parts;
    const index = environment.segmentIndex;
    return storage && index && { storage, index };
  }

  #report(error: RivuletError): void {
    if (!this.#hasReported) this.#parts.problem(error);
    this.#hasReported = true;
  }
}

function playlistOf(playback: Playback | undefined): string | undefined {
  const { href } = parseUrl(playback?.playlist ?? "", "") ?? {};
  return href && /^https?:/.test(href) ? href : undefined;
}
