import { concatBytes, KIB, MIB } from "../../base/bytes.ts";
import type { Connection } from "../../engine/ports.ts";
import { MAX_FRAME_BYTES } from "../../protocol/limits.ts";
import { type Frame, readFrames, writeFrame } from "./frames.ts";

export interface ChannelEvents {
  /** Frames are handled one after the other. What this throws ends the channel. */
  onFrame(frame: Frame): void | Promise<void>;
  /** `hasRoom` may have become true. */
  onDrain(): void;
  /** Comes once, also after `close`. `fault`: the other end broke the protocol. */
  onEnd(fault: boolean): void;
}

/** More than this never waits to be sent, or to be handled, between two members that keep up. */
const MAX_WAITING_BYTES = 64 * MIB;
/** What a waiting frame costs beside its bytes. */
const OVERHEAD_BYTES = 256;
/** Feeds wait in their logs and not here, so that other frames need not wait behind them. */
const FEED_BYTES = 64 * KIB;

/** Frames over one connection. Those that are sent together leave as one message, which costs a browser far less. */
export class Channel {
  /** When something last arrived. */
  heardAt: number;
  readonly #connection: Pick<Connection, "send" | "close">;
  readonly #events: ChannelEvents;
  readonly #now: () => number;
  readonly #outgoing: { readonly bytes: Uint8Array; readonly isFeed: boolean }[] = [];
  #incoming = Promise.resolve();
  #waitingBytes = 0;
  #feedBytes = 0;
  #isFull = false;
  #isClosed = false;

  constructor(connection: Pick<Connection, "send" | "close">, events: ChannelEvents, now: () => number) {
    this.#connection = connection;
    this.#events = events;
    this.#now = now;
    this.heardAt = now();
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether it takes more cards and entries. */
  get hasRoom(): boolean {
    return this.#feedBytes < FEED_BYTES;
  }

  /** What others only pass through is dropped from here on, so that they cannot overfill this channel. */
  get isCongested(): boolean {
    return this.#waitingBytes > MAX_WAITING_BYTES / 16;
  }

  send(frame: Frame): void {
    if (this.#isClosed) return;
    const bytes = writeFrame(frame);
    const isFeed = frame.type === "card" || frame.type === "entry";
    if (isFeed) this.#feedBytes += bytes.length;
    if (this.#outgoing.push({ bytes, isFeed }) === 1) queueMicrotask(() => this.#flush());
    this.#count(bytes, 1);
  }

  /** The connection takes messages again. */
  resume(): void {
    this.#isFull = false;
    this.#flush();
  }

  receive(bytes: Uint8Array): void {
    this.heardAt = this.#now();
    this.#count(bytes, 1);
    this.enqueue(async () => {
      this.#count(bytes, -1);
      for (const frame of readFrames(bytes)) if (!this.#isClosed) await this.#events.onFrame(frame);
    });
  }

  /** Runs between two messages. What it throws ends the channel. */
  enqueue(task: () => Promise<void>): void {
    this.#incoming = this.#incoming
      .then(task)
      .catch((error) => this.close(error?.code === "protocol-violation"));
  }

  /** The connection has ended. What arrived before is still handled. */
  lost(): void {
    void this.#incoming.then(() => this.close());
  }

  close(fault = false): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    while (this.#outgoing.length > 0 && !this.isCongested) this.#sendBatch();
    this.#connection.close();
    this.#events.onEnd(fault);
  }

  #flush(): void {
    if (this.#isClosed) return;
    const hadRoom = this.hasRoom;
    while (this.#outgoing.length > 0 && !this.#isFull) this.#sendBatch();
    if (!hadRoom) this.#events.onDrain();
  }

  #sendBatch(): void {
    const batch: Uint8Array[] = [];
    let length = 0;
    for (const { bytes, isFeed } of this.#outgoing) {
      length += bytes.length;
      if (length > MAX_FRAME_BYTES) break;
      batch.push(bytes);
      this.#count(bytes, -1);
      if (isFeed) this.#feedBytes -= bytes.length;
    }
    this.#outgoing.splice(0, batch.length);
    this.#isFull = !this.#connection.send(batch.length === 1 ? (batch[0] as Uint8Array) : concatBytes(batch));
  }

  #count(bytes: Uint8Array, sign: 1 | -1): void {
    this.#waitingBytes += sign * (bytes.length + OVERHEAD_BYTES);
    if (this.#waitingBytes > MAX_WAITING_BYTES) queueMicrotask(() => this.close());
  }
}
