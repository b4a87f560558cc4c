import { second } from "../base/time.ts";
import { abortable, within } from "../platform/timers.ts";
import { later } from "./deadlines.ts";
import type { Playback } from "./playback.ts";

/*
 * A segment may have to wait for scripts, a leader tab, the engine, a manifest and its hashes. It gets one time limit for all
 * of them, and carries what is left of it, also to another tab.
 */

/** The share of the time until playback needs a segment. */
const SETUP_SHARE = 1 / 4;
const MIN_SETUP_MS = second / 4;
/** The rest of the player's timeout is for the origin. */
const TIMEOUT_SHARE = 1 / 2;

interface WaitingPlayback extends Playback {
  /** What is left of the limit. Undefined before the first wait. */
  readonly setupMs?: number;
}

/** How much longer a segment may wait for anything but peers. */
export function setupWaitMs(playback: WaitingPlayback): number {
  const { dueInMs, timeoutMs = Number.POSITIVE_INFINITY, partMs, live, setupMs } = playback;
  // A player loads several parts a second, one after the other. And a live player that starts late stays that far behind.
  if (partMs !== undefined || (live && dueInMs === 0)) return 0;
  return setupMs ?? Math.min(Math.max(MIN_SETUP_MS, dueInMs * SETUP_SHARE), timeoutMs * TIMEOUT_SHARE);
}

/** The same segment after such a wait. */
export function afterSetup(playback: Playback, ms: number): WaitingPlayback {
  return { ...later(playback, ms), setupMs: Math.max(0, setupWaitMs(playback) - ms) };
}

interface WaitingRequest {
  readonly playback?: Playback | undefined;
  readonly signal?: AbortSignal | null | undefined;
}

/**
 * Waits for a step of the start, and for a segment no longer than its limit. Resolves with the request as it is then.
 * @throws the signal's reason.
 */
export async function waitForSetup<Request extends WaitingRequest>(
  request: Request,
  step: Promise<unknown>,
  now = (): number => performance.now(),
): Promise<Request> {
  const { playback, signal } = request;
  const since = now();
  const waiting = abortable(step, signal ?? undefined);
  await (playback ? within(setupWaitMs(playback), waiting) : waiting);
  return playback ? { ...request, playback: afterSetup(playback, now() - since) } : request;
}
