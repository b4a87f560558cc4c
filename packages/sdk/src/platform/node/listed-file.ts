import type { BigIntStats } from "node:fs";
import { asRivuletError, type RivuletError } from "../../base/errors.ts";
import { encodePath } from "../../content/url-path.ts";

export type FileStats = Pick<BigIntStats, "dev" | "ino" | "size" | "mtimeNs" | "ctimeNs">;

export class ListedFile implements FileFacts {
  /** As in the manifest: percent-encoded, relative to the folder. */
  readonly path: string;
  /** For people and globs: relative to the folder, with forward slashes. */
  readonly name: string;
  /** Absolute, with symlinks resolved. */
  readonly location: string;
  /** The inode's last change (ctime), ms since 1970. Unlike `modifiedMs`, no program can set it back. */
  readonly changedMs: number;
  readonly device: number;
  readonly inode: bigint;
  readonly sizeBytes: number;
  readonly modifiedMs: number;

  constructor(name: string, location: string, stats: FileStats) {
    this.path = /^[\w./-]*$/.test(name) ? name : encodePath(name.split("/"));
    this.name = name;
    this.location = location;
    this.sizeBytes = Number(stats.size);
    this.modifiedMs = Number(stats.mtimeNs) / 1e6;
    this.changedMs = Number(stats.ctimeNs) / 1e6;
    this.device = Number(stats.dev);
    this.inode = stats.ino;
  }

  /** Formatted on demand, which saves a large listing a tenth of its time. */
  get fingerprint(): string {
    return `${fileIdentity({ dev: this.device, ino: this.inode })}${this.sizeBytes}:${this.modifiedMs}`;
  }
}

export interface FileFacts {
  readonly sizeBytes: number;
  /** Changes when the file is written to or replaced. */
  readonly fingerprint: string;
  /** The last write by the clock of the file's disk, ms since 1970, with fractions. */
  readonly modifiedMs: number;
}

export function fileFacts(stats: FileStats): FileFacts {
  return {
    sizeBytes: Number(stats.size),
    fingerprint: fingerprint(stats),
    modifiedMs: Number(stats.mtimeNs) / 1e6,
  };
}

export function fingerprint(stats: FileStats): string {
  return `${fileIdentity(stats)}${stats.size}:${Number(stats.mtimeNs) / 1e6}`;
}

/** The beginning of a file's fingerprints, which does not change when the file is written to. */
export function fileIdentity(stats: { readonly dev: bigint | number; readonly ino: bigint }): string {
  return `${Number(stats.dev)}:${stats.ino}:`;
}

/** Translates an error of the file system; `what` begins the sentence. */
export function unreadable(what: string, cause: unknown): RivuletError {
  return asRivuletError(cause, "file-unreadable", `${what} cannot be read (${(cause as Error).message}).`);
}
