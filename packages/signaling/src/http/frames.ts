import { lengthOf, type WireMessage, type WirePart } from "../outgoing.ts";

/** The TCP or TLS socket beneath a WebSocket. */
export interface RawSocket {
  /** Bytes that were written and that the socket still holds. */
  readonly writableLength: number;
  write(bytes: Uint8Array): unknown;
  write(text: string, encoding: "latin1"): unknown;
}

/*
 * RFC 6455 §5.2, a final text frame from a server, which is not masked:
 *
 *   0x81 | length < 126 ...................... | payload
 *   0x81 | 126 | length, 16 bits, big-endian   | payload
 *   0x81 | 127 | length, 64 bits, big-endian   | payload
 */
const FINAL_TEXT = 0x81;

/** The length of a message's frame. */
function frameBytes(message: WireMessage): number {
  const length = lengthOf(message);
  return length + (length < 126 ? 2 : length < 0x10000 ? 4 : 10);
}

/** Nearly all writes fit: a `ClientSocket` flushes at 16 KiB. */
const SHARED_BYTES = 32 * 1024;
/** Frames are joined here for all sockets, as the system usually accepts a write immediately. */
let shared = Buffer.allocUnsafeSlow(SHARED_BYTES);

/** Whole frames for one socket, which leave in one write. `ws` writes each by itself. */
export class Frames {
  readonly #messages: WireMessage[];
  #bytes: number;

  constructor(first: WireMessage) {
    this.#messages = [first];
    this.#bytes = frameBytes(first);
  }

  get bytes(): number {
    return this.#bytes;
  }

  add(message: WireMessage): void {
    this.#messages.push(message);
    this.#bytes += frameBytes(message);
  }

  /**
   * Writes without allocating. Returns true when the socket could not send everything immediately: it keeps the
   * buffer then, which is much larger than most writes, so it should get copies from now on.
   */
  lendTo(socket: RawSocket): boolean {
    const buffer = this.#joined();
    socket.write(buffer.subarray(0, this.#bytes));
    if (socket.writableLength === 0) return false;
    if (buffer === shared) shared = Buffer.allocUnsafeSlow(SHARED_BYTES);
    return true;
  }

  /** Writes a string, which holds no memory but its own while it waits in the socket. */
  copyTo(socket: RawSocket): void {
    socket.write(this.#joined().toString("latin1", 0, this.#bytes), "latin1");
  }

  #joined(): Buffer {
    const buffer = this.#bytes <= SHARED_BYTES ? shared : Buffer.allocUnsafeSlow(this.#bytes);
    let at = 0;
    for (const message of this.#messages) {
      at = putHeader(buffer, at, lengthOf(message));
      if (typeof message === "string") at = put(buffer, at, message);
      else for (const part of message) at = put(buffer, at, part);
    }
    return buffer;
  }
}

/** Returns where the header ends. */
function putHeader(buffer: Buffer, at: number, length: number): number {
  buffer[at] = FINAL_TEXT;
  buffer[at + 1] = length < 126 ? length : length < 0x10000 ? 126 : 127;
  if (length < 126) return at + 2;
  if (length < 0x10000) return buffer.writeUInt16BE(length, at + 2);
  return buffer.writeBigUInt64BE(BigInt(length), at + 2);
}

/** Returns where the part ends. */
function put(buffer: Buffer, at: number, part: WirePart): number {
  if (typeof part === "string") return at + buffer.write(part, at, "latin1");
  buffer.set(part, at);
  return at + part.length;
}
