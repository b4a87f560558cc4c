import { dropOldest } from "../../base/drop-oldest.ts";
import type { PeerId } from "../../base/ids.ts";

interface Expectation {
  /** The last sign that the segment is spreading. */
  at: number;
  /** We began to fetch it from the origin before we heard of it, so what others say may be our own word. */
  readonly isOurs: boolean;
  /** The neighbours that gave such a sign. */
  readonly from: Set<PeerId>;
  /** All others were told. */
  isPassedOn: boolean;
}

/** Those of all tracks that twelve neighbours load within a few seconds. */
const MAX_SEGMENTS = 256;
/** A segment is remembered beyond its timeout, so that late word of it is not passed on again. */
const FORGET_TIMEOUTS = 3;

/**
 * The video segments that are on their way through the swarm, by their first piece. The first viewer to need a segment
 * fetches it from the origin. Word of that travels much faster than the segment, and keeps the others from fetching it.
 */
export class ExpectedSegments {
  readonly #timeoutMs: number;
  readonly #segments = new Map<number, Expectation>();
  readonly #awaited = new Map<number, number>();
  /** There may be a segment to tell the neighbours of. */
  hasNews = false;

  /** A segment is expected until `timeoutMs` after its last sign. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** A neighbour expects the segment, or got a piece of it. */
  heard(segment: number, from: PeerId, now: number): void {
    const known = this.#segments.get(segment) ?? this.#add(segment, false);
    known.at = now;
    known.from.add(from);
  }

  wasPromisedBy(segment: number, peer: PeerId): boolean {
    return this.#segments.get(segment)?.from.has(peer) ?? false;
  }

  /** We request the segment from the origin. */
  fetching(segment: number, now: number): void {
    if (!this.#segments.has(segment)) this.#add(segment, true).at = now;
  }

  /** Until this time the segment counts as expected without word of it. */
  awaitWord(segment: number, until: number): void {
    dropOldest(this.#awaited.set(segment, until), MAX_SEGMENTS);
  }

  /** Until when peers are expected to bring the segment; in the past if they are not. */
  until(segment: number): number {
    const known = this.#segments.get(segment);
    if (!known) return this.#awaited.get(segment) ?? 0;
    return known.isOurs ? 0 : known.at + this.#timeoutMs;
  }

  /** Takes the expected segments that we want ourselves, each with the neighbours that know already. */
  *news(isWanted: (segment: number) => boolean, now: number): Iterable<[number, ReadonlySet<PeerId>]> {
    this.hasNews = false;
    for (const [segment, known] of this.#segments) {
      const { at, from, isPassedOn } = known;
      if (now >= at + FORGET_TIMEOUTS * this.#timeoutMs) this.#segments.delete(segment);
      if (isPassedOn || now >= at + this.#timeoutMs || !isWanted(segment)) continue;
      known.isPassedOn = true;
      yield [segment, from];
    }
  }

  #add(segment: number, isOurs: boolean): Expectation {
    const expectation = { at: 0, isOurs, from: new Set<PeerId>(), isPassedOn: false };
    dropOldest(this.#segments.set(segment, expectation), MAX_SEGMENTS);
    this.hasNews = true;
    return expectation;
  }
}
