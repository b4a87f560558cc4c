import type { FileHandle } from "node:fs/promises";

/** Fills `bytes` with what the file has from `position` on; false when the file ends before. */
export async function readFully(handle: FileHandle, bytes: Uint8Array, position: number): Promise<boolean> {
  for (let filled = 0; filled < bytes.byteLength;) {
    const { bytesRead } = await handle.read(bytes, filled, bytes.byteLength - filled, position + filled);
    if (bytesRead === 0) return false;
    filled += bytesRead;
  }
  return true;
}

/**
 * Yields the results of `read` for each piece in order, and reads one piece while the caller hashes the one before. There
 * are only two buffers for all pieces, so the bytes of a piece are valid until the next is requested.
 */
export async function* readAhead<T>(
  pieceCount: number,
  maxPieceBytes: number,
  read: (piece: number, buffer: Uint8Array) => Promise<T>,
): AsyncGenerator<T> {
  const buffers = Array.from({ length: Math.min(2, pieceCount) }, () =>
    Buffer.allocUnsafeSlow(maxPieceBytes),
  );
  const start = (piece: number) => {
    if (piece >= pieceCount) return undefined;
    const reading = read(piece, buffers[piece % 2] as Buffer);
    // It is awaited when the next piece is requested; until then a failure must not count as unhandled.
    reading.catch(() => undefined);
    return reading;
  };
  let next = start(0);
  try {
    for (let piece = 0; piece < pieceCount; piece++) {
      const current = (await next) as T;
      next = start(piece + 1);
      yield current;
    }
  } finally {
    // The caller may close the files now.
    await next?.catch(() => undefined);
  }
}
