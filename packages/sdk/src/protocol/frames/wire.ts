import { fromHex, toHex } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { MAX_FRAME_BYTES } from "../limits.ts";
import type { PieceRun } from "../piece-run.ts";

/*
 * Every frame starts with the same eight bytes. All numbers are big-endian.
 *
 *   0        1        2                 4                                   8
 *   +--------+--------+--------+--------+--------+--------+--------+--------+----
 *   | type   | 0      | handle          | request                           | body
 *   +--------+--------+--------+--------+--------+--------+--------+--------+----
 *
 * handle   which content the frame is about, as its sender numbered it in an open frame; 0: the connection itself
 * request  identifies a request, and is repeated in its response; otherwise 0
 */
export interface FrameHeader {
  readonly handle: number;
  readonly request: number;
}

/** How the body of one type of frame is written and read. */
export interface FrameCodec<Frame extends FrameHeader & { readonly type: string }> {
  readonly type: Frame["type"];
  /** The type's byte. */
  readonly code: number;
  write(body: FrameWriter, frame: Frame): void;
  /** Throws `frame-malformed`. */
  read(body: FrameReader): Omit<Frame, "type" | keyof FrameHeader>;
}

/** A scratch buffer for all frames: allocating one per frame would cost more than the rest of sending it. */
const SCRATCH = new Uint8Array(MAX_FRAME_BYTES);

/** Writes the header, then the body in order. */
export class FrameWriter {
  #length = 0;

  constructor(code: number, { handle, request }: FrameHeader) {
    this.uint(1, code).uint(1, 0).uint(2, handle).uint(4, request);
  }

  /** What was written; valid until the next frame is. */
  get bytes(): Uint8Array {
    return SCRATCH.subarray(0, this.#length);
  }

  /** A number of `width` bytes. */
  uint(width: number, value: number): this {
    let at = this.#grow(width);
    while (width-- > 0) SCRATCH[at++] = value >>> (8 * width);
    return this;
  }

  /** The bytes of an id in hex. */
  id(id: string): this {
    return this.raw(fromHex(id));
  }

  /** Throws `frame-too-large`. */
  raw(bytes: Uint8Array): this {
    SCRATCH.set(bytes, this.#grow(bytes.byteLength));
    return this;
  }

  /** Returns where the next bytes go. */
  #grow(bytes: number): number {
    checkSize(this.#length + bytes);
    this.#length += bytes;
    return this.#length - bytes;
  }
}

/** Reads a frame in order; reading past its end throws `frame-malformed`. */
export class FrameReader {
  readonly code: number;
  readonly header: FrameHeader;
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.code = this.uint(1);
    if (this.uint(1) !== 0) throw malformed("reserved byte set");
    this.header = { handle: this.uint(2), request: this.uint(4) };
  }

  /** Bytes that were not read yet. */
  get left(): number {
    return this.#bytes.byteLength - this.#at;
  }

  /** A number of `width` bytes. */
  uint(width: number): number {
    let value = 0;
    for (let at = this.#skip(width); at < this.#at; at++) value = value * 256 + (this.#bytes[at] as number);
    return value;
  }

  /** An id of `length` bytes; `parse` takes it in hex. */
  id<Id>(length: number, parse: (hex: string) => Id): Id {
    return parse(toHex(this.raw(length)));
  }

  /** The next bytes: a view, not a copy. */
  raw(length: number): Uint8Array {
    return this.#bytes.subarray(this.#skip(length), this.#at);
  }

  /** All that is left, as items of `itemBytes` bytes. */
  list<Item>(itemBytes: number, maxItems: number, read: () => Item): Item[] {
    const length = this.left / itemBytes;
    if (!Number.isInteger(length) || length > maxItems) throw malformed("bad list length");
    return Array.from({ length }, read);
  }

  /** Returns where the next bytes start. */
  #skip(length: number): number {
    if (length > this.left) throw malformed("too short");
    this.#at += length;
    return this.#at - length;
  }
}

/** One of a few values as one byte: 1 for the first of them. */
export function writeOneOf(body: FrameWriter, values: readonly string[], value: string): void {
  body.uint(1, values.indexOf(value) + 1);
}

export function readOneOf<Value>(body: FrameReader, values: readonly Value[]): Value {
  const value = values[body.uint(1) - 1];
  if (!value) throw malformed("unknown reason");
  return value;
}

export function readFlag(body: FrameReader): boolean {
  const flag = body.uint(1);
  if (flag > 1) throw malformed("unknown flag");
  return flag === 1;
}

/** Runs of pieces fill the rest of a frame: the first piece and the count of each, as u32. */
export function writeRuns(body: FrameWriter, runs: readonly PieceRun[]): void {
  for (const { first, count } of runs) body.uint(4, first).uint(4, count);
}

export function readRuns(body: FrameReader, maxRuns: number): PieceRun[] {
  return body.list(8, maxRuns, () => ({ first: body.uint(4), count: body.uint(4) }));
}

/** Throws `frame-too-large` for the length of a frame that no peer accepts. */
export function checkSize(bytes: number): void {
  if (bytes > MAX_FRAME_BYTES)
    throw new RivuletError("frame-too-large", `A frame of ${bytes} bytes is over the limit.`);
}

export function malformed(what: string): RivuletError {
  return new RivuletError("frame-malformed", `Malformed frame: ${what}.`);
}
