import { type BigIntStats, constants } from "node:fs";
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

/** What tells a file's versions apart, without opening it. Undefined if it is not there. */
export async function fileTag(folder: string, rest: string): Promise<string | undefined> {
  try {
    return tagOf(await stat(join(folder, decodeURIComponent(fileName(rest))), { bigint: true }));
  } catch (error) {
    // `hashFile` says what else is wrong.
    return (error as NodeJS.ErrnoException).code === "ENOENT" ? undefined : "unreadable";
  }
}

/** A query is ignored. */
export function fileName(rest: string): string {
  return rest.replace(/\?.*/s, "");
}

export function notInFolder(rest: string, why: string): Failure {
  return failed(
    "origin-map-mismatch",
    `${quoted(fileName(rest))} ${why} in the folder of --origin-map. Check its prefix and target.`,
  );
}

function tagOf({ ino, size, ctimeNs }: BigIntStats): string {
  return `"${ino}-${size}-${ctimeNs}"`;
}

/** Hashes a file of a mapped folder, or as much of a byte range as it has. Never rejects. */
export async function hashFile(read: FileRead): Promise<Hashed | Failure> {
  const { folder, range, maxBytes, onBytes } = read;
  const name = fileName(read.rest);
  const missing = (why: string) => notInFolder(name, why);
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
      const start = range?.offset ?? 0;
      const sizeBytes = Math.min(range?.sizeBytes ?? fileBytes, fileBytes - start);
      if (sizeBytes > maxBytes)
        return failed("resource-too-large", `${quoted(name)} exceeds ${maxBytes} bytes.`);
      const pieces = new PieceDigest(Math.max(0, sizeBytes));
      // nginx-rtmp writes empty segments after a bad connection.
      const chunks =
        sizeBytes > 0 ? file.createReadStream({ start, end: start + sizeBytes - 1, autoClose: false }) : [];
      for await (const chunk of chunks) {
        onBytes(chunk.length);
        pieces.write(chunk);
      }
      const objection = read.inspect(pieces);
      if (objection) return objection;
      const outcome = { type: "digested", digest: await pieces.finish(), mediaType: undefined } as const;
      return {
        outcome,
        validators: { etag: tagOf(stats), lastModified: undefined },
        modifiedAt: Number(stats.mtimeMs),
      };
    } finally {
      await file.close();
    }
  } catch (error) {
    return missing(`cannot be read (${(error as NodeJS.ErrnoException).code ?? "malformed name"})`);
  }
}
