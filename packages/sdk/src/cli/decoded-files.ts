import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { pipeline, type Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { createBrotliDecompress, createGunzip } from "node:zlib";
import { KIB, MIB } from "../base/bytes.ts";
import { mediaTypeOf } from "../base/http.ts";
import { decodedUrl } from "../content/decoded-files.ts";
import { pieceBytesFor, type Resource } from "../content/manifest.ts";
import { merkleRoot } from "../content/merkle.ts";
import { ListedFile } from "../platform/node/listed-file.ts";
import { sha256 } from "../platform/node/sha256.ts";

/** Not archives, which are downloaded as they are. */
const STORED_COMPRESSED = /(?<!\.tar)\.(br|gz|unityweb)$/i;
/** Peers are not asked for smaller files. */
const MIN_STORED_BYTES = 16 * KIB;
/** No page holds more in memory. */
const MAX_DECODED_BYTES = 2048 * MIB;

/** Whether a file is a compressed copy of another, which servers send under that one's URL. */
export function isCompressedCopy(path: string, paths: Pick<ReadonlySet<string>, "has">): boolean {
  return STORED_COMPRESSED.test(path) && paths.has(path.replace(STORED_COMPRESSED, ""));
}

/** Adds the decoded form of each file that is stored compressed (content/decoded-files.ts). Sorted by path, as `files` is. */
export function withDecodedFiles(files: readonly ListedFile[]): readonly ListedFile[] {
  const stored = files.filter(
    ({ path, sizeBytes }) =>
      sizeBytes > MIN_STORED_BYTES && sizeBytes < MAX_DECODED_BYTES && STORED_COMPRESSED.test(path),
  );
  if (stored.length === 0) return files;
  const paths = new Set(files.map(({ path }) => path));
  const decoded = stored
    .filter(({ path }) => !isCompressedCopy(path, paths))
    .map(
      (file): ListedFile =>
        Object.assign(Object.create(ListedFile.prototype), file, { path: decodedUrl(file.path) }),
    );
  return [...files, ...decoded].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** The bytes that a browser makes of a file in gzip or Brotli. The stream fails for any other file. */
export async function readDecoded(location: string): Promise<Readable> {
  const start = await buffer(createReadStream(location, { end: 1 }));
  const decoder = start.toString("hex") === "1f8b" ? createGunzip() : createBrotliDecompress();
  // An error of either stream reaches the reader.
  return pipeline(createReadStream(location), decoder, () => undefined);
}

/** Undefined for a file that cannot be decoded, or is too large. Its stored form is hashed too, which reports other errors. */
export async function hashDecoded({ path, name, location }: ListedFile): Promise<Resource | undefined> {
  // The piece length depends on the size.
  let sizeBytes = 0;
  const hashes: Buffer[] = [];
  try {
    for await (const chunk of await readDecoded(location)) {
      sizeBytes += chunk.length;
      if (sizeBytes > MAX_DECODED_BYTES) return undefined;
    }
    for await (const hash of pieceHashes(await readDecoded(location), pieceBytesFor(sizeBytes)))
      hashes.push(hash);
  } catch {
    return undefined;
  }
  const pieceBytes = pieceBytesFor(sizeBytes);
  if (sizeBytes === 0 || hashes.length !== Math.ceil(sizeBytes / pieceBytes)) return undefined;
  const all = Buffer.concat(hashes);
  const root = await merkleRoot(all, sha256);
  const mediaType = mediaTypeOf(name.replace(STORED_COMPRESSED, ""));
  return { path, sizeBytes, pieceBytes, mediaType, root, hashes: all };
}

async function* pieceHashes(chunks: AsyncIterable<Buffer>, pieceBytes: number): AsyncGenerator<Buffer> {
  let [hash, filled] = [createHash("sha256"), 0];
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + pieceBytes - filled);
      hash.update(part);
      at += part.length;
      filled = (filled + part.length) % pieceBytes;
      if (filled > 0) continue;
      yield hash.digest();
      hash = createHash("sha256");
    }
  if (filled > 0) yield hash.digest();
}
