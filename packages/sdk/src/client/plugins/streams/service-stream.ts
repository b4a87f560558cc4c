import { equalBytes, toBase64Url } from "../../../base/bytes.ts";
import { minute, second } from "../../../base/time.ts";
import type { FileHashes } from "../../../content/manifest.ts";
import type { SegmentQuery } from "../../../content/segment-query.ts";
import { SMALL_RESOURCE_BYTES } from "../../../engine/options.ts";
import type { ManifestServiceInfo } from "../../../protocol/signaling/index.ts";
import type { LoadedSegment, Playback } from "../../playback.ts";
import type { ByteRange } from "../../responses/response.ts";
import { maySeed } from "../../sharing.ts";
import { asRange, rangeOf, segmentUrl } from "../../streams/byte-ranges.ts";
import { asNamed, keyOfSegment, type PlayedSegment } from "../../streams/played-segment.ts";
import { StreamNames } from "../../streams/stream-names.ts";
import { hashFile, ListedSegments } from "./listed-segments.ts";
import { LoadedReport } from "./loaded-report.ts";
import { Meeting } from "./meeting.ts";
import { type OwnSegment, OwnSegments, PassedGroups } from "./own-segments.ts";
import { Playhead } from "./playhead.ts";
import { isReusable, type RecentSegments } from "./recent-segments.ts";
import { SegmentLists } from "./segment-lists.ts";
import type { StreamHashes, StreamParts, Unlisted } from "./stream-parts.ts";
import { notePlayed } from "./stream-parts.ts";
import { mustMatch, otherBytes, refused } from "./unlisted.ts";
import type { HashesWait } from "./wait.ts";

/** With fewer listed segments ahead of the player, the next ones are requested. */
const MIN_AHEAD = 2;
/** How long a segment waits for the one before it to be handed over. */
const HAND_OVER_MS = second / 4;
/** And for a peer that is being dialled. */
const CONNECT_MS = second;
/** Segments from before the engine ran come in a burst, and are reported to the service together. */
const BATCH_MS = second / 2;
/** The service forgets what viewers have after twice this time without a request. */
const REPEAT_REPORT_MS = 5 * minute;

export interface ServedStream {
  readonly playlist: string;
  readonly isLive: boolean;
  readonly service: ManifestServiceInfo;
  /** Undefined where nothing may be kept for the next page. */
  readonly recent: RecentSegments | undefined;
}

/**
 * A title whose hashes come from the manifest service. The page names the segments that its player requests, while another
 * viewer is there. It uses the hashes only once they have described a segment that it got from the origin itself.
 */
export class ServiceStream implements StreamHashes {
  readonly #stream: ServedStream;
  readonly #parts: StreamParts;
  readonly #names: StreamNames;
  readonly #segments: ListedSegments;
  readonly #meeting: Meeting;
  readonly #lists: SegmentLists;
  readonly #playhead: Playhead;
  readonly #report = new LoadedReport();
  readonly #own = new OwnSegments();
  /** By the service's hashes, and by those of an earlier page. */
  readonly #passed = new PassedGroups();
  #passedEarlier = new PassedGroups();
  /** The groups that have had only segments too small for peers, as audio parts are. */
  readonly #isSmall = new Map<string, boolean>();
  /** The last segment that the service had no hashes for. */
  #declined = "";
  #requestedAt = Number.NEGATIVE_INFINITY;
  #batchTimer: ReturnType<typeof setTimeout> | undefined;
  #hasLeft = false;

  constructor(stream: ServedStream, parts: StreamParts) {
    const { playlist, service, isLive } = stream;
    const { options, environment, sources } = parts;
    this.#stream = stream;
    this.#parts = parts;
    this.#names = new StreamNames(playlist, service, options);
    this.#playhead = new Playhead(this.#names, environment.now);
    this.#segments = new ListedSegments({ playlist, isLive }, parts, {
      onDelivered: (folder, from, bytes) =>
        this.#report.count(folder, from === "origin" ? "originBytes" : "peerBytes", bytes),
      onStale: (url) => this.#leave(url),
    });
    this.#lists = new SegmentLists({
      ...parts,
      ...stream,
      onList: async ({ segments }) => {
        await this.#segments.list(segments);
        await this.#compare();
      },
    });
    this.#meeting = new Meeting(this.#names.title, {
      ...parts,
      open: this.#segments.open,
      hasher: sources.hasher,
      now: environment.now,
      onNews: (isForgotten) => this.#introduce(isForgotten),
    });
  }

  async fetch(wait: HashesWait): Promise<Response | undefined> {
    const { url, range: header, playback } = wait.request;
    const range = rangeOf(header);
    if (this.#hasLeft || (header !== null && !range) || !this.#names.mayBeListed(url)) return undefined;
    const segment = this.#play(url, range, playback);
    this.#segments.open.then((open) => notePlayed(this.#parts, open), Boolean);
    const earlier = await this.#fromEarlier(segment, wait);
    const file = earlier ?? (await this.#fromService(segment, wait));
    if (!file || this.#hasLeft) return undefined;
    // The ledger counts what the service's hashes have saved.
    const folder = earlier ? undefined : this.#names.placeOf(segment).folder;
    this.#offer(segment, true);
    const request = { ...wait.request, url: segmentUrl(url, range), range: null };
    const response = await this.#segments.respond({ file, folder }, request);
    return response && range ? asRange(response, url, range) : response;
  }

  async keep(loaded: LoadedSegment): Promise<Unlisted | undefined> {
    const { url, bytes, offset, playback, isCounted } = loaded;
    if (this.#hasLeft) return "not-listed";
    if (!this.#names.mayBeListed(url)) return mustMatch();
    const range = offset === undefined ? undefined : { start: offset, end: offset + bytes.byteLength };
    const segment = this.#playhead.segmentOf(url, range, playback);
    // It was requested before Rivulet ran.
    if (!this.#playhead.hasPlayed(segment)) this.#play(url, range, playback);
    const why = this.#whyNotListed(segment);
    const { hasCompany } = this.#meeting;
    const token = hasCompany ? undefined : this.#names.suggestRules(url);
    if (token) void this.#lists.request("", () => this.#query({ token }));
    this.#report.count(this.#names.placeOf(segment).folder, "originBytes", bytes.byteLength);
    const isSmall = bytes.byteLength <= SMALL_RESOURCE_BYTES;
    if (!isSmall || !this.#isSmall.has(segment.group)) this.#isSmall.set(segment.group, isSmall);
    if (isSmall) return why === "too-early" ? "too-small" : why;
    let hashing: Promise<FileHashes> | undefined;
    const own = { segment, hashes: () => (hashing ??= hashFile(bytes, this.#parts.sources.hasher)) };
    this.#own.add(own);
    // Nobody will want the old segments of a live stream. Counted ones are handed over because a peer has come.
    if (!this.#stream.isLive || hasCompany || isCounted) await this.#seed(own, loaded);
    return why;
  }

  renew(): void {}

  close(): void {
    this.#hasLeft = true;
    clearTimeout(this.#batchTimer);
    this.#meeting.close();
    this.#segments.close();
  }

  #play(url: string, range: ByteRange | undefined, playback: Playback | undefined): PlayedSegment {
    const { segment, isRestart } = this.#playhead.play(url, range, playback);
    if (isRestart) {
      this.#segments.forget();
      this.#passedEarlier = new PassedGroups();
    }
    if (segment.isNamed) this.#meeting.played(segment.track);
    return segment;
  }

  #whyNotListed(segment: PlayedSegment): Unlisted {
    const error = this.#lists.error(segment.track);
    if (error) return refused(error);
    if (!this.#meeting.hasCompany) return "alone";
    return this.#declined === keyOfSegment(segment) ? "not-on-peers" : "too-early";
  }

  async #seed(own: OwnSegment, { bytes, headers, isCounted }: LoadedSegment): Promise<void> {
    const { segment } = own;
    await this.#compare();
    if (!maySeed(this.#parts) || this.#hasLeft) return;
    const file = await own.hashes();
    await this.#segments.seed(keyOfSegment(segment), file, bytes);
    if (isReusable(new Headers(headers))) await this.#stream.recent?.add(keyOfSegment(segment), file);
    this.#offer(segment, false);
    if (!this.#meeting.hasCompany || !this.#report.hasNews) return;
    if (isCounted) this.#batchTimer ??= setTimeout(() => this.#sendOffers(), BATCH_MS);
    else void this.#request(segment, false);
  }

  #offer(segment: PlayedSegment, isNamed: boolean): void {
    if (maySeed(this.#parts)) this.#report.offers(this.#names.placeOf(segment), isNamed);
  }

  /** What an earlier page got, if the origin still has the same for another segment of the group. */
  async #fromEarlier(segment: PlayedSegment, wait: HashesWait): Promise<FileHashes | undefined> {
    const { recent } = this.#stream;
    const file = await recent?.find(keyOfSegment(segment));
    if (!file || this.#passedEarlier.has(segment)) return file;
    const own = await this.#ownOf(segment, wait);
    const earlier = own && (await recent?.find(keyOfSegment(own.segment)));
    if (!own || !earlier || !equalBytes(earlier.root, (await own.hashes()).root)) return undefined;
    this.#passedEarlier.add(segment);
    return file;
  }

  async #fromService(segment: PlayedSegment, wait: HashesWait): Promise<FileHashes | undefined> {
    const meeting = this.#meeting;
    await meeting.wait(wait);
    if (meeting.hasCompany && !this.#isSmall.get(segment.group)) await this.#list(segment, wait);
    const file = this.#listed(segment);
    if (file) void this.#stream.recent?.add(keyOfSegment(segment), file);
    return file;
  }

  /** Gets the hashes of a segment if it can wait for them, and those of the next ones. */
  async #list(segment: PlayedSegment, wait: HashesWait): Promise<void> {
    if (!this.#passed.has(segment) && !(await this.#ownOf(segment, wait)) && !this.#passed.has(segment))
      return;
    if (!this.#listed(segment)) await wait.forList(this.#lists.loading(segment.track));
    const file = this.#listed(segment);
    if (file || wait.listMs <= 0) {
      const ahead = file ? this.#segments.ahead(file, MIN_AHEAD) : 0;
      if (ahead < Math.min(MIN_AHEAD, segment.next.length)) void this.#request(segment, false);
      return;
    }
    const wasConnected = this.#meeting.isConnected;
    await wait.forList(this.#request(segment, true));
    // The service downloads only for a viewer who has a peer.
    if (!wasConnected && !this.#listed(segment)) {
      await wait.for(this.#meeting.connected, CONNECT_MS);
      if (this.#meeting.isConnected && wait.listMs > 0) await wait.forList(this.#request(segment, true));
    }
    if (wait.listMs > 0) this.#declined = keyOfSegment(segment);
  }

  async #ownOf(segment: PlayedSegment, wait: HashesWait): Promise<OwnSegment | undefined> {
    if (!this.#own.of(segment)) await wait.for(this.#own.added, HAND_OVER_MS);
    return this.#own.of(segment);
  }

  #listed(segment: PlayedSegment): FileHashes | undefined {
    return this.#passed.has(segment) ? this.#segments.find(this.#names.listedAs(segment)) : undefined;
  }

  #request(segment: PlayedSegment, waiting: boolean): Promise<void> | undefined {
    return this.#lists.request(segment.track, async () => {
      const own = this.#own.of(segment);
      const optional = this.#passed.has(segment);
      if (waiting) this.#offer(segment, true);
      const check = own && {
        ...asNamed(own.segment),
        root: toBase64Url((await own.hashes()).root),
        optional,
      };
      const wanted = waiting ? [asNamed(segment), ...segment.next] : optional || check ? segment.next : [];
      return this.#query({ waiting, check, wanted });
    });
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
    if (this.#report.hasNews) void this.#lists.request("", () => this.#query({}));
  }

  async #compare(): Promise<void> {
    for (const own of this.#own.all) {
      const listed = this.#segments.find(this.#names.listedAs(own.segment));
      if (!listed) continue;
      if (!equalBytes(listed.root, (await own.hashes()).root)) return this.#leave(own.segment.url);
      this.#passed.add(own.segment);
      this.#own.compared(own);
    }
  }

  /** The origin gives this viewer other bytes than the service. */
  #leave(url: string): void {
    if (!this.#hasLeft) this.#parts.problem(otherBytes(url));
    this.close();
  }
}
