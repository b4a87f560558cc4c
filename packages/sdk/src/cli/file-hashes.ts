import { type FileHandle, open, stat } from "node:fs/promises";
import { RivuletError } from "../base/errors.ts";
import { mediaTypeOf } from "../base/http.ts";
import { HASH_BYTES } from "../content/limits.ts";
import { pieceBytesFor, type Resource } from "../content/manifest.ts";
import { merkleRoot } from "../content/merkle.ts";
import { fingerprint, type ListedFile, unreadable } from "../platform/node/listed-file.ts";
import { sha256, syncSha256 } from "../platform/node/sha256.ts";
import { readAhead, readFully } from "../share/terminal/file-reads.ts";

interface HashOptions {
  readonly file: ListedFile;
  readonly signal: AbortSignal;
  /** Called with the number of bytes that were hashed since the last call. */
  readonly onBytes: (bytes: number) => void;
}

/**
 * Hashes a file for a manifest.
 * @throws RivuletError `file-unreadable` when it cannot be read, has changed since it was listed, or the signal is aborted.
 */
export async function hashResource({ file, signal, onBytes }: HashOptions): Promise<Resource> {
  const { path, name, location, sizeBytes } = file;
  const pieceBytes = pieceBytesFor(sizeBytes);
  let handle: FileHandle | undefined;
  try {
    const pieceCount = Math.ceil(sizeBytes / pieceBytes);
    const pieces = readAhead(pieceCount, Math.min(pieceBytes, sizeBytes), async (piece, buffer) => {
      handle ??= await open(location);
      const bytes = buffer.subarray(0, sizeBytes - piece * pieceBytes);
      if (!(await readFully(handle, bytes, piece * pieceBytes))) throw changed(file);
      return { piece, bytes };
    });
    const hashes = new Uint8Array(pieceCount * HASH_BYTES);
    for await (const { piece, bytes } of pieces) {
      signal.throwIfAborted();
      hashes.set(syncSha256(bytes), piece * HASH_BYTES);
      onBytes(bytes.byteLength);
    }
    // A hash of old and new bytes together would make every visitor refuse the file.
    if (fingerprint(await stat(location, { bigint: true })) !== file.fingerprint) throw changed(file);
    const root = await merkleRoot(hashes, sha256);
    return { path, sizeBytes, pieceBytes, mediaType: mediaTypeOf(name), root, hashes };
  } catch (cause) {
    throw unreadable(`"${name}"`, cause);
  } finally {
    await handle?.close();
  }
}

function changed(file: ListedFile): RivuletError {
  return new RivuletError(
    "file-unreadable",
    `"${file.name}" changed while it was read. Run this again when nothing is writing to it.`,
  );
}
