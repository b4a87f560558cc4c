import { lastOf } from "../../base/compat.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { second } from "../../base/time.ts";
import type { Advice } from "../../protocol/advice/causes.ts";
import { accessRefused } from "../../protocol/advice/server-advice.ts";
import { isSegment, type SegmentHead } from "./access-check.ts";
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

interface Refused {
  readonly segment: Segment;
  readonly at: number;
  readonly advice: Advice;
}

/** Which of a title's segments the origin has lately sent this viewer, and which it has not. */
export class AccessLog {
  /** The page signs each request itself, so it does not know the URLs of later segments. */
  signsEachRequest = false;
  readonly #now: () => number;
  readonly #sizeOf: (segment: Segment) => number | undefined;
  /** Both are by `Segment.key`, the oldest first. `listedBytes` is kept, because a live stream may use a name again. */
  readonly #accepted = new Map<string, Accepted & { listedBytes?: number | undefined }>();
  readonly #refused = new Map<string, Refused>();

  /** `sizeOf`: by a segment's hashes, if the page has those. */
  constructor(now: () => number, sizeOf: (segment: Segment) => number | undefined) {
    this.#now = now;
    this.#sizeOf = sizeOf;
  }

  accepted(accepted: Accepted, requested: RequestedSegment): void {
    const { segment } = accepted;
    const { key, url } = segment;
    if ((this.#refused.get(key)?.segment.url ?? url) !== url) {
      this.signsEachRequest = true;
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

  /** Whether the origin has accepted a request since this time: on demand for one of `ahead`, live for any of the track. */
  vouchesFor(requested: RequestedSegment, since: number): boolean {
    const { isLive, ahead, hasInTrack } = requested;
    const found = isLive
      ? [...this.#accepted.values()].filter(({ segment }) => hasInTrack(segment))
      : ahead.flatMap(({ key }) => this.#accepted.get(key) ?? []);
    return found.some((one) => {
      const { segment, at, head, isCheck } = one;
      if (at <= since) return false;
      // The hashes of a later segment may come only after its check.
      one.listedBytes ??= this.#sizeOf(segment);
      if (isSegment(head, one.listedBytes)) return true;
      // The sources of hashes report a download that differs.
      if (isCheck) this.refused(segment, requested, accessRefused(segment.name, "another file"));
      return false;
    });
  }

  /** The latest in a segment's track, until the next check may be sent. */
  refusal({ hasInTrack }: RequestedSegment): Advice | undefined {
    const since = this.#now() - RETRY_MS;
    return lastOf([...this.#refused.values()].filter(({ segment, at }) => at > since && hasInTrack(segment)))
      ?.advice;
  }

  /** Only the latest response counts: for a segment, and for a whole live track. */
  #supersede({ key }: Segment, { isLive, hasInTrack }: RequestedSegment): void {
    for (const [other, { segment }] of this.#accepted)
      if (other === key || (isLive && hasInTrack(segment))) this.#accepted.delete(other);
  }
}
