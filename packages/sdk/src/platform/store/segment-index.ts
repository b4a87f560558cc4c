import { del, get, promisifyRequest, set } from "idb-keyval";
import type { FileHashes } from "../../content/manifest.ts";
import type { SegmentPlace } from "../../content/segment-query.ts";
import { connect } from "./connection.ts";
import { SEGMENT_INDEX } from "./indexeddb-records.ts";

/** A video segment that this browser has. It is stored under these names. */
export interface IndexedSegment {
  /** Its URL, with its byte range. */
  readonly key: string;
  readonly title: string;
  readonly file: FileHashes;
  readonly place: SegmentPlace;
  /** When it was loaded, and until when it may be used without revalidation, ms since 1970. */
  readonly loadedAt: number;
  readonly freshUntil: number;
  /** The request by which the HTTP cache has it. Undefined: the store has it. */
  readonly cachedAs?: CachedRequest | undefined;
}

export interface CachedRequest {
  readonly url: string;
  /** Its Range header. */
  readonly range: string | null;
}

/** The segments of all titles, by key. Its methods reject where storage is forbidden or full. */
export interface SegmentIndex {
  get(key: string): Promise<IndexedSegment | undefined>;
  ofTitle(title: string): Promise<IndexedSegment[]>;
  put(segment: IndexedSegment): Promise<void>;
  delete(key: string): Promise<void>;
}

/** More than the default quota holds of any video. */
const MAX_SEGMENTS = 8192;

/** Opens the database at the first use. */
export function openSegmentIndex(): SegmentIndex {
  const { store } = connect(SEGMENT_INDEX, undefined, (created) => {
    for (const field of ["title", "loadedAt"]) created.createIndex(field, field);
  });
  return {
    get: (key) => get(key, store),
    put: (segment) => set(segment.key, segment, store),
    delete: (key) => del(key, store),
    ofTitle: (title) =>
      store("readwrite", async (records) => {
        const excess = (await promisifyRequest(records.count())) - MAX_SEGMENTS;
        if (excess > 0)
          for (const key of await promisifyRequest(records.index("loadedAt").getAllKeys(null, excess)))
            records.delete(key);
        return promisifyRequest(records.index("title").getAll(title));
      }),
  };
}

/** Whether the HTTP cache would use it for this request without revalidation. */
export function isFresh({ loadedAt, freshUntil }: IndexedSegment, init: RequestInit | undefined): boolean {
  const now = Date.now();
  return loadedAt <= now && now < freshUntil && init?.cache !== "no-cache";
}
