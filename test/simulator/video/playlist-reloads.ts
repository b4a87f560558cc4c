import type { EventQueue } from "../event-queue.ts";
import type { Broadcast } from "./broadcast.ts";

/** A player reloads a live playlist once a segment or, with parts, blocks on it. */
export class PlaylistReloads {
  /** The segment that playback starts with. */
  readonly first: number;
  /** The segment after the newest that the player knows of. */
  end: number;
  /** When a reload last moved `end`. */
  advancedAt: number;
  readonly #queue: EventQueue;
  readonly #broadcast: Broadcast;
  readonly #roundTripMs: number;
  #reloadAt: number;

  constructor(queue: EventQueue, broadcast: Broadcast, roundTripMs: number) {
    const { ladder, behindMs } = broadcast.options;
    this.#queue = queue;
    this.#broadcast = broadcast;
    this.#roundTripMs = roundTripMs;
    this.#reloadAt = queue.now + ladder.segmentMs;
    this.end = broadcast.end;
    this.advancedAt = queue.now;
    this.first = broadcast.end - Math.ceil(behindMs / ladder.segmentMs);
  }

  whenPublished(index: number, then: () => void): void {
    if (index < this.end) return then();
    const queue = this.#queue;
    const broadcast = this.#broadcast;
    const respond = (afterMs: number) => {
      const { end } = broadcast;
      queue.after(afterMs, () => {
        this.#advance(end, queue.now);
        this.whenPublished(index, then);
      });
    };
    if (!broadcast.options.partsPerSegment) {
      // The player's timer runs on while it loads, so a reload may have happened since.
      const reloadAt = this.#reloadAt;
      this.#reloadAt += broadcast.options.ladder.segmentMs;
      if (reloadAt > queue.now) return queue.at(reloadAt, () => respond(this.#roundTripMs));
      this.#advance(Math.min(broadcast.end, this.end + 1), reloadAt);
      this.whenPublished(index, then);
    } else if (index >= broadcast.end) broadcast.onNextSegment(() => respond(this.#roundTripMs / 2));
    else respond(0);
  }

  #advance(end: number, at: number): void {
    if (end > this.end) this.advancedAt = at;
    this.end = end;
  }
}
