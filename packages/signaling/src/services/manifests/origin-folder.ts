import { constants } from "node:fs";
import { open, realpath, stat } from "node:fs/promises";
import { basename, isAbsolute, join, relative, resolve, sep } from "node:path";
import { badOption } from "../../config/option-names.ts";
import { quoted } from "./allowed-origins.ts";
import { privateName } from "./disclosure.ts";
import { type Failure, failed } from "./failure.ts";
import { type Hashed, PieceDigest } from "./piece-digest.ts";
import type { ByteRange } from "./presentation.ts";

interface FileRead {
  /** The target of a mapping. */
  readonly folder: string;
  /** Below it, percent-encoded. A query is ignored. */
  readonly rest: string;
  readonly range: ByteRange | undefined;
  /** Returned if the file has not changed since. */
  readonly expected: Hashed | undefined;
  readonly maxBytes: number;
  readonly onBytes: (bytes: number) => void;
  /** Called with what was read. A failure withholds its digest. */
  readonly inspect: (pieces: PieceDigest) => Failure | undefined;
}

/** @throws RivuletError `bad-option` unless the path is a folder. */
export async function checkFolder(path: string): Promise<void> {
  const found = await stat(path).catch(() => undefined);
  if (!found?.isDirectory())
    throw badOption(`--origin-map names ${quoted(resolve(path))}, which is not a folder.`);
}

/** Hashes a file of a mapped folder, or a byte range of it. Never rejects. */
export async function hashFile(read: FileRead): Promise<Hashed | Failure> {
  const { folder, range, expected, maxBytes, onBytes } = read;
  const name = read.rest.replace(/\?.*/s, "");
  const missing = (why: string) =>
    failed(
      "origin-map-mismatch",
      `${quoted(name)} ${why} in the folder of --origin-map. Check its prefix and target.`,
    );
  try {
    // The folder itself may be a link that a deployment switches.
    const root = await realpath(folder);
    const path = await realpath(join(root, decodeURIComponent(name)));
    const inside = relative(root, path);
    if (inside.split(sep)[0] === ".." || isAbsolute(inside))
      return missing("is a link to a file that is not");
    const refusal = privateName(basename(path), false);
    if (refusal) return { ...refusal, message: `${quoted(name)} is a link to a key or a dotfile.` };
    // Opening a named pipe would otherwise block.
    const file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const stats = await file.stat({ bigint: true });
      if (!stats.isFile()) return missing("is not a file");
      const fileBytes = Number(stats.size);
      const etag = `"${stats.ino}-${stats.size}-${stats.ctimeNs}"`;
      if (expected?.validators.etag === etag) return expected;
      const start = range?.offset ?? 0;
      const sizeBytes = Math.min(range?.sizeBytes ?? fileBytes, fileBytes - start);
      if (sizeBytes <= 0) return missing("does not have these bytes");
      if (sizeBytes > maxBytes)
        return failed("resource-too-large", `${quoted(name)} exceeds ${maxBytes} bytes.`);
      const pieces = new PieceDigest(sizeBytes);
      for await (const chunk of file.createReadStream({
        start,
        end: start + sizeBytes - 1,
        autoClose: false,
      })) {
        onBytes(chunk.length);
        pieces.write(chunk);
      }
      const objection = read.inspect(pieces);
      if (objection) return objection;
      const outcome = { type: "digested", digest: await pieces.finish(), mediaType: undefined } as const;
      return { outcome, validators: { etag, lastModified: undefined } };
    } finally {
      await file.close();
    }
  } catch (error) {
    return missing(`cannot be read (${(error as NodeJS.ErrnoException).code ?? "malformed name"})`);
  }
}
