import { toHex } from "../../base/bytes.ts";
import type { ContentId } from "../../base/ids.ts";
import { minute } from "../../base/time.ts";
import { servedResources } from "../../client/manifest/served-resources.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { PageStorage } from "../../client/page-storage.ts";
import { canonicalNames } from "../../client/segments/canonical-names.ts";
import { titleExclusion } from "../../client/segments/exclusions.ts";
import { addToWatchList, readWatchList, type Watched } from "../../client/segments/stored/watch-list.ts";
import { findOrigin } from "../../content/origin-patterns.ts";
import { streamSwarmId } from "../../content/stream-swarms.ts";
import { withoutPlayerParameters } from "../../content/stream-urls.ts";
import type { Hasher } from "../../engine/ports.ts";
import { say } from "../../platform/console.ts";
import { SEGMENT } from "../../platform/store/indexeddb-records.ts";
import { storedSegmentKeys } from "../../platform/store/listed-files.ts";
import type { SegmentIndex } from "../../platform/store/segment-index.ts";
import type { ManifestServiceInfo } from "../../protocol/signaling/index.ts";
import { credentialOf, isPublic } from "./access.ts";
import { mainTracks, type StoredTrack, type TrackedSegment, withTracks } from "./stored-tracks.ts";

/** What a privacy notice can promise. */
const MAX_AGE_MS = 30 * 24 * 60 * minute;
/** The title that is being played evicts the others meanwhile. */
const REVIEW_EVERY_MS = minute;

export interface Offer extends StoredTrack {
  readonly playlist: string;
  readonly swarm: ContentId;
}

interface WatchedTitlesParts {
  readonly options: GivenOptions;
  readonly pageUrl: string;
  readonly storage: PageStorage;
  readonly index: SegmentIndex | undefined;
  readonly hasher: Hasher;
  readonly stoppedTitles: ReadonlySet<string | undefined> | undefined;
  /** Undefined until the server has welcomed the page, and for a server without one. */
  service(): ManifestServiceInfo | undefined;
  maySeed(): boolean;
  /** Gets all offers after each review. */
  onOffers(offers: readonly Offer[]): void;
}

/** Records the titles that this page stores, and decides which of earlier pages it offers. With an engine and without. */
export class WatchedTitles {
  readonly #parts: WatchedTitlesParts;
  /** By playlist: those of earlier pages, and their public segments once they are read. */
  readonly #earlier: Map<string, Promise<TrackedSegment[]> | undefined>;
  readonly #timer = setInterval(() => this.review(), REVIEW_EVERY_MS);
  #reviews = 0;

  constructor(parts: WatchedTitlesParts) {
    this.#parts = parts;
    this.#earlier = new Map(readWatchList(parts.storage).map(([playlist]) => [playlist, undefined]));
    // `forget` in another tab, or `Clear-Site-Data`.
    if (parts.index) parts.index.onGone = this.#forget;
    globalThis.addEventListener?.("storage", this.#onStorage);
    this.review();
  }

  /** A player of this page has requested the title, so it is seeded as any other. */
  played(playlist: string): void {
    if (this.#earlier.delete(playlist)) this.review();
  }

  /** Lists a VOD title for later pages, by a segment that the player has got. False if they could not offer it. */
  record(playlist: string, url: string): boolean {
    const { options, storage, stoppedTitles, pageUrl } = this.#parts;
    const service = this.#parts.service();
    if (stoppedTitles?.has(playlist) || this.#exclusion(service)(url, playlist)) return false;
    const { title, canonical } = canonicalNames(playlist, service, options);
    const plain = withoutPlayerParameters(url);
    const isSigned =
      canonicalNames(playlist, service, { ...options, streamId: undefined }).title !== playlist;
    const why = !hasHashes(service, url, playlist)
      ? "have no hashes from the manifest service"
      : (credentialOf(plain, canonical(plain), pageUrl) ?? (isSigned && "come from a signed playlist"));
    if (why)
      say(
        "watched",
        `seedWatched does not apply to this title: its segments ${why}. See docs/video.md#seeding-watched-titles.`,
      );
    else addToWatchList(storage, [playlist, title]);
    return !why;
  }

  /** Call when `service`, `maySeed` or the watch list may have changed. */
  review(): void {
    const review = ++this.#reviews;
    void this.#offers().then((offers) => review === this.#reviews && this.#parts.onOffers(offers));
  }

  close(): void {
    this.#reviews++;
    this.#earlier.clear();
    clearInterval(this.#timer);
    globalThis.removeEventListener?.("storage", this.#onStorage);
  }

  readonly #forget = (): void => {
    this.#earlier.clear();
    this.review();
  };

  /** Another tab may have called `stopSeeding`. */
  readonly #onStorage = ({ key }: StorageEvent): void => {
    if (key === null || key.endsWith("watched")) this.review();
  };

  async #offers(): Promise<Offer[]> {
    const { storage, hasher } = this.#parts;
    const service = this.#parts.service();
    const listed = readWatchList(storage).filter(([playlist]) => this.#earlier.has(playlist));
    if (!service || listed.length === 0 || !this.#parts.maySeed()) return [];
    // If that is unknown, the engine finds out when a peer comes.
    const stored = await storedSegmentKeys().catch(() => undefined);
    const isExcluded = this.#exclusion(service);
    const offers: Offer[] = [];
    for (const [playlist, title] of listed) {
      const segments = (await this.#segmentsOf([playlist, title])).filter(
        ({ key, file, loadedAt }) =>
          stored?.has(SEGMENT + toHex(file.root)) !== false &&
          Date.now() - loadedAt < MAX_AGE_MS &&
          !isExcluded(key, playlist),
      );
      if (!segments[0] || !hasHashes(service, segments[0].key, playlist)) continue;
      for (const track of mainTracks(segments, title))
        offers.push({ ...track, playlist, swarm: await streamSwarmId(track.name, hasher) });
    }
    return offers;
  }

  async #segmentsOf([playlist, title]: Watched): Promise<TrackedSegment[]> {
    if (!this.#earlier.has(playlist)) return [];
    const reading = this.#earlier.get(playlist) ?? this.#read(title).catch(() => []);
    this.#earlier.set(playlist, reading);
    return reading;
  }

  async #read(title: string): Promise<TrackedSegment[]> {
    const entries = (await this.#parts.index?.ofTitle(title)) ?? [];
    const arePublic = await Promise.all(entries.map((entry) => isPublic(entry, this.#parts)));
    const kept = entries.filter(
      ({ isOutdated, keptIn }, at) => arePublic[at] && !isOutdated && keptIn !== "http-cache",
    );
    return withTracks(kept.sort((a, b) => a.loadedAt - b.loadedAt));
  }

  #exclusion(service: ManifestServiceInfo | undefined): (url: string, playlist: string) => boolean {
    const { options } = this.#parts;
    const [isExcluded, serves] = [titleExclusion(options), servedResources(options)];
    return (url, playlist) =>
      options.streamDiscovery === false || isExcluded(service, url, playlist) || !serves(url);
  }
}

/** Only such titles are in the segment index. */
function hasHashes(service: ManifestServiceInfo | undefined, ...urls: readonly string[]): boolean {
  return urls.some((url) => service && findOrigin(service.origins, new URL(url).origin));
}
