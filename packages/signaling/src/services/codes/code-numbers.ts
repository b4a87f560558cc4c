import { MAX_CODE_NUMBER, type PeerId, type Random } from "@rivulet/sdk/protocol";
import type { ConnectionId } from "../../outgoing.ts";

interface Reservation {
  readonly peer: PeerId;
  readonly expiresAt: number;
  /** Undefined while the number takes no guess: it is not confirmed yet, was guessed, or its sender is gone. */
  sender: ConnectionId | undefined;
}

const MIN_DIGITS = 3;
/** With this many numbers for each reserved one, a mistyped number rarely ends somebody else's code. */
const SPARSENESS = 10;
/** Beyond this many reservations, the oldest that takes no guess is dropped. */
const MAX_RESERVATIONS = 50_000;

/**
 * The numbers of this process's codes. Each stays reserved for two lifetimes, however early its code ends, so that a code
 * that is typed late or twice does not end a newer one.
 */
export class CodeNumbers {
  readonly #lifetimeMs: number;
  readonly #random: Random;
  /** The oldest first. */
  readonly #reserved = new Map<number, Reservation>();

  constructor(lifetimeMs: number, random: Random) {
    this.#lifetimeMs = lifetimeMs;
    this.#random = random;
  }

  /** A number that is free here. Each earlier collision with another process adds a digit. */
  pick(processes: number, collisions: number): number {
    const digits = Math.max(MIN_DIGITS, String(this.#reserved.size * processes * SPARSENESS).length);
    const highest = Math.min(10 ** (digits + collisions) - 1, MAX_CODE_NUMBER);
    for (;;) {
      const number = 1 + this.#random.below(highest);
      if (!this.#reserved.has(number)) return number;
    }
  }

  holderOf(number: number): PeerId | undefined {
    return this.#reserved.get(number)?.peer;
  }

  /** The connection that waits for a guess of this number. */
  senderOf(number: number, now: number): ConnectionId | undefined {
    const reservation = this.#reserved.get(number);
    return reservation && now < reservation.expiresAt ? reservation.sender : undefined;
  }

  reserve(number: number, peer: PeerId, now: number): void {
    this.#reserved.delete(number);
    if (this.#reserved.size >= MAX_RESERVATIONS) this.#dropOldestClosed();
    this.#reserved.set(number, { peer, expiresAt: now + this.#lifetimeMs, sender: undefined });
  }

  open(number: number, sender: ConnectionId): void {
    const reservation = this.#reserved.get(number);
    if (reservation) reservation.sender = sender;
  }

  /** Does nothing when the number has moved to another connection. */
  close(number: number, sender: ConnectionId): void {
    const reservation = this.#reserved.get(number);
    if (reservation?.sender === sender) reservation.sender = undefined;
  }

  release(number: number): void {
    this.#reserved.delete(number);
  }

  sweep(now: number): void {
    for (const [number, { expiresAt }] of this.#reserved) {
      if (now < expiresAt + this.#lifetimeMs) return;
      this.#reserved.delete(number);
    }
  }

  #dropOldestClosed(): void {
    for (const [number, { sender }] of this.#reserved) if (sender === undefined) return this.release(number);
  }
}
