import { type ByteCache, keyFor } from "../common/cache.ts";
import { folderOf } from "../common/naming.ts";
import { stripQuery } from "../common/quoting.ts";
import type { ByteRange } from "../common/section.ts";
import type { CachingParts } from "../origin/common-parts.ts";
import type { FileStats } from "../origin/folder-threads.ts";
import { targetRequest } from "../origin/origin-map.ts";
import {
  type Abridged,
  abridge,
  abridgeEnds,
  HEAD_BYTES,
  LONG_PLAYLIST_BYTES,
  memoryOfMiddle,
} from "./abridging.ts";
import type { PlaylistDocuments, Reading } from "./playlist-documents.ts";
import type { DocumentRequest, FetchDocument, Fetched } from "./presentation.ts";

type Parts = CachingParts & { readonly documents: PlaylistDocuments };

type Copy = FileStats & Pick<Abridged, "bytes"> & Partial<Abridged>;
/** See `MappedFolder.read`. By default all that was requested. */
type Read = (range?: ByteRange, knownTag?: string) => Promise<Copy | undefined>;

/**
 * Reads playlists from the targets of `--origin-map`, and from the origin those that the map lacks. A target is never behind a
 * CDN's cache, and needs no viewer's login. So it says nothing about who may read a playlist.
 */
export class MappedDocuments {
  readonly #parts: Parts;
  /** The long playlists of folders, as they were last read. */
  readonly #copies: ByteCache<Copy>;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#copies = parts.caches.create(
      parts.cacheBytes,
      ({ bytes, middle }) => bytes.length + memoryOfMiddle(middle),
    );
  }

  for(reading: Reading): FetchDocument {
    const fromOrigin = this.#parts.documents.for(reading);
    return async (request) => (await this.#fromMap(request, reading)) ?? fromOrigin(request);
  }

  async #fromMap(request: DocumentRequest, reading: Reading): Promise<Fetched | undefined> {
    const { origins, documents, fetcher } = this.#parts;
    const { url, range, maxBytes } = request;
    const { caller, isReserved, isAtEdge } = reading;
    const { mapping, rest = "" } = origins.mapped(url) ?? {};
    if (!mapping) return undefined;
    if (mapping.type === "url") {
      const fetch = documents.for({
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
    const { folder, prefix } = mapping;
    const key = keyFor(prefix, stripQuery(rest), range?.offset, range?.sizeBytes, isAtEdge);
    const turn = { caller, lane: folderOf(url.href), isUrgent: true, isReserved, isLocal: true };
    const copy = await fetcher.run(url, turn, (count) => {
      const read: Read = async (part = range, knownTag) => {
        const chunks: Uint8Array[] = [];
        const receive = (sizeBytes: number) => {
          count(sizeBytes);
          return (chunk: Uint8Array) => void chunks.push(chunk);
        };
        const stats = await folder.read(rest, {
          range: part,
          maxBytes,
          chunkBytes: maxBytes,
          knownTag,
          receive,
        });
        return "type" in stats ? undefined : { ...stats, bytes: Buffer.concat(chunks) };
      };
      return this.#copyOf(key, read, isAtEdge === true && !range);
    });
    if (!copy || "type" in copy) return undefined;
    const { tag, bytes, modifiedAt } = copy;
    const file = { tag, currentTag: folder.tagOf.bind(folder, rest) };
    return { type: "fetched", foundAt: url, bytes, originTimeMs: Date.now(), writtenAt: modifiedAt, file };
  }

  /** Reads as little of a file as its last copy allows. */
  async #copyOf(key: string, read: Read, mayAbridge: boolean): Promise<Copy | undefined> {
    const { options } = this.#parts;
    const last = this.#copies.get(key);
    const keep = (copy: Copy): Copy => {
      this.#copies.set(key, copy);
      return copy;
    };
    if (last?.middle) {
      const head = await read({ offset: 0, sizeBytes: HEAD_BYTES }, last.tag);
      if (!head || head.tag === last.tag) return head && last;
      const readSame = (range: ByteRange) =>
        read(range).then((part) => (part?.tag === head.tag ? part.bytes : undefined));
      const abridged = await abridgeEnds(last.middle, { head: head.bytes, read: readSame }, options);
      if (abridged) return keep({ ...head, ...abridged });
    }
    const whole = await read(undefined, last?.tag);
    if (!whole || whole.tag === last?.tag) return whole && last;
    if (whole.bytes.length < LONG_PLAYLIST_BYTES) return whole;
    return keep({ ...whole, ...(mayAbridge && abridge(whole.bytes, options)) });
  }
}
