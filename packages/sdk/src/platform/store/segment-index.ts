import { del, get, promisifyRequest, setMany } from "idb-keyval";
import { sequence } from "../../base/concurrency.ts";
import type { FileHashes } from "../../content/manifest.ts";
import type { SegmentPlace } from "../../content/segment-query.ts";
import { type Connection, connect } from "./connection.ts";
import { SEGMENT_INDEX } from "./indexeddb-records.ts";

/** A video segment that this browser has loaded. It is stored under these names, of which 0.4.0 omits the optional ones. */
export interface IndexedSegment {
  /** Its canonical URL, which has no signature, with its byte range. */
  readonly key: string;
  /** SHA-256 of the URL that the player requested, with its signature. */
  readonly urlHash?: string;
  readonly title: string;
  /** The same for the segments that one page has loaded without a long pause. They are of one version of the title. */
  readonly viewing?: number | undefined;
  readonly file: FileHashes;
  /** The origin's header. Peers send none. */
  readonly lastModified?: string | null | undefined;
  readonly place: SegmentPlace;
  /** When it was loaded, and when it is stale at the latest, ms since 1970. */
  readonly loadedAt: number;
  readonly freshUntil: number;
  /** Where its bytes were put. Either place may have evicted them. */
  readonly keptIn?: "store" | "http-cache" | "both" | undefined;
  /** The origin has replaced the title, but the HTTP cache may still have this segment. */
  readonly isOutdated?: true;
}

/** The segments of all titles, by key. Its methods reject where storage is forbidden or full. */
export interface SegmentIndex {
  get(key: string): Promise<IndexedSegment | undefined>;
  ofTitle(title: string): Promise<IndexedSegment[]>;
  put(segment: IndexedSegment): Promise<void>;
  delete(key: string): Promise<void>;
  /** Called when somebody has deleted the database. */
  onGone?: () => void;
}

/** A quota of 2 GiB in segments of 128 KiB. */
const MAX_SEGMENTS = 16_384;
/** Counting the entries reads them all, so only one in this many writes does. */
const TRIM_EVERY = 256;

/** Opens the database at the first use. */
export function openSegmentIndex(): SegmentIndex {
  /** These share the next transaction. With one for each, the disk falls behind a player that fills its buffer. */
  const queued = new Map<string, IndexedSegment>();
  const { store } = connectSegmentIndex(() => {
    queued.clear();
    index.onGone?.();
  });
  const serially = sequence();
  const afterWrites = () => serially(async () => undefined);
  let written: Promise<void> | undefined;
  let untilTrim = 0;

  async function write(): Promise<void> {
    const segments = [...queued.values()];
    queued.clear();
    if (segments.length === 0) return;
    await setMany(
      segments.map((segment) => [segment.key, segment]),
      store,
    );
    untilTrim -= segments.length;
    if (untilTrim >= 0) return;
    untilTrim = TRIM_EVERY;
    await store("readwrite", trim);
  }

  const index: SegmentIndex = {
    get: (key) => afterWrites().then(() => get(key, store)),
    async put(segment) {
      if (queued.size === 0) written = serially(write);
      queued.set(segment.key, segment);
      await written;
    },
    delete(key) {
      queued.delete(key);
      return del(key, store);
    },
    ofTitle: (title) =>
      afterWrites().then(() =>
        store("readonly", (records) => promisifyRequest(records.index("title").getAll(title))),
      ),
  };
  return index;
}

export function connectSegmentIndex(onGone?: () => void): Connection {
  return connect(SEGMENT_INDEX, onGone, (created) => {
    for (const field of ["title", "loadedAt"]) created.createIndex(field, field);
  });
}

async function trim(records: IDBObjectStore): Promise<void> {
  const excess = (await promisifyRequest(records.count())) - MAX_SEGMENTS;
  if (excess <= 0) return;
  for (const key of await promisifyRequest(records.index("loadedAt").getAllKeys(null, excess)))
    records.delete(key);
}
