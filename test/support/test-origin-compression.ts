import type { IncomingMessage } from "node:http";
import { gzipSync } from "node:zlib";
import type { StaticFile } from "./static-files.ts";

/** Media is compressed already. */
const WORTH_IT = /^(text\/|application\/(json|vnd\.apple\.mpegurl|dash\+xml)|image\/svg)/;
const MAX_KEPT = 64;

/** Caches compressed text files, as a CDN does. */
export class CompressedFiles {
  readonly #files = new Map<string, StaticFile>();

  /** The file for a client that accepts gzip; uncompressed for a range request, or when compression gains nothing. */
  async of(file: StaticFile, { url, headers }: IncomingMessage): Promise<StaticFile> {
    const takesGzip = String(headers["accept-encoding"] ?? "").includes("gzip");
    if (!takesGzip || headers.range !== undefined || !WORTH_IT.test(file.mediaType)) return file;
    // An ETag is unique only for one URL: a build writes files of equal size in the same millisecond.
    const key = `${url} ${file.etag}`;
    let compressed = this.#files.get(key);
    if (!compressed) {
      compressed = await compress(file);
      this.#files.set(key, compressed);
      for (const oldest of this.#files.keys()) {
        if (this.#files.size <= MAX_KEPT) break;
        this.#files.delete(oldest);
      }
    }
    return compressed;
  }
}

async function compress(file: StaticFile): Promise<StaticFile> {
  const parts: Uint8Array[] = [];
  for await (const part of file.read(0, file.sizeBytes, file.sizeBytes || 1)) parts.push(part);
  const bytes = gzipSync(Buffer.concat(parts), { level: 9 });
  return {
    ...file,
    sizeBytes: bytes.byteLength,
    etag: file.etag.replace(/"$/, '-gzip"'),
    contentEncoding: "gzip",
    async *read(start, end, blockBytes) {
      for (let at = start; at < end; at += blockBytes)
        yield bytes.subarray(at, Math.min(end, at + blockBytes));
    },
  };
}
