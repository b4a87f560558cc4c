import { concatBytes } from "../../base/bytes.ts";
import type { FileStream } from "./file-stream.ts";
import { uint32 } from "./messages.ts";

/*
 * What is left of a piece without the files that the sender has lost. Its hash no longer verifies it, so it is signed itself.
 *
 *   count (4) | the index of each omitted file (4), ascending | the piece's bytes of all other files
 */
export interface Remainder {
  /** The whole piece, with zeros in place of the omitted files. */
  readonly bytes: Uint8Array;
  readonly omitted: ReadonlySet<number>;
}

export function writeRemainder(stream: FileStream, piece: number, { bytes, omitted }: Remainder): Uint8Array {
  const spans = stream.spansOf(piece);
  return concatBytes([
    uint32(omitted.size),
    ...spans.filter(({ file }) => omitted.has(file)).map(({ file }) => uint32(file)),
    ...spans
      .filter(({ file }) => !omitted.has(file))
      .map(({ offset, from, to }) => bytes.subarray(offset, offset + to - from)),
  ]);
}

/** Undefined when it does not fit the piece. */
export function readRemainder(stream: FileStream, piece: number, body: Uint8Array): Remainder | undefined {
  const view = new DataView(body.buffer, body.byteOffset, body.byteLength);
  const spans = stream.spansOf(piece);
  const count = body.byteLength < 4 ? 0 : view.getUint32(0);
  let at = 4 + 4 * count;
  if (count === 0 || count >= spans.length || at > body.byteLength) return undefined;
  const omitted = new Set(Array.from({ length: count }, (_, index) => view.getUint32(4 + 4 * index)));
  const kept = spans.filter(({ file }) => !omitted.has(file));
  if (kept.length !== spans.length - count) return undefined;
  const bytes = new Uint8Array(stream.lengthOf(piece));
  for (const { offset, from, to } of kept) {
    bytes.set(body.subarray(at, at + to - from), offset);
    at += to - from;
  }
  return at === body.byteLength ? { bytes, omitted } : undefined;
}
