import { type ByteCache, keyFor } from "../common/cache.ts";
import type { Failure } from "../common/failure.ts";
import type { SharedWork } from "../common/shared-work.ts";
import type { CachingParts } from "../origin/common-parts.ts";
import type { DigestSource, Wanted } from "./digest-source.ts";
import type { StoredDigest } from "./digest-store.ts";
import type { Credential } from "./origin-capabilities.ts";

/** The bytes that one download had. */
export interface Version extends StoredDigest {
  /** That of the download. Undefined for one from disk, and after a redirect to another file, which may be a slate. */
  readonly credential?: Credential | undefined;
  readonly hashedAtMs: number;
  /** That of the live segment for which it was downloaded. */
  readonly sequence?: number | undefined;
  /** `Folder.changes` when it was last confirmed. */
  changes: number;
}

/** What the digest cache shares with the parts that find out which version a URL has. */
export interface VersionParts extends CachingParts {
  readonly source: DigestSource;
  /** By `idOf`, the newest first. */
  readonly versions: ByteCache<readonly Version[]>;
  /** By `idOf`. Others wait for a download, as they will need only a confirmation. */
  readonly downloads: SharedWork<Version | Failure>;
}

/**
 * The same for all viewers' URLs. It names a segment's file in the store. Files may be what no segment may be. What a live playlist
 * has named is kept apart from what clients have, which may have been unfinished.
 */
export function idOf({ name, range, kind, isFinished }: Wanted): string {
  if (kind === "file") return keyFor(kind, name);
  return keyFor(name, range?.offset, range?.sizeBytes) + (isFinished ? " finished" : "");
}

/** Whether a file of this size, if that is known, can have these bytes. */
export function fits({ range }: Wanted, { outcome }: Version, fileBytes: number | undefined): boolean {
  if (fileBytes === undefined) return true;
  return (
    outcome.digest.sizeBytes === (range ? Math.min(range.sizeBytes, fileBytes - range.offset) : fileBytes)
  );
}
