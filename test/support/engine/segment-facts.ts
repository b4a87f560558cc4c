import type { Audience } from "#sdk/engine/transfer/segment-deadline.ts";
import type { SegmentFacts } from "#sdk/engine/transfer/segment-facts.ts";

export const SMALL_AUDIENCE: Audience = {
  size: "small",
  watchedMs: 0,
  uploadBytesPerSecond: 0,
};

/** A video segment of a viewer who has no buffer floor, and has measured nothing. */
export function segmentFacts(facts: Partial<SegmentFacts>): SegmentFacts {
  return {
    dueInMs: 0,
    lengthBytes: 1000,
    isVideo: true,
    count: 100,
    earlyMs: 0,
    floorBudgetMs: Number.POSITIVE_INFINITY,
    origin: undefined,
    aloneMs: 0,
    peersMs: Number.POSITIVE_INFINITY,
    isOriginFull: false,
    isSharing: false,
    discoveryTimeoutMs: 2500,
    assumedBytesPerSecond: undefined,
    ...facts,
  };
}
