import { lastOf } from "../../base/compat.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { minute, second } from "../../base/time.ts";
import type { OpenManifest } from "../../client/manifest/open-manifest.ts";
import { pageNotes } from "../../client/page-notes.ts";
import { maySeed } from "../../client/policy/sharing.ts";
import type { ByteRange } from "../../client/responses/response.ts";
import { asRange, rangeAt, rangeOf, segmentUrl } from "../../client/segments/byte-ranges.ts";
import { fileOf, hashFile } from "../../client/segments/file-hashes.ts";
import { handOver } from "../../client/segments/hand-over.ts";
import type { LoadedSegment, Playback } from "../../client/segments/playback.ts";
import {
  asNamed,
  following,
  keyOfSegment,
  type PlayedSegment,
  type SegmentAddress,
} from "../../client/segments/played-segment.ts";
import { storableHeaders } from "../../client/segments/stored/index-entry.ts";
import type { LastingIndex, Reuse } from "../../client/segments/stored/title-index.ts";
import { StreamNames } from "../../client/segments/stream-names.ts";
import { mustMatch, otherBytes, refused } from "../../client/segments/unlisted.ts";
import type { FileHashes } from "../../content/manifest.ts";
import type { SegmentQuery } from "../../content/segment-query.ts";
import { SMALL_RESOURCE_BYTES } from "../../engine/options.ts";
import { marked } from "../../platform/origin/mark.ts";
import { sleep } from "../../platform/timers.ts";
import type { ManifestServiceInfo } from "../../protocol/signaling/index.ts";
import type { SegmentAccess } from "../access/title-access.ts";
import { Backlog } from "./backlog.ts";
import { HashCheck } from "./hash-check.ts";
import { ListedSegments, shownPath } from "./listed-segments.ts";
import { LoadedReport } from "./loaded-report.ts";
import { Meeting } from "./meeting.ts";
import { asChecked, type OwnSegment } from "./own-segments.ts";
import { AHEAD_SEGMENTS, hasTime, MIN_AHEAD, PeerSearch, segmentName } from "./peer-search.ts";
import { Playhead } from "./playhead.ts";
import { SegmentLists } from "./segment-lists.ts";
import { StoredTitle } from "./stored-title.ts";
import type { StreamHashes, StreamParts, Unlisted } from "./stream-parts.ts";
import { notePlayed } from "./stream-parts.ts";
import type { HashesWait, PlaybackGet } from "./wait.ts";

/** How long a segment waits for the one before it to be handed over. */
const HAND_OVER_MS = second / 4;
/** And for a peer that is being dialled. */
const CONNECT_MS = second;
/** Segments from before the engine ran come in a burst, and are reported to the service together. */
const BATCH_MS = second / 2;
/** Further behind the live edge, the service sends the CDN a request for each segment, as it does for VOD. */
const EDGE_MS = 30 * second;
const MAX_GROUPS = 16;
/** The service forgets what viewers have after twice this time without a request. */
const REPEAT_REPORT_MS = 5 * minute;

export interface ServedStream {
  readonly playlist: string;
  readonly isLive: boolean;
  readonly service: ManifestServiceInfo;
  /** Undefined where nothing may be kept for the next page. */
  readonly lasting: LastingIndex | undefined;
}

/**
 * A title whose hashes come from the manifest service. The page requests those of the segments that a peer has, and at the live edge
 * of all, while another viewer is there. It uses them only once they have described a segment that it got from the origin itself.
 */
export class ServiceStream implements StreamHashes {
  readonly #stream: ServedStream;
  readonly #parts: StreamParts;
  readonly #names: StreamNames;
  readonly #segments: ListedSegments;
  readonly #meeting: Meeting;
  readonly #lists: SegmentLists;
  readonly #search: PeerSearch;
  readonly #playhead: Playhead;
  readonly #report = new LoadedReport();
  readonly #check: HashCheck;
  readonly #stored: StoredTitle;
  readonly #backlog = new Backlog((hasBacklog) =>
    this.#withOpen((open) =>
      open.input({ type: "segment-backlog", content: open.manifest.content, hasBacklog }),
    ),
  );
  /** The groups that have had only segments too small for peers, as audio parts are. */
  readonly #isSmall = new Map<string, boolean>();
  /** By group, the last segment that no peer had, or that the service had no hashes for. */
  readonly #declined = new Map<string, string>();
  #requestedAt = Number.NEGATIVE_INFINITY;
  #batchTimer: ReturnType<typeof setTimeout> | undefined;
  #hasDoubted = false;
  #hasDiffered = false;
  #isClosed = false;

  constructor(stream: ServedStream, parts: StreamParts) {
    const { playlist, service, isLive } = stream;
    const { options, environment, sources } = parts;
    this.#stream = stream;
    this.#parts = parts;
    this.#check = new HashCheck(environment.now);
    this.#names = new StreamNames(playlist, service, options);
    this.#playhead = new Playhead(this.#names, environment.now);
    this.#segments = new ListedSegments({ playlist, isLive, canonical: this.#names.canonical }, parts, {
      onDelivered: (folder, from, bytes) =>
        this.#report.count(folder, from === "origin" ? "originBytes" : "peerBytes", bytes),
      onStale: (url) => this.#differs(url),
    });
    let opened: OpenManifest | undefined;
    this.#search = new PeerSearch(
      (query) =>
        this.#withOpen((open) => open.input({ type: "track-query", content: open.manifest.content, query })),
      () => opened?.isOriginFull === true,
    );
    this.#withOpen((open) => {
      opened = open;
      open.onAvailability = (segments) => this.#search.found(segments);
    });
    this.#stored = new StoredTitle({ ...parts, ...stream, names: this.#names, segments: this.#segments });
    this.#lists = new SegmentLists({
      ...parts,
      ...stream,
      onList: async (segments, after) => {
        await this.#segments.list(segments, after);
        await this.#compare();
      },
      onShift: () => this.#segments.forget(),
    });
    this.#meeting = new Meeting(this.#names.title, {
      ...parts,
      open: this.#segments.open,
      hasher: sources.hasher,
      now: environment.now,
      onNews: (isForgotten) => this.#introduce(isForgotten),
    });
  }

  get isLive(): boolean {
    return this.#stream.isLive;
  }

  async fetch(wait: HashesWait, access: Pick<SegmentAccess, "waive">): Promise<Response | undefined> {
    const { url, range: header, playback } = wait.request;
    const range = rangeOf(header);
    if ((header !== null && !range) || !this.#names.mayBeListed(url)) return undefined;
    const segment = this.#play(url, range, playback);
    const reuse = await this.#stored.request(segment, wait.request);
    if (reuse?.by === "store") access.waive();
    const response = this.#isIdle ? undefined : await this.#respond(segment, wait, reuse);
    return response ?? (reuse?.by === "revalidation" ? this.#revalidate(wait.request) : undefined);
  }

  sizeOf(segment: SegmentAddress): number | undefined {
    // The service hashes a byte range without the rest of its file.
    if (segment.range) return undefined;
    return this.#segments.find(this.#names.listedAs(segment, this.isLive), segment.sequence)?.sizeBytes;
  }

  keep(loaded: LoadedSegment): Promise<Unlisted | undefined> {
    return loaded.ageMs === undefined ? this.#keep(loaded) : this.#backlog.during(this.#keep(loaded));
  }

  async #keep(loaded: LoadedSegment): Promise<Unlisted | undefined> {
    const { url, bytes, offset, playback, headers, isCounted, hashed } = loaded;
    const sizeBytes = hashed?.sizeBytes ?? bytes.byteLength;
    if (this.#isIdle) return "not-listed";
    if (!this.#names.mayBeListed(url)) return mustMatch();
    // From before the player knew that the stream is live: without a sequence number, it could be compared with another round.
    if (this.isLive && playback && playback.live === undefined) return "too-early";
    const segment = this.#loaded(url, rangeAt(offset, sizeBytes), playback);
    const why = this.#whyNotListed(segment);
    const { hasCompany } = this.#meeting;
    const token = hasCompany ? undefined : this.#names.suggestRules(url);
    if (token) void this.#lists.request("", () => this.#query({ token }));
    this.#report.count(this.#names.placeOf(segment).folder, "originBytes", sizeBytes);
    const isSmall = sizeBytes <= SMALL_RESOURCE_BYTES;
    if (!isSmall || !this.#isSmall.has(segment.group)) this.#isSmall.set(segment.group, isSmall);
    if (hasCompany && !isCounted && !this.#isAtEdge(playback))
      this.#withOpen((open) => open.playedUnlisted(shownPath(keyOfSegment(segment)), sizeBytes));
    if (isSmall) return why === "too-early" ? "too-small" : why;
    let hashing: Promise<FileHashes> | undefined;
    const { hasher } = this.#parts.sources;
    const hashes = () => (hashing ??= hashed ? fileOf(hashed, hasher) : hashFile(bytes, hasher));
    const lastModified = new Headers(headers).get("last-modified");
    const isKnown = this.#stored.index.compare(
      segment,
      async () => ({ file: await hashes(), lastModified }),
      loaded.ageMs,
    );
    const own = { segment, hashes, isKnown, headers: storableHeaders(url, loaded) };
    this.#check.own.add(own);
    // Nobody will want the old segments of a live stream. Counted ones are handed over because a peer has come.
    if (!this.#stream.isLive || hasCompany || isCounted) await this.#seed(own, loaded);
    return why;
  }

  seed(url: string, playback: Playback | undefined): void {
    if (this.#isIdle || !this.#names.mayBeListed(url)) return;
    this.#loaded(url, undefined, playback);
    this.#backlog.during(this.#stored.index.earlier).catch(() => undefined);
  }

  renew(): void {}

  close(): void {
    this.#isClosed = true;
    this.#stored.close();
    clearTimeout(this.#batchTimer);
    this.#backlog.close();
    this.#meeting.close();
    this.#lists.close();
    this.#segments.close();
  }

  get #isIdle(): boolean {
    return this.#isClosed || this.#check.isPaused;
  }

  #withOpen(use: (open: OpenManifest) => void): void {
    this.#segments.open.then(use, () => undefined);
  }

  /** There the hashes are pushed, or cost the CDN no request. */
  #isAtEdge({ latencyMs = 0, dueInMs = 0 }: Partial<Playback> = {}): boolean {
    return this.#stream.isLive && latencyMs - dueInMs <= EDGE_MS;
  }

  #nameOf({ url, range }: SegmentAddress): number {
    return segmentName(segmentUrl(this.#names.canonical(url), range));
  }

  #decline(segment: PlayedSegment): void {
    dropOldest(this.#declined.set(segment.group, keyOfSegment(segment)), MAX_GROUPS);
  }

  #play(url: string, range: ByteRange | undefined, playback: Playback | undefined): PlayedSegment {
    const { segment, isRestart } = this.#playhead.play(url, range, playback);
    pageNotes().serviced = { url, playback, isMapped: this.#stream.service.mapped };
    if (isRestart) this.#segments.forget();
    if (segment.isNamed && !this.#isClosed) this.#meeting.played(segment.track);
    return segment;
  }

  /** The player has got a segment, so its user may have the whole track. */
  #loaded(url: string, range: ByteRange | undefined, playback: Playback | undefined): PlayedSegment {
    const segment = this.#playhead.segmentOf(url, range, playback);
    // It was requested before Rivulet ran.
    if (!this.#playhead.hasPlayed(segment)) this.#play(url, range, playback);
    this.#offerEarlier(segment);
    return segment;
  }

  async #respond(
    segment: PlayedSegment,
    wait: HashesWait,
    reuse: Reuse | undefined,
  ): Promise<Response | undefined> {
    const { url } = wait.request;
    const { range } = segment;
    this.#withOpen((open) => notePlayed(this.#parts, open));
    if (reuse?.by === "http-cache") return undefined;
    const { file, isReused } = await this.#hashesOf(segment, wait, reuse);
    if (!file || this.#isIdle) return undefined;
    // The download budget counts what the service's hashes have saved.
    const folder = isReused ? undefined : this.#names.placeOf(segment).folder;
    const onLoaded = (isWhole: boolean) => {
      if (this.#isClosed) return;
      const received = {
        file,
        headers: this.#check.passed.headers(segment),
        responseUrl: isWhole ? url : undefined,
        hasBytes: true,
      };
      this.#search.loaded(segment.group, this.#nameOf(segment), file);
      if (!isReused) this.#stored.keep(segment, received).catch(() => undefined);
      this.#offerEarlier(segment);
    };
    this.#offer(segment, true);
    const request = { ...wait.request, url: segmentUrl(url, range), range: null };
    // The engine has yet to find the pieces of a stored segment.
    if (reuse) request.isStoreOnly = false;
    const response = await this.#segments.respond({ file, folder, onLoaded }, request);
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
        ? this.#listed(segment)
        : await this.#fromService(segment, wait, reuse?.by === "service");
    if (listed) return { file: listed, isReused: false };
    // The segment that confirms the title may have been handed over during the wait.
    const latest = reuse?.by === "service" ? await this.#stored.request(segment, wait.request) : reuse;
    return { file: latest?.by === "store" ? latest.entry.file : undefined, isReused: true };
  }

  /** Sends the player's request past the HTTP cache. */
  #revalidate(request: PlaybackGet): Promise<Response> {
    const { environment, session } = this.#parts;
    const { url, range, init, signal = null } = request;
    const headers = { ...init?.headers, ...(range && { range }) };
    return handOver(
      request,
      () => environment.fetch(marked(url), { ...init, headers, signal, cache: "no-cache" }),
      {
        keep: (url, bytes, details) => session.keep({ ...details, url, bytes }).catch(() => undefined),
        bypassed: (bytes) => session.ledger.addUnlisted(bytes, "not-listed"),
      },
    );
  }

  #whyNotListed(segment: PlayedSegment): Unlisted {
    const error = this.#lists.error(segment.pattern);
    if (error) return refused(error);
    if (!this.#meeting.hasCompany) return "alone";
    return this.#declined.get(segment.group) === keyOfSegment(segment) ? "not-on-peers" : "too-early";
  }

  async #seed(
    own: OwnSegment,
    { url, bytes, isCounted, hashed, ageMs, playback }: LoadedSegment,
  ): Promise<void> {
    const { segment, headers } = own;
    await this.#compare();
    const seeds = maySeed(this.#parts);
    // A viewer who only downloads indexes it too, as evidence for what peers send after it.
    if (this.#isClosed || (!seeds && (this.#stream.isLive || !this.#parts.policy.connects))) return;
    const file = await own.hashes();
    this.#report.got(await asChecked(own));
    const { playlist } = this.#stream;
    pageNotes().opening = { playlist, title: this.#names.ownTitle, first: this.#report.first };
    if (seeds && !hashed) await this.#segments.seed(keyOfSegment(segment), file, bytes);
    if (this.#isClosed) return;
    this.#search.loaded(segment.group, this.#nameOf(segment), file);
    const isAtEdge = this.#isAtEdge(playback);
    if (!isAtEdge && !isCounted) this.#requestAhead(segment, playback);
    const isOnDisk = await this.#stored.keep(segment, {
      file,
      headers,
      lastModified: headers?.get("last-modified"),
      responseUrl: url,
      ageMs,
      hasBytes: !hashed || hashed.isStored === true,
    });
    if (!seeds || (hashed && !isOnDisk)) return;
    this.#offer(segment, false);
    if (!this.#meeting.hasCompany || !this.#report.hasNews) return;
    if (isCounted) this.#batchTimer ??= setTimeout(() => this.#sendOffers(), BATCH_MS);
    else if (isAtEdge) void this.#request(segment, false);
    else if (!this.#lists.error(segment.pattern)) this.#sendOffers();
  }

  #offer(segment: PlayedSegment, isNamed: boolean): void {
    if (maySeed(this.#parts)) this.#report.offers(this.#names.placeOf(segment), isNamed);
  }

  #offerEarlier(segment: PlayedSegment): void {
    this.#stored.offerTrack(segment).then(
      (places) => {
        for (const place of places) this.#report.offers(place);
        if (places.length > 0 && this.#meeting.hasCompany && !this.#isClosed) this.#sendOffers();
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
    const meeting = this.#meeting;
    if (mayBeStored) wait.allowRevalidation();
    else await meeting.wait(wait);
    const mayComeFromPeers = meeting.hasCompany && !wait.request.isStoreOnly;
    if (!(mayBeStored || mayComeFromPeers) || this.#isSmall.get(segment.group)) return this.#listed(segment);
    const isAtEdge = this.#isAtEdge(wait.request.playback);
    const queried = mayComeFromPeers && !isAtEdge ? [segment, ...following(segment)] : [];
    this.#search.requested(
      segment.group,
      queried.map((one) => this.#nameOf(one)),
    );
    if (isAtEdge) await this.#listAtEdge(segment, wait);
    else await this.#listHeld(segment, wait, mayBeStored || this.#stored.index.isIncomplete);
    return this.#listed(segment);
  }

  /** Gets the hashes of what peers or the store have: of a segment if it can wait for them, and of the next ones. */
  async #listHeld(segment: PlayedSegment, wait: HashesWait, mayBeStored: boolean): Promise<void> {
    const name = this.#nameOf(segment);
    if (mayBeStored || this.#listed(segment)) this.#search.loading(segment.group, name);
    else await this.#search.wait(segment.group, name, wait);
    const isWanted = () =>
      !this.#listed(segment) &&
      (mayBeStored || (this.#search.of(name) === "held" && hasTime(wait.request.playback.dueInMs)));
    if (isWanted() && !(await this.#mayList(segment, wait))) return;
    if (isWanted()) await wait.forList(this.#lists.loading(segment.pattern));
    const isWaiting = isWanted() && wait.listMs > 0;
    if (isWaiting) {
      const next = this.#unlistedAhead(segment, mayBeStored).map(asNamed);
      await wait.forList(this.#request({ ...segment, next }, true, { isAtEdge: false }));
    } else this.#requestAhead(segment, wait.request.playback, mayBeStored);
    if (this.#listed(segment)) return;
    const found = this.#search.of(name);
    if (isWaiting ? wait.listMs > 0 : found === "none" || found === "differs") this.#decline(segment);
    if (found === "differs" && wait.listMs > 0) await wait.forList(this.#doubt(segment));
    // A peer may request its hashes as soon as this page has it.
    this.#offer(segment, false);
    if (!this.#lists.error(segment.pattern)) this.#sendOffers();
  }

  /** A peer has an older encoding, or viewers get different bytes. Only the service can say, and the owner needs to know the latter. */
  #doubt(segment: PlayedSegment): Promise<void> | undefined {
    const own = this.#check.own.of(segment);
    if (!own || this.#hasDoubted || this.#check.passed.has(segment)) return undefined;
    this.#hasDoubted = true;
    return this.#lists.request(segment.pattern, async () =>
      this.#query({ check: { ...(await asChecked(own)), disputed: true } }),
    );
  }

  #unlistedAhead(segment: PlayedSegment, mayBeStored: boolean, most = AHEAD_SEGMENTS): PlayedSegment[] {
    // A player may never request again what it has loaded out of order, as Shaka Player does to probe the codecs.
    const isAvailable = (one: PlayedSegment) =>
      this.#stored.index.has(one) ? mayBeStored : this.#search.of(this.#nameOf(one)) === "held";
    // Live hashes expire sooner.
    const ahead = following(segment).slice(0, this.isLive ? Math.min(most, MIN_AHEAD) : most);
    return ahead.filter((one) => isAvailable(one) && !this.#find(one));
  }

  #requestAhead(segment: PlayedSegment, playback: Playback | undefined, mayBeStored = false): void {
    if (playback?.durationMs && !hasTime(playback.dueInMs + playback.durationMs)) return;
    // The check needs the latest own segment, and another one from the origin would replace that.
    const soon = this.#check.passed.has(segment)
      ? MIN_AHEAD
      : Number(this.#check.own.of(segment)?.segment === segment);
    if (this.#lists.loading(segment.pattern) || this.#unlistedAhead(segment, mayBeStored, soon).length === 0)
      return;
    const next = this.#unlistedAhead(segment, mayBeStored).map(asNamed);
    const listed = [segment, ...following(segment).slice(0, MIN_AHEAD - 1)].flatMap(
      (one) => this.#find(one) ?? [],
    );
    void this.#request({ ...segment, next }, false, { isAtEdge: false, after: lastOf(listed) });
  }

  /** The service's hashes need one of this viewer's own segments to be compared with. */
  async #mayList(segment: PlayedSegment, wait: HashesWait): Promise<boolean> {
    const mayList = () => this.#check.passed.has(segment) || this.#check.own.of(segment) !== undefined;
    if (!mayList()) await wait.for(this.#check.own.added, HAND_OVER_MS);
    return mayList();
  }

  /** Gets the hashes of a live segment if it can wait for them, and those of the next ones. */
  async #listAtEdge(segment: PlayedSegment, wait: HashesWait): Promise<void> {
    if (!(await this.#mayList(segment, wait))) return;
    if (!this.#listed(segment)) await wait.forList(this.#lists.loading(segment.pattern));
    // For all of the time: if a large audience sent requests for each late list, the next one would be later.
    if (!this.#listed(segment))
      await wait.forList(
        this.#lists.pushed(segment.pattern, { ...segment, url: this.#names.pushedAs(segment) }),
      );
    const file = this.#listed(segment);
    if (file || wait.listMs <= 0) {
      const ahead = file ? this.#segments.ahead(file, MIN_AHEAD) : 0;
      if (ahead < Math.min(MIN_AHEAD, segment.next.length)) void this.#request(segment, false);
      return;
    }
    const wasConnected = this.#meeting.isConnected;
    await wait.forList(this.#request(segment, true));
    // The service downloads only for a viewer who has a peer.
    if (!wasConnected && this.#meeting.hasCompany && !this.#listed(segment)) {
      await wait.for(this.#meeting.connected, CONNECT_MS);
      if (this.#meeting.isConnected && wait.listMs > 0) await wait.forList(this.#request(segment, true));
    }
    if (wait.listMs > 0) this.#decline(segment);
    // The service has hashed it because another viewer is loading it. That one had no hashes, so it could not announce the request.
    if (!this.#stream.service.mapped && this.#listed(segment)) await wait.for(sleep(HAND_OVER_MS));
  }

  #listed(segment: PlayedSegment): FileHashes | undefined {
    return this.#check.passed.has(segment) ? this.#find(segment) : undefined;
  }

  #find(segment: PlayedSegment): FileHashes | undefined {
    // Hashes without a sequence number may be those of an earlier round.
    if (this.#playhead.isReused(segment) && !this.#lists.hasSequences(segment.pattern)) return undefined;
    return this.#segments.find(this.#names.listedAs(segment, this.#stream.isLive), segment.sequence);
  }

  /** `after`: the listed segment before those that are wanted. */
  #request(
    segment: PlayedSegment,
    waiting: boolean,
    { isAtEdge = true, after }: { isAtEdge?: boolean; after?: FileHashes | undefined } = {},
  ): Promise<void> | undefined {
    const queryOf = async () => {
      const own = this.#check.own.of(segment);
      const optional = this.#check.passed.has(segment);
      if (waiting) this.#offer(segment, true);
      // Elsewhere, peers' hits show if the bytes begin to differ, and a check can cost the CDN a request.
      const check = own && (isAtEdge || !optional) ? { ...(await asChecked(own)), optional } : undefined;
      const wanted = waiting ? [asNamed(segment), ...segment.next] : optional || check ? segment.next : [];
      const { pattern, group, isNamed } = segment;
      const follow = this.#stream.isLive && isNamed ? { track: pattern, group } : undefined;
      return this.#query({ waiting, follow, check, wanted });
    };
    return this.#lists.request(segment.pattern, queryOf, after);
  }

  async #query(fields: Partial<SegmentQuery>): Promise<SegmentQuery> {
    const { peer: viewer, environment } = this.#parts;
    this.#requestedAt = environment.now();
    const connected = this.#meeting.isConnected;
    return {
      viewer,
      title: this.#names.ownTitle,
      live: this.#stream.isLive,
      connected,
      wanted: [],
      first: this.#report.takeFirst(),
      loaded: this.#report.take(),
      ...fields,
    };
  }

  /** Tells the service what a new peer could get from this page. */
  #introduce(isForgotten: boolean): void {
    if (!isForgotten && this.#parts.environment.now() - this.#requestedAt < REPEAT_REPORT_MS) return;
    this.#report.repeat();
    this.#sendOffers();
  }

  #sendOffers(): void {
    clearTimeout(this.#batchTimer);
    this.#batchTimer = undefined;
    // They tell the service which downloads pay. With a map, it needs only the first: peers may seem to lack what has another URL.
    const isDue = this.#stream.service.mapped
      ? this.#declined.size > 0 && this.#report.hasFirst
      : this.#report.hasNews;
    if (isDue) void this.#lists.request("", () => this.#query({}));
  }

  async #compare(): Promise<void> {
    const url = await this.#check.compare((segment) => this.#find(segment));
    if (url) this.#differs(url);
  }

  /** The origin gives this viewer other bytes than the service. */
  #differs(url: string): void {
    if (!this.#hasDiffered && !this.#isClosed) this.#parts.problem(otherBytes(url));
    this.#hasDiffered = true;
    this.#check.failed();
    this.#segments.forget();
    void this.#stored.index.discard();
  }
}
