import { second } from "../base/time.ts";
import type { Patience } from "../engine/io.ts";
import type { Line, Playback } from "./playback.ts";

/** The share of the time until playback needs media that may pass before the media is requested at all. */
const GRACE_SHARE = 1 / 4;
const LEAST_GRACE_MS = second / 4;

/** How long a request for media may wait for a script or a manifest, ms. */
export function setupWaitMs({ dueInMs }: Playback): number {
  return Math.max(LEAST_GRACE_MS, dueInMs * GRACE_SHARE);
}

/** The same media after a wait of `ms`, in which playback went on. */
export function later(playback: Playback, ms: number): Playback {
  return { ...playback, dueInMs: Math.max(0, playback.dueInMs - ms) };
}

/** The share of the time until playback needs a segment that is left for parsing, decoding and surprises. */
const RESERVE_SHARE = 1 / 5;
const LEAST_RESERVE_MS = 0.4 * second;
/** The origin may be slower than it was seen to be. */
const ORIGIN_MARGIN = 1.25;
/** The engine asks the origin earlier by the time that it takes to answer, up to this. */
const ORIGIN_LEAD_MS = 1 * second;
/** Players give up a request whose first byte takes 10 s (hls.js), or that makes no progress for 5 s (Shaka). */
const LONGEST_WAIT_MS = 4.5 * second;

/** How long a segment may wait for peers: until the origin can just bring all of it before playback needs it. */
export function patienceOf(
  { dueInMs, bytes = Number.POSITIVE_INFINITY }: Playback,
  segment: {
    readonly bytes: number;
    readonly line: Line;
    /** The longest wait for peers that nobody knows yet, ms. */
    readonly newPeersMs: number;
    /** The share of that time that it does wait, 0 to 1; see `PeerWaitTuner`. */
    readonly share: number;
  },
): Patience {
  const { line, newPeersMs, share } = segment;
  const sendingMs = ((Math.min(bytes, segment.bytes) * second) / line.bytesPerSecond) * ORIGIN_MARGIN;
  const originMs = Math.max(0, line.firstByteMs - ORIGIN_LEAD_MS) + sendingMs;
  const reserveMs = Math.max(LEAST_RESERVE_MS, dueInMs * RESERVE_SHARE);
  const firstByteMs = Math.min(LONGEST_WAIT_MS, Math.max(0, dueInMs - reserveMs - originMs) * share);
  return {
    firstByteMs,
    newPeersMs: Math.min(firstByteMs, newPeersMs),
    minBytesPerSecond: line.bytesPerSecond,
  };
}

/** Viewers who start together find each other while the first segments wait. */
const FIRST_SHARE = 1;
const LEAST_SHARE = 1 / 10;
const GROWTH = 1.25;
/** The share also grows after waits that show nothing, or a small one would stay small. */
const RECOVERY = 1.05;
const DECAY = 1 / 2;
/** Peers cannot bring a segment in less than this, so a shorter wait shows nothing. */
const SHORT_WAIT_MS = 500;

/** How a segment came, and how long it could wait for peers. */
export interface Waited {
  readonly tookMs: number;
  readonly mostMs: number;
  /** At least half of it came from peers. */
  readonly fromPeers: boolean;
}

/**
 * Decides how much of the time that segments could wait for peers they do wait: more after waits that paid off, less
 * after those in which the origin had to step in. So the buffer stays nearly as full as without slow peers.
 */
export class PeerWaitTuner {
  #share = FIRST_SHARE;

  get value(): number {
    return this.#share;
  }

  waited({ tookMs, mostMs, fromPeers }: Waited): void {
    const inVain = !fromPeers && mostMs >= SHORT_WAIT_MS && tookMs >= mostMs;
    const factor = inVain ? DECAY : fromPeers ? GROWTH : RECOVERY;
    this.#share = Math.min(1, Math.max(LEAST_SHARE, this.#share * factor));
  }
}

/** Files wait this share of `patienceMs` for a super peer, and for a lookup: by default a second. */
export const SUPER_PEER_SHARE = 0.4;
