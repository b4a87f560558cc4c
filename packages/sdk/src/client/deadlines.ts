import { MIB } from "../base/bytes.ts";
import { second } from "../base/time.ts";
import type { Deadline } from "../engine/io.ts";
import type { RivuletOptions } from "./options.ts";
import type { Playback } from "./playback.ts";

/*
 * How long a request may wait for peers, whoever makes it: a script tag, a module or a player. First it may wait for
 * Rivulet to start, then its bytes get a deadline. The engine falls back to the origin in time to meet it.
 * A segment's deadline also depends on the audience, so the engine sets it: see engine/transfer/segment-deadline.ts.
 */

export type WaitOptions = Pick<RivuletOptions, "patienceMs" | "minBytesPerSecond">;

/** The longest wait for something that may never come, such as a peer or an engine, unless `patienceMs` says otherwise. */
const DISCOVERY_MS = 2.5 * second;

export function discoveryTimeoutMs({ patienceMs = DISCOVERY_MS }: WaitOptions): number {
  return patienceMs;
}

/** How long a file's first byte may wait for peers, if the options set that. `minBytesPerSecond` applies after it. */
export function fixedWaitMs({ patienceMs, minBytesPerSecond }: WaitOptions): number | undefined {
  return patienceMs ?? (minBytesPerSecond === undefined ? undefined : DISCOVERY_MS);
}

// Files

/** Files aim this much below their limit, because the bandwidth is an estimate. */
const ESTIMATE_MARGIN = 1.02;
/**
 * A response that peers continue has already lost time to Rivulet's scripts and to its cancellation. Its rest aims at the first
 * share of the time that `maxSlowdown` adds, and returns to the origin at the second.
 */
const REST_TARGET_SHARE = 0.4;
const REST_LIMIT_SHARE = 0.55;
/** The engine sends the origin request this long before a measured deadline. */
const MEASURED_LEAD_MS = 150;
/** Extra time that all files share, granted once per interval. */
const BUDGET_MS = 200;
const BUDGET_INTERVAL_MS = 10 * second;
/** Files requested this soon after startup get no extra time: startup has already delayed them. */
const STARTING_MS = second / 2;
/** A file is read in order, so no part of it may fall far behind. */
const FILE_REORDER_MS = 2 * second;

/** What a caller knows of a file, in bytes per second. */
export interface FileRates {
  /** A media element plays it at this average rate. `Infinity` while the element waits for data. */
  readonly played?: number;
  /** The origin has just sent its beginning at this rate. */
  readonly origin?: number;
}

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
  next(now: number, { played, origin }: FileRates = {}): Deadline {
    const { minBytesPerSecond, maxSlowdown } = this.#options;
    const patienceMs = fixedWaitMs(this.#options);
    if (played && patienceMs === undefined) return playedFileDeadline(played);
    const firstByteMs = patienceMs ?? (origin ? 0 : this.#firstByteMs(now));
    const start = { firstByteMs, discoveryTimeoutMs: patienceMs ?? 0 };
    if (minBytesPerSecond !== undefined) return { ...start, minBytesPerSecond };
    return {
      ...start,
      // Until the origin is measured, everything is due immediately, which produces the first measurement.
      minBytesPerSecond: Number.POSITIVE_INFINITY,
      slowdown: maxSlowdown / ESTIMATE_MARGIN,
      maxSlowdown,
      ...(origin && {
        originBytesPerSecond: origin,
        slowdown: 1 + REST_TARGET_SHARE * (maxSlowdown - 1),
        maxSlowdown: 1 + REST_LIMIT_SHARE * (maxSlowdown - 1),
      }),
      reorderMs: FILE_REORDER_MS,
      hasFixedStart: patienceMs !== undefined,
    };
  }

  #firstByteMs(now: number): number {
    if (now < this.#startedAt + STARTING_MS) return 0;
    if (now >= this.#budgetAt + BUDGET_INTERVAL_MS) this.#budgetAt = now;
    return MEASURED_LEAD_MS + Math.max(0, this.#budgetAt + BUDGET_MS - now);
  }
}

// Files that a media element plays

/** A scene may have this many times its file's average bit rate. */
const BIT_RATE_MARGIN = 2;
/** The Service Worker's last response had at least this much, which the element plays meanwhile. */
const BUFFERED_BYTES = 1 * MIB;

/** For the next part of a file that is played at this average rate. */
function playedFileDeadline(bytesPerSecond: number): Deadline {
  const minBytesPerSecond = BIT_RATE_MARGIN * bytesPerSecond;
  const firstByteMs = Math.min(DISCOVERY_MS, (BUFFERED_BYTES * second) / minBytesPerSecond);
  return { firstByteMs, discoveryTimeoutMs: 0, minBytesPerSecond };
}

// Segments

/** The same media after a wait of `ms`, in which playback continued. */
export function later(playback: Playback, ms: number): Playback {
  const { dueInMs, timeoutMs } = playback;
  return {
    ...playback,
    dueInMs: Math.max(0, dueInMs - ms),
    ...(timeoutMs && { timeoutMs: Math.max(0, timeoutMs - ms) }),
  };
}

const USUAL_WINDOW_MS = 30 * second;

/** How long a live segment is of use to other viewers. */
export function liveWindowMs({ windowMs }: Playback): number {
  return windowMs || USUAL_WINDOW_MS;
}

// Startup

/** A page without files connects to the signaling server after its player's first request, or after this time. */
export const BEGIN_MS = 2 * second;
/** After `load`, a page still runs and draws what it has loaded. A longer wait would shorten the time for prefetching. */
export const FIRST_PAGE_QUIET_MS = 500;

/** A lazy start waits no longer for a player to get ahead of playback: the bandwidth may be too low for that. */
export const LAZY_START_MS = 10 * second;
/** It waits this much longer for a first segment, which on a slow link would have to share the bandwidth with scripts. */
export const FIRST_SEGMENT_MS = 60 * second;

/** The engine's scripts, compressed. */
const ENGINE_BYTES = 200_000;
/** Smaller responses show round trips, not bandwidth. */
const MIN_SAMPLE_BYTES = 50_000;
/** An origin's rate may fall to a fraction within a second, while an audience joins. */
const ENGINE_MARGIN = 10;
/** A player at its buffer target gains nothing by waiting, so a smaller margin has to do. */
const AT_TARGET_MARGIN = 3;

/** A full origin cannot fill the buffers of so many viewers, so each needs its peers at once. */
const CROWD = 12;

/** How long the engine takes to load from an origin that sent a segment in this time. */
export function engineLoadMs(bytes: number, bodyMs: number): number {
  return (ENGINE_BYTES * bodyMs) / Math.max(MIN_SAMPLE_BYTES, bytes);
}

/** How much a player should have buffered before the engine loads, if that takes `loadMs`. */
export function engineBufferMs(
  loadMs: number,
  { targetMs, durationMs = 0 }: Playback,
  viewers: number,
): number {
  if (viewers > CROWD) return 0;
  if (!targetMs) return ENGINE_MARGIN * loadMs;
  return Math.min(ENGINE_MARGIN * loadMs, Math.max(AT_TARGET_MARGIN * loadMs, targetMs - durationMs / 2));
}

/** How long all requests together wait for the manifest. A cached one is worth a short wait even with `patienceMs: 0`. */
export function manifestTimeoutMs(options: WaitOptions): number {
  return Math.max(second / 2, discoveryTimeoutMs(options));
}

/** How long a request waits for a leader tab with a running engine. */
export function startTimeoutMs({ patienceMs = 0 }: WaitOptions): number {
  return Math.max(DISCOVERY_MS, Number(patienceMs));
}

/** How long after the page's start elements with `data-rivulet` wait for Service Worker, engine and manifest. */
export function elementTimeoutMs({ patienceMs = 0 }: WaitOptions): number {
  return Math.max(second, patienceMs);
}

/** How long the Service Worker holds such an element's request to learn whether the page has peers. */
export const ELEMENT_WAIT_MS = 100;

/** How long the start waits for the engine's worker once the manifest is there. */
export function workerTimeoutMs(options: WaitOptions): number {
  return Math.max(100, discoveryTimeoutMs(options) / 8);
}

/** What each step of discovery gets at least. A high `patienceMs` would be useless if one slow step ended the wait. */
export function minDiscoveryStepMs({ patienceMs = 0 }: WaitOptions): number {
  return Math.min(DISCOVERY_MS, patienceMs / 8);
}

/** The minimum time to connect after a peer's SDP answer. That takes five round trips, of a yet unknown length. */
export function connectTimeoutMs(options: WaitOptions): number {
  return Math.max(400, minDiscoveryStepMs(options));
}

/** How long a super peer, and a lookup, may take. */
export function superPeerTimeoutMs(options: WaitOptions): number {
  return 0.4 * discoveryTimeoutMs(options);
}

/** The signaling server's handshake takes about as many round trips as the manifest; it gets this many times as long. */
const SIGNALING_PER_MANIFEST = 2.5;
const MIN_SIGNALING_MS = 150;
/** Its `welcome` may have arrived while the page was busy, so some time is always left. */
const MIN_LEFT_MS = 50;
const MAX_LEFT_MS = 400;

/** How long after the engine's start peers are still expected from a signaling server that is not connected yet. */
export function signalingTimeoutMs(took: {
  readonly manifestMs: number;
  readonly sinceDialledMs: number;
}): number {
  const leftMs = Math.max(MIN_SIGNALING_MS, took.manifestMs * SIGNALING_PER_MANIFEST) - took.sinceDialledMs;
  return Math.min(MAX_LEFT_MS, Math.max(MIN_LEFT_MS, leftMs));
}
