import { KIB, MIB } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";

export interface HeldMessage {
  readonly topic: string;
  readonly sizeBytes: number;
  readonly isPrivate: boolean;
  deliver(): void;
}

/** Of all topics together; two of the largest messages fit. */
const MAX_BYTES = 33 * MIB;
/** What a message costs beside its bytes; this also limits their number. */
const OVERHEAD_BYTES = 2 * KIB;
/** Other members choose the names of topics. */
const MAX_LOSSES = 1024;

/**
 * Messages that wait for their topic's listener. When it is full the oldest broadcast is dropped, and only without one the
 * oldest private message, whose sender was told that it has arrived.
 */
export class Backlog {
  readonly #onLoss: (error: RivuletError) => void;
  /** All sets are in the order of arrival. */
  readonly #byTopic = new Map<string, Set<HeldMessage>>();
  readonly #broadcasts = new Set<HeldMessage>();
  readonly #private = new Set<HeldMessage>();
  /** The topics that have lost messages, and whether that was reported. */
  readonly #losses = new Map<string, boolean>();
  #bytes = 0;

  constructor(onLoss: (error: RivuletError) => void) {
    this.#onLoss = onLoss;
  }

  has(topic: string): boolean {
    return this.#byTopic.has(topic);
  }

  add(message: HeldMessage): void {
    const { topic, sizeBytes, isPrivate } = message;
    this.#byTopic.set(topic, (this.#byTopic.get(topic) ?? new Set()).add(message));
    (isPrivate ? this.#private : this.#broadcasts).add(message);
    this.#bytes += sizeBytes + OVERHEAD_BYTES;
    while (this.#bytes > MAX_BYTES) {
      const [oldest] = this.#broadcasts.size > 0 ? this.#broadcasts : this.#private;
      this.#drop(oldest as HeldMessage);
    }
  }

  /** Delivers a topic's messages, as long as it has a listener. */
  drain(topic: string, hasListener: () => boolean): void {
    if (this.#losses.get(topic) === false) this.#report(topic);
    this.#losses.delete(topic);
    for (const message of this.#byTopic.get(topic) ?? []) {
      if (!hasListener()) return;
      this.#remove(message);
      message.deliver();
    }
  }

  clear(): void {
    for (const message of [...this.#broadcasts, ...this.#private]) this.#remove(message);
    this.#losses.clear();
  }

  /** Dropped broadcasts are reported only once somebody listens: a bot ignores most topics. */
  #drop(message: HeldMessage): void {
    const { topic, isPrivate } = message;
    this.#remove(message);
    if (this.#losses.get(topic)) return;
    if (this.#losses.size >= MAX_LOSSES) this.#losses.delete(this.#losses.keys().next().value as string);
    this.#losses.set(topic, isPrivate);
    if (isPrivate) this.#report(topic);
  }

  #remove(message: HeldMessage): void {
    const { topic, sizeBytes, isPrivate } = message;
    const others = this.#byTopic.get(topic);
    others?.delete(message);
    if (others?.size === 0) this.#byTopic.delete(topic);
    (isPrivate ? this.#private : this.#broadcasts).delete(message);
    this.#bytes -= sizeBytes + OVERHEAD_BYTES;
  }

  #report(topic: string): void {
    const message = `Messages on the topic ${JSON.stringify(topic)} were dropped: too many were waiting for a listener. Add it earlier.`;
    this.#onLoss(new RivuletError("messages-lost", message));
  }
}
