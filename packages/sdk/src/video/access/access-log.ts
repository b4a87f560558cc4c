import { lastOf } from "../../base/compat.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { second } from "../../base/time.ts";
import { withoutQuery } from "../../content/url-query.ts";
import type { Advice } from "../../protocol/advice/causes.ts";
import { accessRefused } from "../../protocol/advice/server-advice.ts";
import { isGenuine, type SegmentHead } from "./access-check.ts";
import type { RequestedSegment, Segment } from "./requested-segment.ts";

/** No check follows a refusal sooner, so that ten segments of 4 s cost at most one. */
const RETRY_MS = 40 * second;
const MAX_ENTRIES = 64;

/** A request of this viewer that the origin has responded to with success. */
export interface Accepted {
  readonly segment: Segment;
  readonly at: number;
  readonly head: SegmentHead;
  /** Otherwise it is the page's own download. */
  readonly isCheck?: boolean;
}

interface Entry extends Accepted {
  /** Kept, because a live stream may use a name again. */
  listedBytes?: number | undefined;
}

interface Refused {
  readonly segment: Segment;
  readonly at: number;
  readonly advice: Advice;
}

/** Which of a title's segments the origin has lately sent this viewer, and which it has not. */
export class AccessLog {
  readonly #now: () => number;
  readonly #sizeOf: (segment: Segment) => number | undefined;
  /** Both are by `Segment.key`, the oldest first. */
  readonly #accepted = new Map<string, Entry>();
  readonly #refused = new Map<string, Refused>();
  /** Set while the page seems to sign each request itself: the URLs that were expected for the next segments. */
  #expected: Set<string | undefined> | undefined;

  /** `sizeOf`: by a segment's hashes, if the page has those. */
  constructor(now: () => number, sizeOf: (segment: Segment) => number | undefined) {
    this.#now = now;
    this.#sizeOf = sizeOf;
  }

  /**
   * Without its later segments if their URLs are unknown. They are once the origin has refused a segment under the expected URL,
   * and sent it under the player's. If the player then requests an expected URL, its signature was only renewed.
   */
  withKnownUrls(requested: RequestedSegment): RequestedSegment {
    const { segment, ahead } = requested;
    if (this.#expected?.has(segment.url)) this.#expected = undefined;
    if (!this.#expected) return requested;
    dropOldest(this.#expected.add(ahead[1]?.url), MAX_ENTRIES);
    return { ...requested, ahead: [segment] };
  }

  accepted(accepted: Accepted, requested: RequestedSegment): void {
    const { segment } = accepted;
    const { key, url } = segment;
    if ((this.#refused.get(key)?.segment.url ?? url) !== url) {
      this.#expected ??= new Set();
      this.#refused.clear();
    }
    this.#supersede(segment, requested);
    dropOldest(this.#accepted.set(key, accepted), MAX_ENTRIES);
  }

  refused(segment: Segment, requested: RequestedSegment, advice: Advice): void {
    this.#supersede(segment, requested);
    this.#refused.delete(segment.key);
    dropOldest(this.#refused.set(segment.key, { segment, advice, at: this.#now() }), MAX_ENTRIES);
  }

  /** `result`: what the origin responded to a check with. */
  failed(segment: Segment, requested: RequestedSegment, result: string): void {
    this.refused(segment, requested, accessRefused(withoutQuery(segment.name), result));
  }

  /** Whether the origin has accepted a request since this time: on demand for one of `ahead`, live for any of the track. */
  vouchesFor(requested: RequestedSegment, since: number): boolean {
    const { isLive, ahead, hasInTrack } = requested;
    const found = isLive
      ? [...this.#accepted.values()].filter(({ segment }) => hasInTrack(segment))
      : ahead.flatMap(({ key }) => this.#accepted.get(key) ?? []);
    return found.some((one) => one.at > since && this.#verify(one, requested));
  }

  /** The latest in a segment's track, until the next check may be sent. */
  refusal({ hasInTrack }: RequestedSegment): Advice | undefined {
    const since = this.#now() - RETRY_MS;
    return lastOf([...this.#refused.values()].filter(({ segment, at }) => at > since && hasInTrack(segment)))
      ?.advice;
  }

  /** Compares a response with its segment's hashes, which may come only after the check. A check that differs has failed. */
  #verify(entry: Entry, requested: RequestedSegment): boolean {
    entry.listedBytes ??= this.#sizeOf(entry.segment);
    if (isGenuine(entry.head, entry.listedBytes)) return true;
    // The sources of hashes report a download that differs.
    if (entry.isCheck) this.failed(entry.segment, requested, "another file");
    return false;
  }

  /** Only the latest response counts: for a segment, and for a whole live track. */
  #supersede({ key }: Segment, { isLive, hasInTrack }: RequestedSegment): void {
    for (const [other, { segment }] of this.#accepted)
      if (other === key || (isLive && hasInTrack(segment))) this.#accepted.delete(other);
  }
}
