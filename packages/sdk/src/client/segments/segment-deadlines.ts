import { second } from "../../base/time.ts";
import type { Deadline } from "../../engine/io.ts";
import type { BandwidthEstimator } from "../bandwidth/bandwidth-estimator.ts";
import {
  later,
  MAX_WAIT_MS,
  segmentBudgetMs,
  segmentDeadline,
  segmentLateMs,
  type WaitOptions,
} from "../deadlines.ts";
import { BufferRamp } from "./buffer-floor.ts";
import type { Line, Playback } from "./playback.ts";

/** After a segment was late, the next is due earlier by this multiple of the delay. The correction then decays. */
const LATENESS_WEIGHT = 2;
const LATENESS_DECAY = 0.8;
/** After a seek there is no budget, and no segment is that quick. */
const MIN_LATE_MS = 1 * second;
/** By `Playback.group`. Their load times say nothing about the video's. */
const SMALL_TRACK = /^(audio|init|subtitle|text)/;
/** An origin that needs longer for a segment is the bottleneck, unless peers are below this share of its rate. */
const SLOW_ORIGIN_MS = 1 * second;
const PEERS_SHARE = 1 / 2;
/** A source keeps up with playback if it sends a segment in this share of its duration. */
const KEEPS_UP_SHARE = 0.9;
/** A live audience joins in a rush. So a viewer's first segments wait for its connections. */
const JOINING_SEGMENTS = 3;
/** With less buffer, a moment of bad Wi-Fi would stall playback after that wait. */
const MIN_JOINING_BUFFER_MS = 2 * second;
/** A wait beyond the deadline leaves the origin this multiple of its time, before the segment is late. */
const ORIGIN_MARGIN = 1.25;

type Segment = Playback & { readonly lengthBytes: number };
type Bandwidth = Pick<BandwidthEstimator, "swarm" | "originAlone">;

/**
 * The deadlines of one page's segments. One that waited and then missed its budget shows that the estimates do not hold,
 * as on a busy CPU. Without a correction each following segment would stall playback in the same way.
 */
export class SegmentDeadlines {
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
    segment: Segment,
    now: number,
  ): { readonly deadline: Deadline; took(ms: number, bytes?: number): void } {
    const { swarm, originAlone } = this.#bandwidth;
    const { lengthBytes } = segment;
    const originRate = origin?.bytesPerSecond ?? Number.POSITIVE_INFINITY;
    const isVideo = segment.bytes === undefined && !SMALL_TRACK.test(segment.group ?? "");
    const ramp = isVideo ? this.#videoRamp : this.#audioRamp;
    const aloneMs = (lengthBytes * second) / (originAlone || originRate);
    const earlier = { ...segment, ...later(segment, LATENESS_WEIGHT * this.#lateMs) };
    const deadline = segmentDeadline(this.#options, origin, {
      ...earlier,
      budgetMs: Math.min(segmentBudgetMs(earlier), ramp.budgetMs(segment, aloneMs, now)),
    });
    this.#lateMs *= LATENESS_DECAY;
    const budgetMs = segmentBudgetMs(segment);
    const reliesOnPeers = isVideo && swarm.expected(now) > originRate;
    const took = (ms: number, bytes = lengthBytes) => {
      ramp.arrived(segment, ms);
      if (segmentBudgetMs(earlier) > 0) this.#lateMs = Math.max(this.#lateMs, ms - budgetMs);
      // Players abandon a slow segment before its budget ends.
      const isLate = ms > Math.max(MIN_LATE_MS, bytes < lengthBytes ? budgetMs / 2 : budgetMs);
      swarm.loaded((bytes * second) / ms, reliesOnPeers && isLate, now + ms);
    };
    const originMs = (lengthBytes * second) / originRate;
    const waits = isVideo && budgetMs > 0 && this.#waits(segment, { originMs, aloneMs }, now);
    const ifLive = segment.live && {
      partMs: segment.partMs,
      inRush: { ...segmentDeadline(this.#options, origin, earlier), ...waits },
    };
    return { deadline: { ...deadline, ...waits, ...ifLive }, took };
  }

  /** `originMs`: how long a fallback takes. `aloneMs`: how long the segment would take without Rivulet. */
  #waits(
    segment: Segment,
    { originMs, aloneMs }: Record<"originMs" | "aloneMs", number>,
    now: number,
  ): Pick<Deadline, "peersFirstMs" | "crowdMs"> {
    const { lengthBytes, dueInMs, durationMs = 0, live, partMs } = segment;
    const { swarm } = this.#bandwidth;
    const peersMs = (lengthBytes * second) / swarm.measured;
    const budgetMs = segmentBudgetMs(segment);
    const keepsUp = (ms: number) => ms < KEEPS_UP_SHARE * durationMs;
    const isJoining = this.#count++ < JOINING_SEGMENTS && live && partMs === undefined;
    const isOriginSlow = originMs > Math.max(SLOW_ORIGIN_MS, PEERS_SHARE * peersMs) && swarm.isSharing(now);
    const sparingMs = Math.min(MAX_WAIT_MS, Math.max(budgetMs, originMs));
    if (isOriginSlow && !keepsUp(aloneMs)) return { peersFirstMs: sparingMs };
    // Peers that are known to be too slow would upload what the origin then sends as well.
    const isRush =
      isJoining && dueInMs > MIN_JOINING_BUFFER_MS && (swarm.measured === 0 || peersMs <= budgetMs);
    const mayBeFull = live && isOriginSlow;
    if (!isRush && !mayBeFull) return {};
    // It may be this viewer's own link that is slow. Only in a crowd, and beside faster peers, is the origin taken for full.
    const peersFirstMs = Math.min(budgetMs, segmentLateMs(segment) - ORIGIN_MARGIN * originMs);
    const waits = peersFirstMs > 0 && (isRush || keepsUp(peersMs));
    return {
      ...(waits && { peersFirstMs }),
      crowdMs: mayBeFull && originMs > peersMs ? sparingMs : Math.max(0, peersFirstMs),
    };
  }
}
