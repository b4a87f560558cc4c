import { emitLoaded } from "../../client/events.ts";
import { asRange, rangeAt, rangeOf, segmentUrl } from "../../client/media/byte-ranges.ts";
import {
  following,
  keyOfSegment,
  type PlayedSegment,
  type SegmentAddress,
} from "../../client/media/played-segment.ts";
import { teeSegment } from "../../client/media/tee-segment.ts";
import { pageNotes } from "../../client/page-notes.ts";
import type { LoadedSegment, Playback } from "../../client/playback.ts";
import { maySeed } from "../../client/policy/sharing.ts";
import type { ByteRange } from "../../client/response.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import type { FileHashes } from "../../content/manifest.ts";
import { SMALL_RESOURCE_BYTES } from "../../engine/options.ts";
import { marked } from "../../platform/origin/mark.ts";
import { fileOf, hashFile } from "../../segments/file-hashes.ts";
import { storableHeaders } from "../../segments/stored/index-entry.ts";
import type { Reuse } from "../../segments/stored/title-index.ts";
import { mustMatch } from "../../segments/unlisted.ts";
import type { SegmentAccess } from "../access/title-access.ts";
import { Backlog } from "./backlog.ts";
import { HeldByPeers } from "./held-by-peers.ts";
import { shownPath } from "./listed-segments.ts";
import { LiveEdge } from "./live-edge.ts";
import { asChecked, type OwnSegment } from "./own-segments.ts";
import { PeerSearch } from "./peer-search.ts";
import { type HashSource, type ServedStream, ServiceHashes } from "./service-hashes.ts";
import { notePlayed, type StreamHashes, type StreamParts, type Unlisted } from "./stream-parts.ts";
import type { HashesWait, PlaybackGet } from "./wait.ts";

/** A title whose hashes come from the manifest service. It responds to the player, and seeds what the origin has sent. */
export class ServiceStream implements StreamHashes {
  readonly #stream: ServedStream;
  readonly #parts: StreamParts;
  readonly #hashes: ServiceHashes;
  readonly #search: PeerSearch;
  readonly #edge: LiveEdge;
  readonly #held: HeldByPeers;
  readonly #backlog = new Backlog((hasBacklog) =>
    this.#hashes.withOpen((open) =>
      open.input({ type: "segment-backlog", content: open.manifest.content, hasBacklog }),
    ),
  );
  /** The groups that have had only segments too small for peers, as audio parts are. */
  readonly #isSmall = new Map<string, boolean>();

  constructor(stream: ServedStream, parts: StreamParts) {
    const hashes = new ServiceHashes(stream, parts);
    this.#stream = stream;
    this.#parts = parts;
    this.#hashes = hashes;
    let opened: OpenManifest | undefined;
    this.#search = new PeerSearch(
      (query) =>
        hashes.withOpen((open) => open.input({ type: "track-query", content: open.manifest.content, query })),
      () => opened?.isOriginFull === true,
    );
    hashes.withOpen((open) => {
      opened = open;
      open.onAvailability = (segments) => this.#search.found(segments);
    });
    this.#edge = new LiveEdge(hashes, stream);
    this.#held = new HeldByPeers(hashes, this.#search, stream);
  }

  get isLive(): boolean {
    return this.#stream.isLive;
  }

  async fetch(wait: HashesWait, access: Pick<SegmentAccess, "waive">): Promise<Response | undefined> {
    const { url, range: header, playback } = wait.request;
    const range = rangeOf(header);
    if ((header !== null && !range) || !this.#hashes.names.mayBeListed(url)) return undefined;
    const segment = this.#play(url, range, playback);
    const reuse = await this.#hashes.stored.request(segment, wait.request);
    if (reuse?.by === "store") access.waive();
    const response = this.#isIdle ? undefined : await this.#respond(segment, wait, reuse);
    return response ?? (reuse?.by === "revalidation" ? this.#revalidate(wait.request) : undefined);
  }

  sizeOf(segment: SegmentAddress): number | undefined {
    const { names, segments } = this.#hashes;
    // The service hashes a byte range without the rest of its file.
    if (segment.range) return undefined;
    return segments.find(names.listedAs(segment, this.isLive), segment.sequence)?.sizeBytes;
  }

  keep(loaded: LoadedSegment): Promise<Unlisted | undefined> {
    return loaded.ageMs === undefined ? this.#keep(loaded) : this.#backlog.during(this.#keep(loaded));
  }

  async #keep(loaded: LoadedSegment): Promise<Unlisted | undefined> {
    const { names, meeting, lists, report, check, stored } = this.#hashes;
    const { url, bytes, offset, playback, headers, isCounted, hashed } = loaded;
    const sizeBytes = hashed?.sizeBytes ?? bytes.byteLength;
    if (this.#isIdle) return "not-listed";
    if (!names.mayBeListed(url)) return mustMatch();
    // From before the player knew that the stream is live: without a sequence number, it could be compared with another round.
    if (this.isLive && playback && playback.live === undefined) return "too-early";
    const segment = this.#loaded(url, rangeAt(offset, sizeBytes), playback);
    const why = this.#hashes.whyNotListed(segment);
    const { hasPeers } = meeting;
    const token = hasPeers ? undefined : names.suggestRules(url);
    if (token) void lists.request("", () => this.#hashes.query({ token }));
    report.count(names.placeOf(segment).folder, "originBytes", sizeBytes);
    const isSmall = sizeBytes <= SMALL_RESOURCE_BYTES;
    if (!isSmall || !this.#isSmall.has(segment.group)) this.#isSmall.set(segment.group, isSmall);
    if (hasPeers && !isCounted && !this.#edge.includes(playback))
      this.#hashes.withOpen((open) => open.playedUnlisted(shownPath(keyOfSegment(segment)), sizeBytes));
    if (isSmall) return why === "too-early" ? "too-small" : why;
    let hashing: Promise<FileHashes> | undefined;
    const { hasher } = this.#parts.sources;
    const hashes = () => (hashing ??= hashed ? fileOf(hashed, hasher) : hashFile(bytes, hasher));
    const lastModified = new Headers(headers).get("last-modified");
    const isKnown = stored.index.compare(
      segment,
      async () => ({ file: await hashes(), lastModified }),
      loaded.ageMs,
    );
    const own = { segment, hashes, isKnown, headers: storableHeaders(url, loaded) };
    check.own.add(own);
    // Nobody will want the old segments of a live stream. Counted ones are handed over because a peer has come.
    if (!this.#stream.isLive || hasPeers || isCounted) await this.#seed(own, loaded);
    return why;
  }

  seed(url: string, playback: Playback | undefined): void {
    if (this.#isIdle || !this.#hashes.names.mayBeListed(url)) return;
    this.#loaded(url, undefined, playback);
    this.#backlog.during(this.#hashes.stored.index.earlier).catch(() => undefined);
  }

  renew(): void {}

  close(): void {
    this.#backlog.close();
    this.#hashes.close();
  }

  #sourceFor(playback: Playback | undefined): HashSource {
    return this.#edge.includes(playback) ? this.#edge : this.#held;
  }

  get #isIdle(): boolean {
    return this.#hashes.isClosed || this.#hashes.check.isPaused;
  }

  #play(url: string, range: ByteRange | undefined, playback: Playback | undefined): PlayedSegment {
    const { segments, meeting, playhead } = this.#hashes;
    const { segment, isRestart } = playhead.play(url, range, playback);
    pageNotes().serviced = { url, playback, isMapped: this.#stream.service.mapped };
    if (isRestart) segments.forget();
    if (segment.isNamed && !this.#hashes.isClosed) meeting.played(segment.track);
    return segment;
  }

  /** The player has got a segment, so its user may have the whole track. */
  #loaded(url: string, range: ByteRange | undefined, playback: Playback | undefined): PlayedSegment {
    const { playhead } = this.#hashes;
    const segment = playhead.segmentOf(url, range, playback);
    // It was requested before Rivulet ran.
    if (!playhead.hasPlayed(segment)) this.#play(url, range, playback);
    this.#offerEarlier(segment);
    return segment;
  }

  async #respond(
    segment: PlayedSegment,
    wait: HashesWait,
    reuse: Reuse | undefined,
  ): Promise<Response | undefined> {
    const { names, segments, check, stored } = this.#hashes;
    const { url } = wait.request;
    const { range } = segment;
    this.#hashes.withOpen((open) => notePlayed(this.#parts, open));
    if (reuse?.by === "http-cache") return undefined;
    const { file, isReused } = await this.#hashesOf(segment, wait, reuse);
    if (!file || this.#isIdle) return undefined;
    // The download budget counts what the service's hashes have saved.
    const folder = isReused ? undefined : names.placeOf(segment).folder;
    const onLoaded = (isWhole: boolean) => {
      if (this.#hashes.isClosed) return;
      const received = {
        file,
        headers: check.passed.headers(segment),
        responseUrl: isWhole ? url : undefined,
        hasBytes: true,
      };
      this.#search.loaded(segment.group, this.#hashes.nameOf(segment), file);
      if (!isReused) stored.keep(segment, received).catch(() => undefined);
      this.#offerEarlier(segment);
    };
    this.#hashes.offer(segment, true);
    const request = { ...wait.request, url: segmentUrl(url, range), range: null };
    // The engine has yet to find the pieces of a stored segment.
    if (reuse) request.isStoreOnly = false;
    const response = await segments.respond({ file, folder, onLoaded }, request);
    return response && range ? asRange(response, url, range) : response;
  }

  /** The service's hashes are more recent than those of the index, but are not worth a request beside them. */
  async #hashesOf(
    segment: PlayedSegment,
    wait: HashesWait,
    reuse: Reuse | undefined,
  ): Promise<{ readonly file: FileHashes | undefined; readonly isReused: boolean }> {
    const listed =
      reuse?.by === "store"
        ? this.#hashes.listed(segment)
        : await this.#fromService(segment, wait, reuse?.by === "service");
    if (listed) return { file: listed, isReused: false };
    // The segment that confirms the title may have been handed over during the wait.
    const latest = reuse?.by === "service" ? await this.#hashes.stored.request(segment, wait.request) : reuse;
    return { file: latest?.by === "store" ? latest.entry.file : undefined, isReused: true };
  }

  /** Sends the player's request past the HTTP cache. */
  #revalidate(request: PlaybackGet): Promise<Response> {
    const { environment, session, emitter } = this.#parts;
    const { url, range, init, signal = null } = request;
    const headers = { ...init?.headers, ...(range && { range }) };
    return teeSegment(
      request,
      () => environment.fetch(marked(url), { ...init, headers, signal, cache: "no-cache" }),
      {
        keep: (url, bytes, details) => {
          emitLoaded(emitter, bytes.byteLength, url);
          return session.keep({ ...details, url, bytes }).catch(() => undefined);
        },
        bypassed: (bytes) => {
          emitLoaded(emitter, bytes, url);
          session.ledger.addUnlisted(bytes, "not-listed");
        },
      },
    );
  }

  async #seed(
    own: OwnSegment,
    { url, bytes, isCounted, hashed, ageMs, playback }: LoadedSegment,
  ): Promise<void> {
    const { names, segments, meeting, report, stored } = this.#hashes;
    const { segment, headers } = own;
    await this.#hashes.compare();
    const seeds = maySeed(this.#parts);
    // A viewer who only downloads indexes it too, as evidence for what peers send after it.
    if (this.#hashes.isClosed || (!seeds && (this.#stream.isLive || !this.#parts.policy.connects))) return;
    const file = await own.hashes();
    report.got(await asChecked(own));
    const { playlist } = this.#stream;
    pageNotes().opening = { playlist, title: names.ownTitle, first: report.first };
    if (seeds && !hashed) await segments.seed(keyOfSegment(segment), file, bytes);
    if (this.#hashes.isClosed) return;
    this.#search.loaded(segment.group, this.#hashes.nameOf(segment), file);
    const source = this.#sourceFor(playback);
    if (!isCounted) source.hashed?.(segment, playback);
    const isOnDisk = await stored.keep(segment, {
      file,
      headers,
      lastModified: headers?.get("last-modified"),
      responseUrl: url,
      ageMs,
      hasBytes: !hashed || hashed.isStored === true,
    });
    if (!seeds || (hashed && !isOnDisk)) return;
    this.#hashes.offer(segment, false);
    if (!meeting.hasPeers || !report.hasNews) return;
    if (isCounted) this.#hashes.sendOffersSoon();
    else source.seeded(segment);
  }

  #offerEarlier(segment: PlayedSegment): void {
    const { meeting, report, stored } = this.#hashes;
    stored.offerTrack(segment).then(
      (places) => {
        for (const place of places) report.offers(place);
        if (places.length > 0 && meeting.hasPeers && !this.#hashes.isClosed) this.#hashes.sendOffers();
      },
      () => undefined,
    );
  }

  /** `mayBeStored`: the service then revalidates it, as the origin does for the HTTP cache. That needs no peer. */
  async #fromService(
    segment: PlayedSegment,
    wait: HashesWait,
    mayBeStored: boolean,
  ): Promise<FileHashes | undefined> {
    const { meeting } = this.#hashes;
    if (mayBeStored) wait.allowRevalidation();
    else await meeting.wait(wait);
    const mayComeFromPeers = meeting.hasPeers && !wait.request.isStoreOnly;
    if (!(mayBeStored || mayComeFromPeers) || this.#isSmall.get(segment.group))
      return this.#hashes.listed(segment);
    const source = this.#sourceFor(wait.request.playback);
    const queried = mayComeFromPeers && source === this.#held ? [segment, ...following(segment)] : [];
    this.#search.requested(
      segment.group,
      queried.map((one) => this.#hashes.nameOf(one)),
    );
    await source.list(segment, wait, mayBeStored || this.#hashes.stored.index.isIncomplete);
    return this.#hashes.listed(segment);
  }
}
