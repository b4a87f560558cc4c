import { createHash } from "node:crypto";
import { type FileHandle, open, stat } from "node:fs/promises";
import { RivuletError } from "../base/errors.ts";
import { mediaTypeOf } from "../base/http.ts";
import { HASH_BYTES } from "../content/limits.ts";
import { pieceBytesFor, type Resource } from "../content/manifest.ts";
import { merkleRoot } from "../content/merkle.ts";
import { fingerprint, type ListedFile, unreadable } from "../platform/node/listed-file.ts";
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
export async function hashResource(options: HashOptions): Promise<Resource> {
  const { file } = options;
  const { path, name, location, sizeBytes } = file;
  const pieceBytes = pieceBytesFor(sizeBytes);
  let handle: FileHandle | undefined;
  try {
    if (sizeBytes > 0) handle = await open(location);
    const hashes = handle ? await hashPieces(handle, options, pieceBytes) : new Uint8Array();
    // A hash of old and new bytes together would make every visitor refuse the file.
    if (fingerprint(await stat(location, { bigint: true })) !== file.fingerprint) throw changed(file);
    const root = await merkleRoot(hashes, async (bytes) => createHash("sha256").update(bytes).digest());
    return { path, sizeBytes, pieceBytes, mediaType: mediaTypeOf(name), root, hashes };
  } catch (cause) {
    throw unreadable(`"${name}"`, cause);
  } finally {
    await handle?.close();
  }
}

/** Returns the SHA-256 of each piece, one after the other. */
async function hashPieces(
  handle: FileHandle,
  { file, signal, onBytes }: HashOptions,
  pieceBytes: number,
): Promise<Uint8Array> {
  const pieceCount = Math.ceil(file.sizeBytes / pieceBytes);
  const pieces = readAhead(pieceCount, Math.min(pieceBytes, file.sizeBytes), async (piece, buffer) => {
    const position = piece * pieceBytes;
    const bytes = buffer.subarray(0, file.sizeBytes - position);
    if (!(await readFully(handle, bytes, position))) throw changed(file);
    return bytes;
  });
  const hashes = new Uint8Array(pieceCount * HASH_BYTES);
  let end = 0;
  for await (const bytes of pieces) {
    signal.throwIfAborted();
    hashes.set(createHash("sha256").update(bytes).digest(), end);
    end += HASH_BYTES;
    onBytes(bytes.byteLength);
  }
  return hashes;
}

function changed(file: ListedFile): RivuletError {
  return new RivuletError(
    "file-unreadable",
    `"${file.name}" changed while it was read. Run this again when nothing is writing to it.`,
  );
}
