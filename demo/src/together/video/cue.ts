import { fieldsOf, isBetween } from "../fields.ts";

/** The last play, pause or seek. The playback position at any later time follows from it. */
export interface Cue {
  /** One more than that of the cue which its author followed. */
  readonly turn: number;
  /** The author's member id. */
  readonly by: string;
  readonly playing: boolean;
  readonly seconds: number;
  /** When playback resumes from `seconds`, by the clock of whoever holds the cue. */
  readonly atMs: number;
}

/** Turns wrap around, so that nobody can freeze playback by taking the last one. */
const TURNS = 2 ** 32;
const MAX_VIDEO_SECONDS = 24 * 3600;
const ID_LENGTH = 32;

export function isTime(value: unknown): value is number {
  return isBetween(value, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
}

export function readCue(value: unknown): Cue | undefined {
  const { turn, by, playing, seconds, atMs } = fieldsOf(value);
  if (!isBetween(turn, 0, TURNS - 1) || !Number.isInteger(turn)) return undefined;
  if (typeof by !== "string" || by.length > ID_LENGTH || typeof playing !== "boolean") return undefined;
  if (!isBetween(seconds, 0, MAX_VIDEO_SECONDS) || !isTime(atMs)) return undefined;
  return { turn, by, playing, seconds, atMs };
}

export function nextTurn(cue: Cue | undefined): number {
  return cue ? (cue.turn + 1) % TURNS : 0;
}

/** Concurrent commands are ordered by their author's id, never by a clock, so all members agree. */
export function replaces(cue: Cue, other: Cue | undefined): boolean {
  if (!other) return true;
  if (cue.turn === other.turn) return cue.by > other.by;
  return (cue.turn - other.turn + TURNS) % TURNS < TURNS / 2;
}

/** The expected playback position. The video loops. */
export function secondsAt(cue: Cue | undefined, nowMs: number, durationSeconds: number): number {
  if (!cue) return 0;
  const seconds = cue.seconds + (cue.playing ? Math.max(0, nowMs - cue.atMs) / 1000 : 0);
  return durationSeconds > 0 ? seconds % durationSeconds : seconds;
}
