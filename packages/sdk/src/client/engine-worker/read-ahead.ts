import { KIB, MIB } from "../../base/bytes.ts";
import type { PageWant, WantId } from "../../engine/io.ts";
import { segmentBudgetMs } from "../../engine/transfer/segment-deadline.ts";
import type { Delivery } from "../../runtime/engine-runner.ts";

/** What a page gets of a want before it has read anything: it may open a thousand responses, and read none. */
const FIRST_BYTES = 256 * KIB;
/** Each byte that it reads lets this many more wait for it, up to `MAX_BYTES`. */
const GROWTH = 4;
const MAX_BYTES = 8 * MIB;

interface Stream {
  readonly want: PageWant;
  readonly waiting: Delivery[];
  /** The page was sent the bytes before this one of the resource, and has read those before `consumed`. */
  sent: number;
  consumed: number;
  isReading: boolean;
}

/**
 * `now`: the page's response begins or ends with these bytes, or no more will follow until it reads them. `later`: peers sent
 * them, for a segment that playback does not wait for yet.
 */
export type Urgency = "now" | "soon" | "later";

interface ReadAheadParts {
  /** Bytes that can be transferred; undefined when the store has lost the piece. */
  readonly read: (delivery: Delivery) => Promise<readonly Uint8Array[] | undefined>;
  readonly send: (delivery: Delivery, urgency: Urgency) => void;
}

/**
 * Sends the page what the engine delivers, with the bytes, a bounded way ahead of what it has read. If the page had to
 * request each piece, each would wait for a turn of a thread that may be busy.
 */
export class ReadAhead {
  readonly #parts: ReadAheadParts;
  readonly #streams = new Map<WantId, Stream>();

  constructor(parts: ReadAheadParts) {
    this.#parts = parts;
  }

  add(want: PageWant): void {
    this.#streams.set(want.want, {
      want,
      waiting: [],
      sent: want.start,
      consumed: want.start,
      isReading: false,
    });
  }

  remove(want: WantId): void {
    this.#streams.delete(want);
  }

  deliver(delivery: Delivery): void {
    const stream = this.#streams.get(delivery.want);
    if (!stream) return;
    stream.waiting.push(delivery);
    void this.#send(stream);
  }

  consumed(want: WantId, position: number): void {
    const stream = this.#streams.get(want);
    if (!stream) return;
    stream.consumed = position;
    void this.#send(stream);
  }

  async #send(stream: Stream): Promise<void> {
    if (stream.isReading) return;
    stream.isReading = true;
    const { want, start, end, playing, isStreamed, deadline } = stream.want;
    const isAhead = playing && !isStreamed && "dueInMs" in deadline && segmentBudgetMs(deadline) > 0;
    for (let next = stream.waiting[0]; next && hasRoom(stream); next = stream.waiting[0]) {
      stream.waiting.shift();
      const parts = await this.#parts.read(next);
      if (this.#streams.get(want) !== stream) return;
      stream.sent = next.end;
      const isUrgent = !parts || next.start === start || next.end === end || !hasRoom(stream);
      this.#parts.send(
        parts ? { ...next, parts } : next,
        isUrgent ? "now" : isAhead && next.source.from === "peer" ? "later" : "soon",
      );
    }
    stream.isReading = false;
  }
}

function hasRoom({ want, sent, consumed }: Stream): boolean {
  // A player reads all of a segment, and each step of the window would wake both threads.
  const firstBytes = want.playing && !want.isStreamed ? MAX_BYTES : FIRST_BYTES;
  return sent - consumed < Math.min(MAX_BYTES, firstBytes + GROWTH * (consumed - want.start));
}
