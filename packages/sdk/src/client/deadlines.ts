import { second } from "../base/time.ts";
import type { Deadline } from "../engine/io.ts";
import type { RivuletOptions } from "./options.ts";
import type { Line, Playback } from "./playback.ts";

/*
 * How long a request may wait for peers, whoever makes it: a script tag, a module or a player. First it may wait for
 * Rivulet to start, then its bytes get a deadline. The engine keeps that deadline, and falls back to the origin in time.
 */

type WaitOptions = Pick<RivuletOptions, "patienceMs" | "minBytesPerSecond">;

/** The longest wait for something that may never come, such as a peer or an engine, unless `patienceMs` says otherwise. */
const DISCOVERY_MS = 2.5 * second;

export function discoveryTimeoutMs({ patienceMs = DISCOVERY_MS }: WaitOptions): number {
  return patienceMs;
}

/** How long a file's first byte may wait for peers, if the owner fixes that. A fixed rate begins after such a wait. */
export function fixedWaitMs({ patienceMs, minBytesPerSecond }: WaitOptions): number | undefined {
  return patienceMs ?? (minBytesPerSecond === undefined ? undefined : DISCOVERY_MS);
}

// Files

/** Files aim this much below their limit, because the bandwidth is an estimate. */
const ESTIMATE_MARGIN = 1.02;
/** The engine asks the origin this long before a measured deadline. */
const MEASURED_LEAD_MS = 150;
/** What files may take longer than that, together, once in this time. */
const BUDGET_MS = 200;
const BUDGET_EVERY_MS = 10 * second;
/** Files that are requested this soon after Rivulet's start have to make up for it instead. */
const STARTING_MS = second / 2;
/** A file is read in order, so no part of it may fall far behind. */
const FILE_REORDER_MS = 2 * second;

/** Files are due when the origin alone would have delivered them, times `maxSlowdown`, plus a budget that they share. */
export class FileDeadlines {
  readonly #options: WaitOptions & { readonly maxSlowdown: number };
  readonly #startedAt: number;
  #budgetAt = Number.NEGATIVE_INFINITY;

  constructor(options: WaitOptions & { readonly maxSlowdown: number }, now: number) {
    this.#options = options;
    this.#startedAt = now;
  }

  /** For a file that is requested now. */
  next(now: number): Deadline {
    const { minBytesPerSecond, maxSlowdown } = this.#options;
    const patienceMs = fixedWaitMs(this.#options);
    const start = { firstByteMs: patienceMs ?? this.#firstByteMs(now), discoveryTimeoutMs: patienceMs ?? 0 };
    if (minBytesPerSecond !== undefined) return { ...start, minBytesPerSecond };
    return {
      ...start,
      // Until the origin is measured, everything is due at once. That has it measured.
      minBytesPerSecond: Number.POSITIVE_INFINITY,
      slowdown: maxSlowdown / ESTIMATE_MARGIN,
      reorderMs: FILE_REORDER_MS,
      hasFixedStart: patienceMs !== undefined,
    };
  }

  #firstByteMs(now: number): number {
    if (now < this.#startedAt + STARTING_MS) return 0;
    if (now >= this.#budgetAt + BUDGET_EVERY_MS) this.#budgetAt = now;
    return MEASURED_LEAD_MS + Math.max(0, this.#budgetAt + BUDGET_MS - now);
  }
}

// Segments

/** A segment is complete while a third of the player's buffer is left; of a short one half, and never less than this. */
const LEAST_RESERVE_MS = second / 2;
const SHORT_RESERVE_MS = 2.5 * second;
/** Players give up a request after 20 s (dash.js), or after 5 s without progress (Shaka). */
const LONGEST_WAIT_MS = 10 * second;
const STALL_MS = 4 * second;
/** The origin may be slower than it was measured. After a start little is measured, and a short buffer forgives less. */
const ORIGIN_MARGIN = 1.25;
const SHORT_BUFFER_MARGIN = 2.5;
const SHORT_BUFFER_MS = 4.5 * second;
/** The engine asks the origin earlier by its response time, up to this. */
const ORIGIN_LEAD_MS = 1 * second;
const UNMEASURED_BYTES_PER_SECOND = 1_000_000;

/** How long a segment may take, the origin's part included. */
export function segmentBudgetMs({ dueInMs }: Playback): number {
  const reserveMs = Math.max(LEAST_RESERVE_MS, Math.min(SHORT_RESERVE_MS, dueInMs / 2), dueInMs / 3);
  return Math.max(0, Math.min(LONGEST_WAIT_MS, dueInMs - reserveMs));
}

/** A segment waits for peers until the origin can just deliver the rest within its budget. */
export function segmentDeadline(
  options: WaitOptions,
  line: Line | undefined,
  segment: Playback & { readonly lengthBytes: number },
): Deadline {
  const { lengthBytes, bytes = lengthBytes } = segment;
  const bytesPerSecond = line?.bytesPerSecond ?? options.minBytesPerSecond ?? UNMEASURED_BYTES_PER_SECOND;
  const minBytesPerSecond =
    bytesPerSecond / (segment.dueInMs < SHORT_BUFFER_MS ? SHORT_BUFFER_MARGIN : ORIGIN_MARGIN);
  const responseMs = Math.max(0, (line?.firstByteMs ?? 0) - ORIGIN_LEAD_MS);
  const originMs = responseMs + (Math.min(bytes, lengthBytes) * second) / minBytesPerSecond;
  // Below 0 the first bytes are overdue. Otherwise the last ones would wait for peers until after the budget.
  const firstByteMs = segmentBudgetMs(segment) - originMs;
  return {
    firstByteMs,
    discoveryTimeoutMs: Math.max(0, Math.min(firstByteMs, discoveryTimeoutMs(options))),
    minBytesPerSecond,
    // A stream that is played while it loads is needed in order.
    reorderMs: bytes < lengthBytes ? 0 : LONGEST_WAIT_MS,
    stallMs: STALL_MS,
  };
}

/** After a segment was late, the next is due earlier by this many times that, and each further one by less. */
const LATENESS_WEIGHT = 2;
const LATENESS_KEPT = 0.8;

/**
 * The deadlines of one page's segments. One that waited and then missed its budget shows that the estimates do not hold,
 * as on a busy processor. Without a correction each following segment would stall playback in the same way.
 */
export class SegmentDeadlines {
  readonly #options: WaitOptions;
  #lateMs = 0;

  constructor(options: WaitOptions) {
    this.#options = options;
  }

  /** `took` is called when the segment is complete. */
  next(
    line: Line | undefined,
    segment: Playback & { readonly lengthBytes: number },
  ): { readonly deadline: Deadline; took(ms: number): void } {
    const earlier = { ...segment, ...later(segment, LATENESS_WEIGHT * this.#lateMs) };
    const deadline = segmentDeadline(this.#options, line, earlier);
    this.#lateMs *= LATENESS_KEPT;
    const took = (ms: number) => {
      if (segmentBudgetMs(earlier) > 0) this.#lateMs = Math.max(this.#lateMs, ms - segmentBudgetMs(segment));
    };
    return { deadline, took };
  }
}

/** The same media after a wait of `ms`, in which playback went on. */
export function later(playback: Playback, ms: number): Playback {
  return { ...playback, dueInMs: Math.max(0, playback.dueInMs - ms) };
}

// Startup

/** The share of the time until playback needs a segment that it may wait for a script or a manifest. */
const SETUP_SHARE = 1 / 4;
const LEAST_SETUP_MS = second / 4;

export function setupWaitMs({ dueInMs }: Playback): number {
  return Math.max(LEAST_SETUP_MS, dueInMs * SETUP_SHARE);
}

/** How long requests wait for the manifest, together. One from a cache is worth it even without patience for peers. */
export function manifestTimeoutMs(options: WaitOptions): number {
  return Math.max(second / 2, discoveryTimeoutMs(options));
}

/** How long a request waits for a leading tab with a running engine. */
export function startTimeoutMs({ patienceMs = 0 }: WaitOptions): number {
  return Math.max(DISCOVERY_MS, Number(patienceMs));
}

/** How long after the page's start elements with `data-rivulet` wait for Service Worker, engine and manifest. */
export function elementTimeoutMs({ patienceMs = 0 }: WaitOptions): number {
  return Math.max(second, patienceMs);
}

/** How long the Service Worker waits to hear that the visitor is alone, so that such an element's own request is sent. */
export const ELEMENT_WAIT_MS = 100;

/** How long the start waits for the engine's worker once the manifest is there. */
export function workerTimeoutMs(options: WaitOptions): number {
  return Math.max(100, discoveryTimeoutMs(options) / 8);
}

/** How long a peer that has answered an offer gets at least to connect: five round trips, which the answer does not show. */
export function connectTimeoutMs(options: WaitOptions): number {
  return Math.min(DISCOVERY_MS, Math.max(400, discoveryTimeoutMs(options) / 8));
}

/** How long a super peer, and a lookup, may take. */
export function superPeerTimeoutMs(options: WaitOptions): number {
  return 0.4 * discoveryTimeoutMs(options);
}

/** The signaling server's handshake takes about as many round trips as the manifest; it gets this many times as long. */
const SIGNALING_PER_MANIFEST = 2.5;
const LEAST_SIGNALING_MS = 150;
/** Its welcome may have come while the page was busy, so some time is always left. */
const LEAST_LEFT_MS = 50;
const MOST_LEFT_MS = 400;

/** How long after the engine's start peers are still expected from a signaling server that is not connected yet. */
export function signalingTimeoutMs(took: {
  readonly manifestMs: number;
  readonly sinceDialledMs: number;
}): number {
  const leftMs = Math.max(LEAST_SIGNALING_MS, took.manifestMs * SIGNALING_PER_MANIFEST) - took.sinceDialledMs;
  return Math.min(MOST_LEFT_MS, Math.max(LEAST_LEFT_MS, leftMs));
}
