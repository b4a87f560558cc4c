import type { EventQueue } from "./event-queue.ts";

/** A resettable timer. As in a browser, it fires at whole milliseconds, and never early. */
export class Alarm {
  readonly #queue: EventQueue;
  readonly #ring: () => void;
  #wantedAt = Number.POSITIVE_INFINITY;
  #queuedAt = Number.POSITIVE_INFINITY;

  constructor(queue: EventQueue, ring: () => void) {
    this.#queue = queue;
    this.#ring = ring;
  }

  set(at: number): void {
    this.#wantedAt = Math.ceil(at);
    // An earlier queued event checks again when it fires.
    if (this.#wantedAt >= this.#queuedAt || this.#wantedAt === Number.POSITIVE_INFINITY) return;
    const queuedAt = this.#wantedAt;
    this.#queuedAt = queuedAt;
    this.#queue.at(queuedAt, () => {
      if (this.#queuedAt !== queuedAt) return;
      this.#queuedAt = Number.POSITIVE_INFINITY;
      if (this.#wantedAt <= this.#queue.now) this.#ring();
      else this.set(this.#wantedAt);
    });
  }
}
