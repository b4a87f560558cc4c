import type { PlainGet } from "../../client/http.ts";
import type { PlayedSegment } from "../../client/media/played-segment.ts";
import { maySeed } from "../../client/policy/sharing.ts";
import type { SegmentPlace } from "../../content/segment-query.ts";
import { trackOfPair } from "../../content/track-names.ts";
import type { IndexedSegment } from "../../platform/store/segment-index.ts";
import {
  canReadCached,
  placeSegment,
  type ReceivedSegment,
  type SegmentWriter,
} from "../../segments/stored/placement.ts";
import { type LastingIndex, type Reuse, TitleIndex } from "../../segments/stored/title-index.ts";
import { EarlierTracks } from "./earlier-tracks.ts";
import type { ListedSegments } from "./listed-segments.ts";
import type { StreamParts } from "./stream-parts.ts";

/** Of a track that earlier pages have loaded, the latest are offered to peers. The engine holds 1,800 segments of a title. */
const MAX_EARLIER = 1600;

interface StoredTitleParts extends StreamParts, Pick<SegmentWriter, "names"> {
  readonly segments: Pick<ListedSegments, "keep">;
  readonly playlist: string;
  readonly isLive: boolean;
  readonly lasting: LastingIndex | undefined;
}

interface Received extends Omit<ReceivedSegment, "headers" | "mayCopy" | "ageMs"> {
  /** Undefined for a segment that may not be stored. */
  readonly headers: Headers | undefined;
  /** The engine has its bytes, in memory or in the store. */
  readonly hasBytes: boolean;
  /** See `KeptDetails`. */
  readonly ageMs?: number | undefined;
}

/** Keeps the segments of one title, and decides which of those on disk are offered to peers. */
export class StoredTitle {
  readonly index: TitleIndex;
  readonly #parts: StoredTitleParts;
  readonly #writer: SegmentWriter;
  readonly #closed = new AbortController();
  readonly #earlier: Promise<EarlierTracks<IndexedSegment>>;

  constructor(parts: StoredTitleParts) {
    this.#parts = parts;
    this.#writer = { ...parts, canReadHttpCache: parts.environment.canReadHttpCache };
    this.index = new TitleIndex({ ...parts, hasher: parts.sources.hasher, signal: this.#closed.signal });
    this.#earlier = this.index.earlier.then((entries) => new EarlierTracks(entries));
    // `offerTrack` gets a failure, if it is ever called.
    this.#earlier.catch(() => undefined);
  }

  /** See `TitleIndex.request`. */
  async request(segment: PlayedSegment, request: PlainGet): Promise<Reuse | undefined> {
    const reuse = await this.index.request(segment, request);
    if (reuse?.by !== "store" || reuse.entry.keptIn !== "http-cache") return reuse;
    // If the engine can see a cache miss, it gets the segment from peers.
    return (await this.#offer([reuse.entry], false)).length > 0 ? reuse : { by: "http-cache" };
  }

  /** Resolves with true if peers can get the segment from disk. */
  async keep(segment: PlayedSegment, received: Received): Promise<boolean> {
    const { headers, responseUrl, hasBytes, ageMs = 0 } = received;
    // A live stream may use its names in turn, and peers need it only while it is in memory.
    if (!headers || (this.#parts.isLive && responseUrl)) return false;
    const mayCopy = hasBytes && maySeed(this.#parts);
    const placed = placeSegment(segment, { ...received, headers, mayCopy, ageMs }, this.#writer);
    void this.index.add(segment, placed);
    const { session, playlist, lasting } = this.#parts;
    if (lasting)
      for (const hook of session.hooks)
        hook.onStored?.(playlist, segment.url, { ...segment, sizeBytes: placed.file.sizeBytes });
    // The HTTP cache has it under the response's URL.
    if (placed.keptIn === "http-cache" && responseUrl !== placed.key) return false;
    return (await this.#offer([placed], true)).length > 0;
  }

  /** This page's user may play a segment. Offers what earlier pages have stored of its track, and resolves with that. */
  async offerTrack({ url, range, next, track, isNamed }: PlayedSegment): Promise<SegmentPlace[]> {
    const earlier = await this.#earlier;
    if (!maySeed(this.#parts)) return [];
    const { canonical } = this.#parts.names;
    // A switch of renditions can make their number look like the one that advances, and the playlist's order cannot.
    const ofPlaylist = !range && next[0] && trackOfPair(canonical(url), canonical(next[0].url));
    const stored = earlier.take(ofPlaylist || (isNamed ? track : canonical(url)));
    return (await this.#offer(stored, false)).map(({ place }) => place);
  }

  close(): void {
    this.#closed.abort();
  }

  /** Gives the engine those that it can read, and resolves with them. */
  async #offer<Entry extends Pick<IndexedSegment, "key" | "file" | "keptIn">>(
    entries: readonly Entry[],
    save: boolean,
  ): Promise<Entry[]> {
    const readable = entries
      .map((entry) => ({ ...entry, cachedUrl: entry.keptIn === "http-cache" ? entry.key : undefined }))
      .filter(({ cachedUrl }) => !cachedUrl || canReadCached(cachedUrl, this.#writer))
      .slice(-MAX_EARLIER);
    if (readable.length > 0) await this.#parts.segments.keep(readable, save);
    return readable;
  }
}
