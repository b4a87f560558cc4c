import type { ContentId } from "../base/ids.ts";
import { fold } from "../base/text-search.ts";
import type { ManifestIndex } from "../client/manifest/manifest-index.ts";
import { decoded } from "../content/url-path.ts";
import { withoutQuery } from "../content/url-query.ts";
import { type FindFiles, matcher } from "../overlay/search.ts";
import type { SearchHit } from "../protocol/network-frame.ts";

export interface NamedFile extends SearchHit {
  /** Undefined: it always is. */
  readonly isThere?: () => boolean;
}

/** Finds files by words. They are listed once, at the first query. */
export function fileFinder(list: () => Iterable<NamedFile>): FindFiles {
  let files: (readonly [folded: string, file: NamedFile])[] | undefined;
  return (words, most) => {
    files ??= Array.from(list(), (file) => [fold(file.name), file]);
    const matches = matcher(words);
    const hits: SearchHit[] = [];
    for (const [folded, { name, sizeBytes, url, manifest, isThere }] of files) {
      if (hits.length >= most) break;
      if (matches(folded) && isThere?.() !== false)
        hits.push({ name, sizeBytes, url: shareable(url), manifest: shareable(manifest) });
    }
    return hits;
  };
}

/** The files of a manifest; one is there when all its pieces are. A live stream has none that last. */
export function* filesOf(
  index: ManifestIndex,
  manifest: string,
  hasPiece: (content: ContentId, piece: number) => boolean,
): Iterable<NamedFile> {
  const { geometry, content } = index;
  if (geometry.live) return;
  for (let resource = geometry.indices.first; resource < geometry.indices.end; resource++) {
    const { path, sizeBytes } = index.resource(resource);
    const { first, count } = geometry.piecesOf(resource);
    const isThere = () => {
      for (let piece = first; piece < first + count; piece++) if (!hasPiece(content, piece)) return false;
      return count > 0;
    };
    yield {
      name: decoded(withoutQuery(path)),
      sizeBytes,
      url: index.listedUrl(resource),
      manifest,
      isThere,
    };
  }
}

/** Without query and password, which may be this visitor's own. */
function shareable(text = ""): string | undefined {
  if (!/^(https?|ipfs):/.test(text)) return undefined;
  return new URL(text).href.replace(/[?#].*/, "").replace(/\/\/[^/]*@/, "//");
}
