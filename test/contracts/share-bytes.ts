import { concatBytes } from "#sdk/base/bytes.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import { FileStream, type SharedFile } from "#sdk/share/format/file-stream.ts";

export { same } from "./same-bytes.ts";

/*
 * Used by the suites for sources and sinks of shares. They run under node:test and in browsers, so they have assertions
 * of their own.
 */

/** A file to share, with its bytes. */
export interface Given {
  readonly path: string;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/** Different bytes for each seed. */
export function bytesFor(seed: number, length: number): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at++) bytes[at] = seed * 97 + at * 31 + (at >> 8) * 7;
  return bytes;
}

/** Files that cross the borders of pieces in every way, with empty ones at the start, at the end and between. */
export const CROSSING: readonly Given[] = [
  { path: "nothing.txt", bytes: bytesFor(0, 0) },
  { path: "trip/one.jpg", bytes: bytesFor(1, 2500) },
  { path: "trip/two.jpg", bytes: bytesFor(2, 500) },
  { path: "trip/void", bytes: bytesFor(3, 0) },
  { path: "trip/day 2/三.txt", bytes: bytesFor(4, 1) },
  { path: "trip/day 2/é.txt", bytes: bytesFor(5, 999) },
  { path: "film.mp4", bytes: bytesFor(6, 7321) },
  { path: "end", bytes: bytesFor(7, 0) },
];

/** Several times more files in a piece than are kept open. */
export const TINY: readonly Given[] = Array.from({ length: 300 }, (_, at) => ({
  path: `many/${at}`,
  bytes: bytesFor(at, at % 150),
}));

export const MODIFIED_AT = Date.UTC(2021, 5, 4, 3, 2, 1);

/** The files as one stream. */
export function streamOf(files: readonly Given[], pieceBytes: number): FileStream {
  const shared: SharedFile[] = files.map(({ path, bytes }) => ({
    path,
    sizeBytes: bytes.byteLength,
    modifiedAt: MODIFIED_AT,
  }));
  return new FileStream(shared, pieceBytes);
}

/** The expected pieces of the stream. */
export function piecesOf(files: readonly Given[], pieceBytes: number): Uint8Array<ArrayBuffer>[] {
  const whole = new Uint8Array(concatBytes(files.map(({ bytes }) => bytes)));
  const count = Math.ceil(whole.byteLength / pieceBytes);
  return Array.from({ length: count }, (_, piece) =>
    whole.slice(piece * pieceBytes, (piece + 1) * pieceBytes),
  );
}

export function equal<T>(found: T, expected: T): void {
  if (found !== expected) throw new Error(`expected ${expected}, found ${found}`);
}

/** Returns the error of a promise that must fail with this code. */
export async function failure(code: string, doing: Promise<unknown>): Promise<RivuletError> {
  const error = await doing.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  if (!(error instanceof RivuletError)) throw new Error(`expected ${code}, found ${error}`);
  equal(error.code, code);
  return error;
}
