import { second } from "../../base/time.ts";
import type { Candidate } from "../io.ts";

/** The connections of the first round. Each further round doubles them. */
const FIRST_CONNECTIONS = 2;
/** The last ones are for a peer that was refused by all that it knew. */
const ROUNDS = 5;
/** A round lasts this many times as long as the first connection took, but no longer than `MOST_ROUND_MS`. */
const ROUND_PER_DIAL = 8;
const MOST_ROUND_MS = second / 2;
/** With this many complete peers in an answer the swarm is not new. */
const SETTLED_SEEDERS = 2;

/**
 * Spreads a newcomer's dials over a few rounds, each with a fresh answer of the tracker. If all of a crowd dial their
 * whole target at once, the first fill each other's places, and the later ones find only those who came just before
 * them: the swarm becomes a long chain of cliques, and each piece has to pass all of them.
 */
export class DialRamp {
  /** The most connections that are dialled for the content now. */
  limit = Number.POSITIVE_INFINITY;
  /** When the round ends. */
  wakeAt = Number.POSITIVE_INFINITY;
  /** How many peers the last announce asked for. */
  asked = 0;
  #round = 0;
  #startedAt = 0;
  #roundMs = MOST_ROUND_MS;
  /** The tracker knows more peers than it named. */
  #isCrowd = false;
  /** The next round begins with the tracker's answer. */
  #isAsking = true;

  answered(candidates: readonly Candidate[], now: number): void {
    if (!this.#isAsking) return;
    this.#isCrowd = candidates.length >= this.asked;
    if (this.#round === 0) this.#startedAt = now;
    if (candidates.filter(({ complete }) => complete).length >= SETTLED_SEEDERS) this.#end();
    else this.#nextRound(now);
  }

  connected(now: number): void {
    if (this.#round !== 1) return;
    this.#roundMs = Math.min(this.#roundMs, ROUND_PER_DIAL * Math.max(1, now - this.#startedAt));
    this.wakeAt = Math.min(this.wakeAt, this.#startedAt + this.#roundMs);
  }

  /** Ends the round. True when the tracker is to be asked for the next one. `lacks`: the target is not reached. */
  endRound(lacks: boolean, now: number): boolean {
    if (!lacks || !this.#isCrowd || this.#isAsking || this.#round >= ROUNDS) {
      this.#end();
      return false;
    }
    this.#isAsking = true;
    // Without an answer the peers that are known have to do.
    this.wakeAt = now + MOST_ROUND_MS;
    return true;
  }

  #nextRound(now: number): void {
    this.#isAsking = false;
    this.limit = FIRST_CONNECTIONS << this.#round++;
    this.wakeAt = now + this.#roundMs;
  }

  #end(): void {
    this.#isAsking = false;
    this.limit = Number.POSITIVE_INFINITY;
    this.wakeAt = Number.POSITIVE_INFINITY;
  }
}
