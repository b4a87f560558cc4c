import { KIB, MIB } from "../base/bytes.ts";
import { type RivuletError, violation } from "../base/errors.ts";
import type { PeerId } from "../base/ids.ts";
import type { Input } from "../engine/io.ts";
import { gunzip } from "../platform/gzip.ts";
import { decodeFrame, type Frame } from "../protocol/frame.ts";
import { type GzipChunkFrame, inflatedLength } from "../protocol/frames/gzip-chunk.ts";

export interface ReceiveListener {
  readonly input: (input: Input) => void;
  /** Called with the size of each chunk that a peer sent, in bytes on the wire. */
  readonly onChunk: (bytes: number) => void;
}

/** Twice the data that may be requested from one peer at a time. */
const MAX_QUEUED_BYTES = 8 * MIB;
/** What a queued frame costs besides its bytes. */
const FRAME_BYTES = KIB;

/**
 * Decodes one peer's frames, in order. Inflating is asynchronous, so later frames wait behind a gzip chunk: a `choke` or
 * `close` must not overtake it.
 */
export class ReceiveQueue {
  readonly #peer: PeerId;
  readonly #listener: ReceiveListener;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #isInflating = false;
  #isClosed = false;
  #onDrained: (() => void) | undefined;

  constructor(peer: PeerId, listener: ReceiveListener) {
    this.#peer = peer;
    this.#listener = listener;
  }

  push(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    if (!this.#isInflating) return this.#decode(bytes);
    this.#waiting.push(bytes);
    this.#waitingBytes += FRAME_BYTES + bytes.byteLength;
    if (this.#waitingBytes > MAX_QUEUED_BYTES) this.#fail(violation("it floods the connection"));
  }

  /** Calls back once the frames so far have been passed on, such as a `bye` before the channel closed. */
  drained(then: () => void): void {
    if (this.#isInflating) this.#onDrained = then;
    else then();
  }

  /** Drops the frames that wait. */
  close(): void {
    this.#isClosed = true;
    this.#waiting = [];
  }

  #decode(bytes: Uint8Array): void {
    let frame: Frame;
    try {
      frame = decodeFrame(bytes);
    } catch (error) {
      // Decoding throws nothing else.
      return this.#listener.input({ type: "malformed", peer: this.#peer, error: error as RivuletError });
    }
    if (frame.type === "gzip-chunk") return void this.#inflate(frame);
    if (frame.type === "chunk") this.#listener.onChunk(frame.data.byteLength);
    this.#listener.input({ type: "frame", peer: this.#peer, frame });
  }

  async #inflate(frame: GzipChunkFrame): Promise<void> {
    const gzipped = frame.data as Uint8Array;
    this.#isInflating = true;
    const data = await gunzip(gzipped, inflatedLength(gzipped)).catch(() => undefined);
    this.#isInflating = false;
    if (this.#isClosed) return;
    if (!data) return this.#fail(violation("it sent a gzip chunk that does not inflate to its length"));
    const wireBytes = gzipped.byteLength;
    this.#listener.onChunk(wireBytes);
    this.#listener.input({
      type: "frame",
      peer: this.#peer,
      frame: { ...frame, type: "chunk", data },
      wireBytes,
    });
    while (!this.#isInflating) {
      const next = this.#waiting.shift();
      if (!next) return this.#onDrained?.();
      this.#waitingBytes -= FRAME_BYTES + next.byteLength;
      this.#decode(next);
    }
  }

  #fail(error: RivuletError): void {
    this.close();
    this.#listener.input({ type: "malformed", peer: this.#peer, error });
  }
}
