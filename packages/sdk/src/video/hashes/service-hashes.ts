import { dropOldest } from "../../base/drop-oldest.ts";
import { minute, second } from "../../base/time.ts";
import { segmentUrl } from "../../client/media/byte-ranges.ts";
import {
  asNamed,
  keyOfSegment,
  type PlayedSegment,
  type SegmentAddress,
} from "../../client/media/played-segment.ts";
import type { Playback } from "../../client/playback.ts";
import { maySeed } from "../../client/policy/sharing.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import type { FileHashes } from "../../content/manifest.ts";
import type { SegmentQuery } from "../../content/segment-query.ts";
import type { ManifestServiceInfo } from "../../protocol/signaling/index.ts";
import type { LastingIndex } from "../../segments/stored/title-index.ts";
import { StreamNames } from "../../segments/stream-names.ts";
import { otherBytes, refused } from "../../segments/unlisted.ts";
import { HashCheck } from "./hash-check.ts";
import { ListedSegments } from "./listed-segments.ts";
import { LoadedReport } from "./loaded-report.ts";
import { Meeting } from "./meeting.ts";
import { asChecked } from "./own-segments.ts";
import { segmentName } from "./peer-search.ts";
import { Playhead } from "./playhead.ts";
import { SegmentLists } from "./segment-lists.ts";
import { StoredTitle } from "./stored-title.ts";
import type { StreamParts, Unlisted } from "./stream-parts.ts";
import type { HashesWait } from "./wait.ts";

/** How long a segment waits for the one before it to reach `keep`. */
export const KEEP_MS = second / 4;
/** Segments from before the engine ran come in a burst, and are reported to the service together. */
const BATCH_MS = second / 2;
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

/** Decides which hashes to request from the service, and when. */
export interface HashSource {
  /**
   * Gets the hashes of a segment if it can wait for them, and those of the next ones.
   * @param mayBeStored the service's hashes would confirm a stored segment.
   */
  list(segment: PlayedSegment, wait: HashesWait, mayBeStored: boolean): Promise<void>;
  /** The player has just got a segment from the origin, and its hashes are computed. */
  hashed?(segment: PlayedSegment, playback: Playback | undefined): void;
  /** The page seeds that segment now, and has not told the service. */
  seeded(segment: PlayedSegment): void;
}

/**
 * What a page has from the manifest service for one title, and what it tells the service. Hashes count only once they have
 * described a segment that the page got from the origin itself.
 */
export class ServiceHashes {
  readonly names: StreamNames;
  readonly segments: ListedSegments;
  readonly meeting: Meeting;
  readonly lists: SegmentLists;
  readonly playhead: Playhead;
  readonly report = new LoadedReport();
  readonly check: HashCheck;
  readonly stored: StoredTitle;
  readonly #stream: ServedStream;
  readonly #parts: StreamParts;
  /** By group, the last segment that no peer had, or that the service had no hashes for. */
  readonly #declined = new Map<string, string>();
  #requestedAt = Number.NEGATIVE_INFINITY;
  #batchTimer: ReturnType<typeof setTimeout> | undefined;
  #hasDiffered = false;
  isClosed = false;

  constructor(stream: ServedStream, parts: StreamParts) {
    const { playlist, service, isLive } = stream;
    const { options, environment, sources } = parts;
    this.#stream = stream;
    this.#parts = parts;
    this.check = new HashCheck(environment.now);
    this.names = new StreamNames(playlist, service, options);
    this.playhead = new Playhead(this.names, environment.now);
    this.segments = new ListedSegments({ playlist, isLive, canonical: this.names.canonical }, parts, {
      onDelivered: (folder, from, bytes) =>
        this.report.count(folder, from === "origin" ? "originBytes" : "peerBytes", bytes),
      onStale: (url) => this.#differs(url),
    });
    this.stored = new StoredTitle({ ...parts, ...stream, names: this.names, segments: this.segments });
    this.lists = new SegmentLists({
      ...parts,
      ...stream,
      onList: async (segments, after) => {
        await this.segments.list(segments, after);
        await this.compare();
      },
      onShift: () => this.segments.forget(),
    });
    this.meeting = new Meeting(this.names.title, {
      ...parts,
      open: this.segments.open,
      hasher: sources.hasher,
      now: environment.now,
      onNews: (isForgotten) => this.#introduce(isForgotten),
    });
  }

  close(): void {
    this.isClosed = true;
    this.stored.close();
    clearTimeout(this.#batchTimer);
    this.meeting.close();
    this.lists.close();
    this.segments.close();
  }

  /** What peers call a segment. */
  nameOf({ url, range }: SegmentAddress): number {
    return segmentName(segmentUrl(this.names.canonical(url), range));
  }

  withOpen(use: (open: OpenManifest) => void): void {
    this.segments.open.then(use, () => undefined);
  }

  listed(segment: PlayedSegment): FileHashes | undefined {
    return this.check.passed.has(segment) ? this.find(segment) : undefined;
  }

  find(segment: PlayedSegment): FileHashes | undefined {
    // Hashes without a sequence number may be those of an earlier round.
    if (this.playhead.isReused(segment) && !this.lists.hasSequences(segment.pattern)) return undefined;
    return this.segments.find(this.names.listedAs(segment, this.#stream.isLive), segment.sequence);
  }

  /** The service's hashes need one of this viewer's own segments to be compared with. */
  async mayList(segment: PlayedSegment, wait: HashesWait): Promise<boolean> {
    const mayList = () => this.check.passed.has(segment) || this.check.own.of(segment) !== undefined;
    if (!mayList()) await wait.for(this.check.own.added, KEEP_MS);
    return mayList();
  }

  /** `after`: the listed segment before those that are wanted. */
  request(
    segment: PlayedSegment,
    waiting: boolean,
    { isAtEdge = true, after }: { isAtEdge?: boolean; after?: FileHashes | undefined } = {},
  ): Promise<void> | undefined {
    const queryOf = async () => {
      const own = this.check.own.of(segment);
      const optional = this.check.passed.has(segment);
      if (waiting) this.offer(segment, true);
      // Elsewhere, peers' hits show if the bytes begin to differ, and a check can cost the CDN a request.
      const check = own && (isAtEdge || !optional) ? { ...(await asChecked(own)), optional } : undefined;
      const wanted = waiting ? [asNamed(segment), ...segment.next] : optional || check ? segment.next : [];
      const { pattern, group, isNamed } = segment;
      const follow = this.#stream.isLive && isNamed ? { track: pattern, group } : undefined;
      return this.query({ waiting, follow, check, wanted });
    };
    return this.lists.request(segment.pattern, queryOf, after);
  }

  async query(fields: Partial<SegmentQuery>): Promise<SegmentQuery> {
    const { peer: viewer, environment } = this.#parts;
    this.#requestedAt = environment.now();
    const connected = this.meeting.isConnected;
    return {
      viewer,
      title: this.names.ownTitle,
      live: this.#stream.isLive,
      connected,
      wanted: [],
      first: this.report.takeFirst(),
      loaded: this.report.take(),
      ...fields,
    };
  }

  decline(segment: PlayedSegment): void {
    dropOldest(this.#declined.set(segment.group, keyOfSegment(segment)), MAX_GROUPS);
  }

  whyNotListed(segment: PlayedSegment): Unlisted {
    const error = this.lists.error(segment.pattern);
    if (error) return refused(error);
    if (!this.meeting.hasPeers) return "alone";
    return this.#declined.get(segment.group) === keyOfSegment(segment) ? "not-on-peers" : "too-early";
  }

  offer(segment: PlayedSegment, isNamed: boolean): void {
    if (maySeed(this.#parts)) this.report.offers(this.names.placeOf(segment), isNamed);
  }

  sendOffers(): void {
    clearTimeout(this.#batchTimer);
    this.#batchTimer = undefined;
    // They tell the service which downloads pay. With a map, it needs only the first: peers may seem to lack what has another URL.
    const isDue = this.#stream.service.mapped
      ? this.#declined.size > 0 && this.report.hasFirst
      : this.report.hasNews;
    if (isDue) void this.lists.request("", () => this.query({}));
  }

  sendOffersSoon(): void {
    this.#batchTimer ??= setTimeout(() => this.sendOffers(), BATCH_MS);
  }

  async compare(): Promise<void> {
    const url = await this.check.compare((segment) => this.find(segment));
    if (url) this.#differs(url);
  }

  /** Tells the service what a new peer could get from this page. */
  #introduce(isForgotten: boolean): void {
    if (!isForgotten && this.#parts.environment.now() - this.#requestedAt < REPEAT_REPORT_MS) return;
    this.report.repeat();
    this.sendOffers();
  }

  /** The origin gives this viewer other bytes than the service. */
  #differs(url: string): void {
    if (!this.#hasDiffered && !this.isClosed) this.#parts.problem(otherBytes(url));
    this.#hasDiffered = true;
    this.check.failed();
    this.segments.forget();
    void this.stored.index.discard();
  }
}
