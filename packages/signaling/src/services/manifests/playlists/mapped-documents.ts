import { folderOf } from "../common/naming.ts";
import type { CommonParts } from "../origin/common-parts.ts";
import { targetRequest } from "../origin/origin-map.ts";
import type { PlaylistDocuments, Reading } from "./playlist-documents.ts";
import type { DocumentRequest, FetchDocument, Fetched } from "./presentation.ts";

type Parts = CommonParts & { readonly documents: PlaylistDocuments };

/**
 * Reads playlists from the targets of `--origin-map`, and from the origin those that the map lacks. A target is never behind a
 * CDN's cache, and needs no viewer's login. So it says nothing about who may read a playlist.
 */
export function mappedDocuments(reading: Reading, parts: Parts): FetchDocument {
  const fromOrigin = parts.documents.for(reading);
  return async (request) => (await fromMap(request, reading, parts)) ?? fromOrigin(request);
}

async function fromMap(
  request: DocumentRequest,
  reading: Reading,
  parts: Parts,
): Promise<Fetched | undefined> {
  const { url, range, maxBytes } = request;
  const { caller, isReserved } = reading;
  const { mapping, rest = "" } = parts.origins.mapped(url) ?? {};
  if (!mapping) return undefined;
  if (mapping.type === "url") {
    const fetch = parts.documents.for({
      ...reading,
      caller: { ...caller, session: undefined },
      onBytes: undefined,
    });
    const target = targetRequest(mapping, rest);
    const found = await fetch({ ...request, ...target });
    if (found.type === "failed") return undefined;
    // Its URIs are relative to where a redirect has led (RFC 3986 §5.1.3).
    const { href } = found.foundAt;
    const moved = href.startsWith(mapping.url) ? mapping.prefix + href.slice(mapping.url.length) : href;
    const foundAt = href === target.url.href ? url : new URL(moved);
    return { ...found, foundAt, writtenAt: Number.POSITIVE_INFINITY };
  }
  const chunks: Uint8Array[] = [];
  const turn = { caller, lane: folderOf(url.href), isUrgent: true, isReserved, isLocal: true };
  const file = await parts.fetcher.run(url, turn, (count) => {
    const receive = (sizeBytes: number) => {
      count(sizeBytes);
      return (chunk: Uint8Array) => void chunks.push(chunk);
    };
    return mapping.folder.read(rest, { range, maxBytes, receive });
  });
  if ("type" in file) return undefined;
  const bytes = Buffer.concat(chunks);
  return {
    type: "fetched",
    foundAt: url,
    bytes,
    originTimeMs: Date.now(),
    writtenAt: file.modifiedAt,
    file: { tag: file.tag, currentTag: mapping.folder.tagOf.bind(mapping.folder, rest) },
  };
}
