import { minute, second } from "../../base/time.ts";
import type { QualityStats } from "./quality-stats.ts";

/** A media element and its page at one moment. */
export interface MediaState {
  readonly nowMs: number;
  /** The playhead, s. */
  readonly position: number;
  readonly readyState: number;
  /** Also at the end of the video. */
  readonly isPaused: boolean;
  readonly isSeeking: boolean;
  readonly hasFailed: boolean;
  /** The browser has stopped loading by its own choice. */
  readonly isSuspended: boolean;
  /** The element or its player starts by itself, if the browser allows that. */
  readonly autoplays: boolean;
  /** The element is muted, or the viewer has interacted with the page: browsers then rarely block autoplay. */
  readonly mayAutoplay: boolean;
  /** The page is hidden, or is being left. */
  readonly isHidden: boolean;
  /** Of what plays, bits per second. */
  readonly bitrate: number | undefined;
}

const HAVE_FUTURE_DATA = 3;
const HAVE_ENOUGH_DATA = 4;

/** A video that is still paused this long after it could have started was blocked. */
const AUTOPLAY_GRACE_MS = second;
/** Pages cancel starts themselves, to change the source or to unlock playback. Counted, these would look like fast starts. */
const MIN_ABANDONED_MS = second;
/** A playhead that stands still this long has stalled, whatever `readyState` says. */
const FROZEN_AFTER_MS = second;
/** A player's attempt to get out of a stall moves the playhead less than this, s. */
const MAX_NUDGE = 1;
/** Updates come every second. After a longer gap than this the device has slept, or the page was frozen. */
const MAX_GAP_MS = 10 * second;
/** Nobody watches a spinner longer: the stream has ended or failed in a tab that was left open. */
const MAX_WAIT_MS = 5 * minute;

interface Starting {
  readonly name: "starting";
  sinceMs: number;
  /** Set until `play()` is called for an autoplay. `readyMs`: since when it could have started. */
  autoplay: { readonly wasAllowed: boolean; readyMs?: number } | undefined;
}

type Phase =
  | { readonly name: "unstarted"; readonly isBlocked: boolean }
  | Starting
  | { readonly name: "playing"; readonly movedMs: number }
  | { readonly name: "stalled"; readonly sinceMs: number; readonly isFrozen: boolean }
  | { readonly name: "paused" }
  /** Waiting is no stall until the video can play again: after a seek, in a hidden page, after an abandoned start. */
  | { readonly name: "excused" };

const UNSTARTED: Phase = { name: "unstarted", isBlocked: false };
const EXCUSED: Phase = { name: "excused" };

/** Turns the states of one media element into its startup time, stalls and time played. */
export class PlaybackMeter {
  readonly #count: (period: Partial<QualityStats>) => void;
  #phase: Phase;
  #earlierMs: number | undefined;
  #last: MediaState | undefined;

  /** `hasPlayed`: the element started before it was seen, so its startup time is unknown. */
  constructor(count: (period: Partial<QualityStats>) => void, hasPlayed = false) {
    this.#count = count;
    this.#phase = hasPlayed ? EXCUSED : UNSTARTED;
  }

  /** A clock runs, so `update` has to be called every second. */
  get isRunning(): boolean {
    return ["starting", "playing", "stalled"].includes(this.#phase.name);
  }

  /** See `EarlyStart`. That knows better than `hasPlayed`: Chromium takes the time before a video's first timestamp for played. */
  began(sinceMs: number | undefined, playingMs: number | undefined): void {
    this.#earlierMs = sinceMs;
    this.#phase = playingMs ? EXCUSED : UNSTARTED;
    if (sinceMs && playingMs) this.#count({ starts: 1, startMs: playingMs - sinceMs });
  }

  update(state: MediaState): void {
    const last = this.#last ?? state;
    if (state.nowMs - last.nowMs > MAX_GAP_MS) this.#interrupt(last.nowMs);
    this.#phase = this.#next(state, last);
    this.#last = state;
    this.#earlierMs = undefined;
  }

  /** The element has dropped its source; the next one is another start. */
  reset(nowMs: number): void {
    this.#interrupt(nowMs);
    this.#phase = UNSTARTED;
  }

  /** Counts a start or a stall up to this time, as if the viewer had left. */
  #interrupt(nowMs: number): void {
    const last = this.#last;
    if (last && this.isRunning)
      this.#phase = this.#next({ ...last, nowMs, isHidden: true, isPaused: true }, last);
  }

  #next(state: MediaState, last: MediaState): Phase {
    const phase = this.#phase;
    const { nowMs, isPaused, isHidden } = state;
    const moved = Math.abs(state.position - last.position);
    switch (phase.name) {
      case "unstarted": {
        if (isHidden) return isAdvancing(state) ? playing(state) : phase;
        if (state.hasFailed || (isPaused && (!state.autoplays || phase.isBlocked))) return phase;
        const autoplay = isPaused ? { wasAllowed: state.mayAutoplay } : undefined;
        return this.#start({ name: "starting", sinceMs: this.#earlierMs ?? nowMs, autoplay }, state);
      }
      case "starting":
        return this.#start(phase, state);
      case "playing": {
        const sinceMs = nowMs - phase.movedMs;
        if (moved > 0) this.#played(sinceMs, state.bitrate);
        if (!isAdvancing(state)) return this.#halt(state);
        // Browsers stop silent video in hidden pages without an event.
        if (moved > 0 || isHidden || last.isHidden) return playing(state);
        if (sinceMs < FROZEN_AFTER_MS) return phase;
        this.#count({ stalls: 1, stalledMs: sinceMs });
        return { name: "stalled", sinceMs: phase.movedMs, isFrozen: true };
      }
      case "stalled":
        this.#count({ stalledMs: nowMs - last.nowMs });
        if (isAdvancing(state) && (moved > 0 || !phase.isFrozen)) return playing(state);
        if (nowMs - phase.sinceMs >= MAX_WAIT_MS) return EXCUSED;
        if (isPaused || isHidden || state.hasFailed || moved >= MAX_NUDGE) return this.#halt(state, false);
        return phase;
      case "paused":
        return isAdvancing(state) ? playing(state) : this.#halt(state);
      case "excused":
        // A playhead that is frozen for good would otherwise stall again.
        return isAdvancing(state) && (moved > 0 || !isAdvancing(last)) ? playing(state) : phase;
      default:
        return phase satisfies never;
    }
  }

  /** Why a video that has started does not advance. */
  #halt(state: MediaState, mayStall = true): Phase {
    if (state.isSeeking || state.isHidden || state.hasFailed || state.readyState === 0) return EXCUSED;
    if (state.isPaused) return { name: "paused" };
    if (!mayStall) return EXCUSED;
    this.#count({ stalls: 1 });
    return { name: "stalled", sinceMs: state.nowMs, isFrozen: false };
  }

  #start(phase: Starting, state: MediaState): Phase {
    const { nowMs, isPaused, isSuspended } = state;
    const { autoplay } = phase;
    const isReady = state.readyState === HAVE_ENOUGH_DATA;
    if (autoplay) {
      if (isReady) autoplay.readyMs ??= nowMs;
      const wasBlocked = nowMs - (autoplay.readyMs ?? nowMs) > AUTOPLAY_GRACE_MS;
      if (isPaused && wasBlocked) return { name: "unstarted", isBlocked: true };
      if (!isPaused) {
        // The viewer has pressed play on a blocked video that was not loaded yet.
        const isPressed = !isReady && (isSuspended || (state.mayAutoplay && !autoplay.wasAllowed));
        if (wasBlocked || isPressed) phase.sinceMs = nowMs;
        phase.autoplay = undefined;
      }
    }
    const startMs = nowMs - phase.sinceMs;
    if (isAdvancing(state)) {
      this.#count({ starts: 1, startMs });
      return playing(state);
    }
    const isWanted = !isPaused || (phase.autoplay && state.autoplays);
    if (isWanted && !state.isHidden && !state.hasFailed && startMs < MAX_WAIT_MS) return phase;
    const looksBlocked = phase.autoplay && (isReady || isSuspended);
    if (looksBlocked || startMs < MIN_ABANDONED_MS) return UNSTARTED;
    this.#count({ starts: 1, abandonedStarts: 1, startMs });
    return EXCUSED;
  }

  #played(playedMs: number, bitrate: number | undefined): void {
    this.#count(bitrate ? { playedMs, bitrate, bitrateKnownMs: playedMs } : { playedMs });
  }
}

function isAdvancing({ isPaused, isSeeking, hasFailed, readyState }: MediaState): boolean {
  return !isPaused && !isSeeking && !hasFailed && readyState >= HAVE_FUTURE_DATA;
}

function playing({ nowMs }: MediaState): Phase {
  return { name: "playing", movedMs: nowMs };
}
