import { second } from "../../base/time.ts";
import { segmentBudgetMs } from "../../engine/transfer/segment-deadline.ts";
import type { SegmentFacts } from "../../engine/transfer/segment-facts.ts";
import type { BandwidthEstimator } from "../bandwidth/bandwidth-estimator.ts";
import type { MeasuredSegment } from "../bandwidth/headroom.ts";
import { discoveryTimeoutMs, later, type WaitOptions } from "../deadlines.ts";
import { isVideoSegment, type Line } from "../playback.ts";
import { BufferRamp } from "./buffer-floor.ts";

/** After a segment was late, the next is due earlier by this multiple of the delay. The correction then decays. */
const LATENESS_WEIGHT = 2;
const LATENESS_DECAY = 0.8;
/** After a seek there is no budget, and no segment is that quick. */
const MIN_LATE_MS = 1 * second;

type Bandwidth = Pick<BandwidthEstimator, "swarm" | "originAlone" | "ofPeers" | "headroom" | "segmentEnded">;

/**
 * What a page's earlier segments say about its next one. One that waited and then missed its budget shows that the estimates do not
 * hold, as on a busy CPU. Without a correction each following segment would stall playback in the same way.
 */
export class SegmentHistory {
  readonly #options: WaitOptions;
  readonly #bandwidth: Bandwidth;
  readonly #videoRamp = new BufferRamp();
  readonly #audioRamp = new BufferRamp();
  #lateMs = 0;
  #count = 0;

  constructor(options: WaitOptions, bandwidth: Bandwidth) {
    this.#options = options;
    this.#bandwidth = bandwidth;
  }

  /** `took` is called when the segment is complete, or when the player abandons it after so many bytes. */
  next(
    origin: Line | undefined,
    segment: MeasuredSegment,
    now: number,
  ): { readonly facts: SegmentFacts; took(ms: number, bytes?: number): void } {
    const { swarm, originAlone, ofPeers, headroom } = this.#bandwidth;
    const { lengthBytes, dueInMs, timeoutMs, bytes, partMs, durationMs, targetMs, live } = segment;
    const originRate = origin?.bytesPerSecond ?? Number.POSITIVE_INFINITY;
    const isVideo = isVideoSegment(segment);
    const ramp = isVideo ? this.#videoRamp : this.#audioRamp;
    const aloneMs = (lengthBytes * second) / (originAlone || originRate);
    const facts: SegmentFacts = {
      ...{ lengthBytes, dueInMs, timeoutMs, bytes, partMs, durationMs, targetMs, live },
      isVideo,
      count: this.#count,
      earlyMs: LATENESS_WEIGHT * this.#lateMs,
      floorBudgetMs: ramp.budgetMs(segment, aloneMs, now),
      origin,
      aloneMs,
      peersMs: (lengthBytes * second) / swarm.measured,
      isSharing: swarm.isSharing(now),
      isOriginFull: headroom.isOriginFull === true,
      discoveryTimeoutMs: discoveryTimeoutMs(this.#options),
      assumedBytesPerSecond: this.#options.minBytesPerSecond,
    };
    const budgetMs = segmentBudgetMs(segment);
    if (isVideo && budgetMs > 0) this.#count++;
    this.#lateMs *= LATENESS_DECAY;
    const mayWait = segmentBudgetMs(later(segment, facts.earlyMs)) > 0;
    const reliesOnPeers = isVideo && ofPeers > originRate;
    const took = (ms: number, loadedBytes = lengthBytes) => {
      ramp.arrived(segment, ms);
      if (mayWait) this.#lateMs = Math.max(this.#lateMs, ms - budgetMs);
      // Players abandon a slow segment before its budget ends.
      const isLate = ms > Math.max(MIN_LATE_MS, loadedBytes < lengthBytes ? budgetMs / 2 : budgetMs);
      swarm.loaded((loadedBytes * second) / ms, reliesOnPeers && isLate, now + ms);
      this.#bandwidth.segmentEnded(segment, isLate);
    };
    return { facts, took };
  }
}
