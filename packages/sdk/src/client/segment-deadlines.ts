import { second } from "../base/time.ts";
import type { Deadline } from "../engine/io.ts";
import type { SwarmBandwidth } from "./bandwidth/swarm-bandwidth.ts";
import { later, MAX_WAIT_MS, segmentBudgetMs, segmentDeadline, type WaitOptions } from "./deadlines.ts";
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
/** A live audience joins in a rush. So a viewer's first segments wait for its connections, with this margin for the origin. */
const JOINING_SEGMENTS = 3;
const JOINING_MARGIN = 1.25;
const JOINING_RESERVE_MS = second / 2;

type Segment = Playback & { readonly lengthBytes: number };

/**
 * The deadlines of one page's segments. One that waited and then missed its budget shows that the estimates do not hold,
 * as on a busy CPU. Without a correction each following segment would stall playback in the same way.
 */
export class SegmentDeadlines {
  readonly #options: WaitOptions;
  readonly #swarm: SwarmBandwidth;
  #lateMs = 0;
  #count = 0;

  constructor(options: WaitOptions, swarm: SwarmBandwidth) {
    this.#options = options;
    this.#swarm = swarm;
  }

  /** `took` is called when the segment is complete, or when the player abandons it after so many bytes. */
  next(
    origin: Line | undefined,
    segment: Segment,
    now: number,
  ): { readonly deadline: Deadline; took(ms: number, bytes?: number): void } {
    const swarm = this.#swarm;
    const { lengthBytes } = segment;
    const earlier = { ...segment, ...later(segment, LATENESS_WEIGHT * this.#lateMs) };
    const deadline = segmentDeadline(this.#options, origin, earlier);
    this.#lateMs *= LATENESS_DECAY;
    const originRate = origin?.bytesPerSecond ?? Number.POSITIVE_INFINITY;
    const budgetMs = segmentBudgetMs(segment);
    const isVideo = segment.bytes === undefined && !SMALL_TRACK.test(segment.group ?? "");
    const reliesOnPeers = isVideo && swarm.expected(now) > originRate;
    const took = (ms: number, bytes = lengthBytes) => {
      if (segmentBudgetMs(earlier) > 0) this.#lateMs = Math.max(this.#lateMs, ms - budgetMs);
      // Players abandon a slow segment before its budget ends.
      const isLate = ms > Math.max(MIN_LATE_MS, bytes < lengthBytes ? budgetMs / 2 : budgetMs);
      swarm.loaded((bytes * second) / ms, reliesOnPeers && isLate, now + ms);
    };
    const waits = isVideo && budgetMs > 0 && this.#waits(segment, originRate, now);
    return { deadline: { ...deadline, ...waits }, took };
  }

  #waits(segment: Segment, originRate: number, now: number): Pick<Deadline, "peersFirstMs" | "crowdMs"> {
    const { lengthBytes, dueInMs, live, partMs } = segment;
    const swarm = this.#swarm;
    const originMs = (lengthBytes * second) / originRate;
    const budgetMs = segmentBudgetMs(segment);
    const isJoining = this.#count++ < JOINING_SEGMENTS && live && partMs === undefined;
    const isOriginFull =
      originMs > SLOW_ORIGIN_MS && swarm.isSharing(now) && swarm.measured > PEERS_SHARE * originRate;
    if (isOriginFull) return { peersFirstMs: Math.min(MAX_WAIT_MS, Math.max(budgetMs, originMs)) };
    // Peers that are known to be too slow would upload what the origin then sends as well.
    if (!isJoining || (swarm.measured > 0 && (lengthBytes * second) / swarm.measured > budgetMs)) return {};
    const peersFirstMs = Math.min(budgetMs, dueInMs - JOINING_MARGIN * originMs - JOINING_RESERVE_MS);
    return { ...(peersFirstMs > 0 && { peersFirstMs }), crowdMs: budgetMs };
  }
}
