import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { firstByteOf } from "../../bodies/resumable-body.ts";
import { deferred } from "../../platform/timers.ts";

/** About what a browser's own buffers hold beyond those of its player. */
export const MAX_UNREAD_BYTES = 8 * MIB;
/** The limit of memory for a response that no other may be able to continue. */
export const MAX_KEPT_BYTES = 64 * MIB;

interface ReadAheadParts {
  /** A response that is too far ahead ends at a multiple of this. */
  readonly pieceBytes: number;
  /** False while no other response could continue this one. */
  readonly mayEnd: () => boolean;
  /** Called with the size of each chunk that arrives. */
  readonly onRead: (bytes: number) => void;
}

/**
 * The origin's response to a player, which reads only as fast as it plays. Browsers give `fetch` no backpressure: they would
 * download the whole film. So the response is read as it arrives, and cancelled when it is far ahead.
 */
export class ReadAhead {
  /** Its body ends, without an error, where the origin's was cancelled. */
  readonly response: Response;
  /** The byte of the file after those that have arrived. */
  position: number;
  isOpen = true;
  readonly #reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  readonly #unread: Uint8Array[] = [];
  readonly #start: number;
  readonly #since = performance.now();
  #arrivedAt = Number.NaN;
  #unreadBytes = 0;
  #failure: { readonly error: unknown } | undefined;
  #change = deferred();

  constructor(origin: Response, parts: ReadAheadParts) {
    this.#start = this.position = firstByteOf(origin.headers);
    this.#reader = origin.body?.getReader();
    const source: UnderlyingDefaultSource<Uint8Array> = {
      pull: (controller) => this.#pull(controller),
      cancel: () => this.stop(),
    };
    this.response = new Response(new ReadableStream(source, { highWaterMark: 0 }), origin);
    void this.#read(parts)
      .catch((error: unknown) => {
        this.#failure = { error };
      })
      .then(() => this.stop());
  }

  /** When this response would have got to a byte of the file, by `performance.now()`. NaN before its first bytes. */
  timeOf(position: number): number {
    const bytesPerSecond = ((this.position - this.#start) * second) / (this.#arrivedAt - this.#since);
    return this.#since + ((position - this.#start) * second) / bytesPerSecond;
  }

  /** Cancels the origin's response. What has arrived can still be read. */
  stop(): void {
    this.isOpen = false;
    this.#reader?.cancel().catch(() => undefined);
    this.#change.resolve();
  }

  async #read({ pieceBytes, mayEnd, onRead }: ReadAheadParts): Promise<void> {
    while (this.isOpen) {
      const { value } = (await this.#reader?.read()) ?? {};
      if (!value || !this.isOpen) return;
      onRead(value.byteLength);
      const restOfPiece = pieceBytes - (this.position % pieceBytes);
      const maxBytes = mayEnd() ? MAX_UNREAD_BYTES : MAX_KEPT_BYTES;
      const isLast = this.#unreadBytes >= maxBytes && value.byteLength >= restOfPiece;
      const chunk = isLast ? value.subarray(0, restOfPiece) : value;
      this.#unread.push(chunk);
      this.#unreadBytes += chunk.byteLength;
      this.position += chunk.byteLength;
      this.#arrivedAt = performance.now();
      this.#change.resolve();
      if (isLast) return;
    }
  }

  async #pull(controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> {
    while (this.isOpen && this.#unread.length === 0) {
      this.#change = deferred();
      await this.#change.promise;
    }
    const chunk = this.#unread.shift();
    this.#unreadBytes -= chunk?.byteLength ?? 0;
    if (chunk) controller.enqueue(chunk);
    else if (this.#failure) controller.error(this.#failure.error);
    else controller.close();
  }
}
