import type { ManifestIndex } from "./manifest-index.ts";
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
];

/** What a manifest lists. The Service Worker stores it, so its names and its format must stay. */
export interface ListedFiles {
  /** SHA-256 of the manifest, lower-case hex; empty when nothing is listed. */
  readonly content: string;
  /** When the manifest was published, ms since 1970, where its origin says so. */
  readonly publishedAt?: number | undefined;
  /** Which other URLs name these files; undefined: none do. */
  readonly rules?: UrlRules;
  readonly entries: readonly ListedFileEntry[];
}

/** Empty for a live stream: its segments expire soon, and its player requests them through `fetch`. */
export function listedFiles(manifest: ManifestIndex | undefined): ListedFiles {
  if (!manifest || manifest.geometry.live) return { content: "", entries: [] };
  const entries = manifest.served().map(([url, index]): ListedFileEntry => {
    const { sizeBytes, pieceBytes, mediaType, root, hashes } = manifest.resource(index);
    return [url, sizeBytes, pieceBytes, mediaType, root, hashes];
  });
  const { content, publishedAt, rules } = manifest;
  return { content, publishedAt, entries, ...(rules && { rules }) };
}
