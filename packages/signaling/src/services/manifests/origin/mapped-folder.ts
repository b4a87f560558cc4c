import { stat } from "node:fs/promises";
import { basename, isAbsolute, join, relative, resolve, sep } from "node:path";
import { MIB, type NamedSegment } from "@rivulet/sdk/content";
import { badOption } from "../../../config/option-names.ts";
import { type Failure, failed } from "../common/failure.ts";
import { quoted, stripQuery } from "../common/quoting.ts";
import { privateName } from "./disclosure.ts";
import { type FileStats, type FolderThreads, HUNG } from "./folder-threads.ts";

/** The main thread hashes so much at a time. */
const CHUNK_BYTES = MIB;

interface FileRead {
  readonly range?: NamedSegment["range"];
  readonly maxBytes: number;
  /** A file that is replaced between two chunks cannot be read. */
  readonly chunkBytes?: number;
  /** If the file still has it, nothing is received. Unlike `tagOf`, this opens the file, so NFS revalidates it. */
  readonly knownTag?: string | undefined;
  /** Called before the first byte, with their number. The function that it returns is called with each chunk. */
  receive(sizeBytes: number): (chunk: Uint8Array) => void;
}

/** A folder that is the target of `--origin-map`. `rest`: a percent-encoded path below it, whose query is ignored. */
export class MappedFolder {
  readonly #path: string;
  readonly #threads: FolderThreads;

  /** @throws RivuletError `bad-option` unless the path is a folder. */
  static async open(path: string, threads: FolderThreads): Promise<MappedFolder> {
    const found = await stat(path).catch(() => undefined);
    if (!found?.isDirectory())
      throw badOption(`--origin-map names ${quoted(resolve(path))}, which is not a folder.`);
    return new MappedFolder(path, threads);
  }

  private constructor(path: string, threads: FolderThreads) {
    this.#path = path;
    this.#threads = threads;
  }

  /** What tells a file's versions apart, without opening it. Undefined if it is not there. */
  async tagOf(rest: string): Promise<string | undefined> {
    try {
      return (await this.#threads.call(this.#path, "stat", this.#pathOf(rest))).tag;
    } catch (error) {
      // `read` says what else is wrong.
      return (error as NodeJS.ErrnoException).code === "ENOENT" ? undefined : "unreadable";
    }
  }

  /** Reads a file, or as much of a byte range as it has. Never rejects. */
  async read(rest: string, request: FileRead): Promise<FileStats | Failure> {
    const { range, maxBytes, chunkBytes = CHUNK_BYTES, knownTag, receive } = request;
    const name = quoted(stripQuery(rest));
    try {
      // The folder itself may be a link that a deployment switches.
      const [root = "", path = ""] = await this.#threads.call(
        this.#path,
        "realpaths",
        this.#path,
        this.#pathOf(rest),
      );
      const inside = relative(root, path);
      if (inside.split(sep)[0] === ".." || isAbsolute(inside))
        return notInFolder(rest, "is a link to a file that is not");
      const refusal = privateName(basename(path), false);
      if (refusal) return { ...refusal, message: `${name} is a link to a key or a dotfile.` };
      const start = range?.offset ?? 0;
      const most = range?.sizeBytes ?? Number.POSITIVE_INFINITY;
      const { bytes, ...stats } = await this.#threads.call(
        this.#path,
        "read",
        path,
        start,
        Math.min(most, chunkBytes),
        knownTag,
      );
      if (!stats.isFile) return notInFolder(rest, "is not a file");
      if (stats.tag === knownTag) return stats;
      const sizeBytes = Math.max(0, Math.min(most, stats.sizeBytes - start));
      if (sizeBytes > maxBytes) return failed("resource-too-large", `${name} exceeds ${maxBytes} bytes.`);
      const take = receive(sizeBytes);
      take(bytes);
      for (let done = bytes.length; done < sizeBytes;) {
        const next = await this.#threads.call(
          this.#path,
          "read",
          path,
          start + done,
          Math.min(sizeBytes - done, chunkBytes),
        );
        if (next.inode !== stats.inode || next.bytes.length === 0)
          return failed("resource-missing", `${name} was replaced while it was read.`);
        take(next.bytes);
        done += next.bytes.length;
      }
      return stats;
    } catch (error) {
      const { code = "malformed name" } = error as NodeJS.ErrnoException;
      return code === HUNG
        ? failed(
            "origin-timeout",
            `The folder of --origin-map with ${name} does not respond. Check its mount.`,
          )
        : notInFolder(rest, `cannot be read (${code})`);
    }
  }

  /** Also closes the folders that share its threads. */
  close(): void {
    this.#threads.close();
  }

  #pathOf(rest: string): string {
    return join(this.#path, decodeURIComponent(stripQuery(rest)));
  }
}

export function notInFolder(rest: string, why: string): Failure {
  return failed(
    "origin-map-mismatch",
    `${quoted(stripQuery(rest))} ${why} in the folder of --origin-map. Check its prefix and target.`,
  );
}
