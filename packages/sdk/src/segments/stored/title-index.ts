import { sequence } from "../../base/concurrency.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { minute, second } from "../../base/time.ts";
import type { PlainGet } from "../../client/http.ts";
import { parseSegmentUrl } from "../../client/media/byte-ranges.ts";
import type { CanonicalNames } from "../../client/media/canonical-names.ts";
import type { PlayedSegment, SegmentAddress } from "../../client/media/played-segment.ts";
import type { PageStorage } from "../../client/page-storage.ts";
import type { Hasher } from "../../engine/ports.ts";
import type { IndexedSegment, SegmentIndex } from "../../platform/store/segment-index.ts";
import { within } from "../../platform/timers.ts";
import { hashUrl, isSameVersion, MAX_PAUSE_MS, type SegmentVersion, updatedEntry } from "./index-entry.ts";
import { indexKeyOf, type PlacedSegment } from "./placement.ts";

const MAX_SEGMENTS = 4096;
/** Memory holds no more of a live stream. */
const MAX_UNSTORED_SEGMENTS = 1000;
/** More than a title has renditions. */
const MAX_FOLDERS = 32;
/** How long a request waits for the database, and for the comparison of the segment before it. */
const LOOKUP_MS = second / 4;
/** After this time the page continues without what earlier pages have stored. */
const LOAD_MS = 5 * second;
/** For this long 0.3.0 reused the segments that it listed in the page's storage, by hashes of their URLs. */
const RELEASED_MS = 10 * minute;

/** Where a title's index outlives the page. */
export interface LastingIndex {
  readonly index: SegmentIndex;
  /** Its entry `segments` says until when a segment from a peer may be reusable, so that other pages need not open a database. */
  readonly storage: PageStorage;
}

interface TitleIndexParts {
  readonly names: Pick<CanonicalNames, "title" | "canonical">;
  readonly hasher: Hasher;
  /** Undefined where nothing may be kept for the next page. */
  readonly lasting: LastingIndex | undefined;
  /** Nothing is written once it has aborted, because `forget` may follow. */
  readonly signal: AbortSignal;
}

export type GroupedSegment = SegmentAddress & Pick<PlayedSegment, "group">;

/** How to load a segment that this browser has loaded before. */
export type Reuse =
  /** The stored copy is valid. */
  | { readonly by: "store"; readonly entry: IndexedSegment }
  /** It is valid if the manifest service has the same hash. */
  | { readonly by: "service" }
  /** The player sends its own request, and the HTTP cache decides as it would without Rivulet. */
  | { readonly by: "http-cache" }
  /** The HTTP cache may have an older version than the viewer has seen of other segments, so it must revalidate. */
  | { readonly by: "revalidation" };

/**
 * Which segments of one title this browser has, and which of them the player may get again. A page cannot tell whether a
 * response is fresh, so it needs evidence: one segment that the player has loaded itself, and that matches its entry, confirms
 * the entries of the same viewing and group.
 */
export class TitleIndex {
  /** Those of earlier pages, the oldest first. */
  readonly earlier: Promise<readonly IndexedSegment[]>;
  readonly #parts: TitleIndexParts;
  /** By key, the oldest first. */
  readonly #entries = new Map<string, IndexedSegment>();
  /** By `scopeOf`. */
  readonly #confirmed = new Set<string>();
  /** One string for each folder: an entry's own would keep its whole URL in memory. */
  readonly #folders = new Map<string, string>();
  readonly #serially = sequence();
  readonly #loading: Promise<void> | undefined;
  readonly #releasedUntil: number;
  #viewing = Math.random();
  #usedAt = Date.now();

  constructor(parts: TitleIndexParts) {
    const noted = parts.lasting?.storage.read("segments");
    this.#parts = parts;
    this.#releasedUntil = Number(/"at":(\d+)/.exec(noted ?? "")?.[1]) + RELEASED_MS;
    this.earlier = this.#load().catch(() => []);
    this.#loading = noted ? within(LOOKUP_MS, this.earlier) : undefined;
    void this.#serially(() => within(LOAD_MS, this.earlier));
  }

  /** A player requests a segment. Undefined for one that is new. */
  async request(
    segment: GroupedSegment,
    { playback, init }: Pick<PlainGet, "playback" | "init">,
  ): Promise<Reuse | undefined> {
    const key = this.#keyOf(segment);
    this.#noteUse();
    await this.#loading;
    if (!this.#entries.has(key)) return Date.now() < this.#releasedUntil ? { by: "service" } : undefined;
    const urlHash = await hashUrl(segment, this.#parts.hasher);
    await within(
      LOOKUP_MS,
      this.#serially(async () => undefined),
    );
    const entry = this.#entries.get(key);
    // Another signature may be that of a user without access.
    if (entry?.urlHash !== urlHash) return { by: "service" };
    const now = Date.now();
    if (entry.isOutdated) return now < entry.freshUntil ? { by: "revalidation" } : undefined;
    const scope = scopeOf(entry, segment);
    const mayBeCached = entry.keptIn !== "store";
    // At the start and after a seek, new evidence costs no more than the player pays without Rivulet.
    if (mayBeCached && !playback?.dueInMs) {
      this.#confirmed.delete(scope);
      return { by: "http-cache" };
    }
    if (now < entry.loadedAt || now >= entry.freshUntil || init?.cache === "no-cache")
      return { by: "service" };
    if (this.#confirmed.has(scope)) return { by: "store", entry };
    return { by: mayBeCached ? "http-cache" : "service" };
  }

  /**
   * The player has loaded a segment itself, `ageMs` ago. True if the index has the same version. `versionOf` is called only for a
   * segment that is in the index.
   */
  async compare(
    segment: GroupedSegment,
    versionOf: () => Promise<SegmentVersion>,
    ageMs = 0,
  ): Promise<boolean> {
    let isSame = false;
    await this.#serially(async () => {
      const entry = this.#entries.get(this.#keyOf(segment));
      if (!entry || entry.isOutdated) return;
      isSame = isSameVersion(entry, await versionOf());
      if (!isSame) this.#discard();
      else if (ageMs <= MAX_PAUSE_MS) this.#confirmed.add(scopeOf(entry, segment));
    });
    return isSame;
  }

  add(segment: GroupedSegment, placed: PlacedSegment): Promise<void> {
    return this.#serially(async () => {
      const urlHash = await hashUrl(segment, this.#parts.hasher);
      const known = this.#entries.get(placed.key);
      if (known && !known.isOutdated && !isSameVersion(known, placed)) this.#discard();
      const folder = this.#folders.get(placed.place.folder) ?? placed.place.folder;
      dropOldest(this.#folders.set(folder, folder), MAX_FOLDERS);
      const place = { ...placed.place, folder };
      const loaded = { ...placed, place, urlHash, viewing: this.#viewing, loadedAt: Date.now() };
      const entry = updatedEntry(known, loaded);
      this.#put(entry);
      this.#confirmed.add(scopeOf(loaded, segment));
      const lasting = this.#writable;
      if (!lasting || entry.keptIn !== "store") return;
      const noted = Number(lasting.storage.read("segments")) || 0;
      lasting.storage.write("segments", `${Math.max(entry.freshUntil, noted)}`);
    });
  }

  /** Whether the store may have a segment. */
  has(segment: SegmentAddress): boolean {
    return this.#entries.has(this.#keyOf(segment)) || this.isIncomplete;
  }

  /** 0.3.0 has stored segments, and kept no index. */
  get isIncomplete(): boolean {
    return !Number.isNaN(this.#releasedUntil);
  }

  /** The origin has replaced the title. */
  discard(): Promise<void> {
    return this.#serially(async () => this.#discard());
  }

  #keyOf(segment: SegmentAddress): string {
    return indexKeyOf(segment, this.#parts.names);
  }

  get #writable(): LastingIndex | undefined {
    const { signal, lasting } = this.#parts;
    return signal.aborted ? undefined : lasting;
  }

  #noteUse(): void {
    if (Date.now() - this.#usedAt > MAX_PAUSE_MS) {
      this.#confirmed.clear();
      this.#viewing = Math.random();
    }
    this.#usedAt = Date.now();
  }

  #discard(): void {
    for (const entry of [...this.#entries.values()]) {
      if (entry.keptIn === "store") this.#delete(entry.key);
      else if (!entry.isOutdated) this.#put({ ...entry, isOutdated: true });
    }
  }

  #put(entry: IndexedSegment): void {
    const { lasting } = this.#parts;
    this.#entries.delete(entry.key);
    dropOldest(this.#entries.set(entry.key, entry), lasting ? MAX_SEGMENTS : MAX_UNSTORED_SEGMENTS);
    this.#writable?.index.put(entry).catch(() => undefined);
  }

  #delete(key: string): void {
    this.#entries.delete(key);
    this.#writable?.index.delete(key).catch(() => undefined);
  }

  async #load(): Promise<IndexedSegment[]> {
    const { names, lasting } = this.#parts;
    const stored = (await lasting?.index.ofTitle(names.title)) ?? [];
    stored.sort((a, b) => a.loadedAt - b.loadedAt);
    let viewing = 0;
    const entries = await Promise.all(
      stored.map((entry, at) => {
        if (entry.loadedAt - (stored[at - 1]?.loadedAt ?? 0) > MAX_PAUSE_MS) viewing = entry.loadedAt;
        return entry.urlHash ? entry : this.#migrated({ ...entry, viewing });
      }),
    );
    const own = new Set(this.#entries.keys());
    for (const { key, urlHash } of stored) if (!urlHash && !own.has(key)) this.#delete(key);
    for (const [at, entry] of entries.entries()) {
      if (own.has(entry.key)) continue;
      if (entry === stored[at]) this.#entries.set(entry.key, entry);
      else this.#put(entry);
    }
    return entries.filter(({ isOutdated }) => !isOutdated);
  }

  /** 0.4.0 wrote no viewings, and signed URLs: as the key, and as `cachedAs` for a segment that only the HTTP cache had. */
  async #migrated({ cachedAs, ...entry }: IndexedSegment & { cachedAs?: unknown }): Promise<IndexedSegment> {
    const segment = parseSegmentUrl(entry.key);
    const urlHash = await hashUrl(segment, this.#parts.hasher);
    return { ...entry, key: this.#keyOf(segment), urlHash, keptIn: cachedAs ? "http-cache" : "store" };
  }
}

/** Audio says nothing about video, nor an advert about the programme. */
function scopeOf({ viewing }: IndexedSegment, { group }: GroupedSegment): string {
  return `${viewing} ${group}`;
}
