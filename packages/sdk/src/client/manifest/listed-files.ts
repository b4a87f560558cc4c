import { lastOf } from "../../base/compat.ts";
import type { ManifestIndex, ManifestVersion } from "./manifest-index.ts";
import type { UrlRules } from "./url-map.ts";

/** A listed resource, as a site's tabs and its Service Worker know it. A tuple, because there may be many thousands. */
export type ListedFileEntry = readonly [
  /** Without its fragment, each character encoded as `normalizePath` has it. */
  url: string,
  sizeBytes: number,
  pieceBytes: number,
  /** Undefined when the manifest does not say. */
  mediaType: string | undefined,
  /** The Merkle root over the piece hashes. */
  root: Uint8Array,
  /** The SHA-256 of each piece, one after the other. */
  hashes: Uint8Array,
  /** The manifest that lists it. Older stored records lack it. */
  version?: ManifestVersion | undefined,
];

/** What a manifest lists. A stored format: the Service Worker keeps it on disk. */
export interface ListedFiles {
  /** SHA-256 of the manifest, lower-case hex; empty when nothing is listed. */
  readonly content: string;
  /** When the manifest was published, ms since 1970, where its origin says so. */
  readonly publishedAt?: number | undefined;
  /** Which other URLs name these files; undefined: none do. */
  readonly rules?: UrlRules;
  /** True if parts of a split manifest that are not loaded list more files. */
  readonly isSplit?: true;
  readonly entries: readonly ListedFileEntry[];
}

/**
 * The files of a page's manifests, given newest first. A live stream is left out: its segments expire soon, and its player
 * requests them through `fetch`.
 */
export function listedFiles(manifests: readonly ManifestIndex[]): ListedFiles {
  const lasting = manifests.filter(({ geometry }) => !geometry.live);
  const first = lasting.find(({ parts }) => parts.length > 0) ?? lastOf(lasting);
  if (!first) return { content: "", entries: [] };
  // Of two entries for one URL the later one counts.
  const entries = [...lasting].reverse().flatMap((manifest) =>
    manifest.served().map(([url, index]): ListedFileEntry => {
      const { sizeBytes, pieceBytes, mediaType, root, hashes } = manifest.resource(index);
      return [url, sizeBytes, pieceBytes, mediaType, root, hashes, manifest.version];
    }),
  );
  const publishedAt = Math.min(...lasting.map((manifest) => manifest.publishedAt ?? 0)) || undefined;
  const { content, rules, parts } = first;
  return {
    content,
    publishedAt,
    entries,
    ...(rules && { rules }),
    ...(parts.length > 0 && { isSplit: true }),
  };
}
