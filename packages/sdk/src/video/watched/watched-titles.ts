import { toHex } from "../../base/bytes.ts";
import type { ContentId } from "../../base/ids.ts";
import { minute } from "../../base/time.ts";
import { servedResources } from "../../client/manifest/served-resources.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { PageStorage } from "../../client/page-storage.ts";
import { canonicalNames, playlistOrFolder } from "../../client/segments/canonical-names.ts";
import { titleExclusion } from "../../client/segments/exclusions.ts";
import { addToWatchList, readWatchList, type Watched } from "../../client/segments/stored/watch-list.ts";
import { findOrigin } from "../../content/origin-patterns.ts";
import { streamSwarmId } from "../../content/stream-swarms.ts";
import { withoutPlayerParameters } from "../../content/stream-urls.ts";
import type { Hasher } from "../../engine/ports.ts";
import { listen } from "../../platform/abort.ts";
import { say } from "../../platform/console.ts";
import { SEGMENT } from "../../platform/store/indexeddb-records.ts";
import { storedSegmentKeys } from "../../platform/store/listed-files.ts";
import type { SegmentIndex } from "../../platform/store/segment-index.ts";
import { parseUrl } from "../../platform/urls.ts";
import type { ManifestServiceInfo } from "../../protocol/signaling/index.ts";
import { credentialOf, isPublic } from "./access.ts";
import { mainTracks, type StoredTrack, type TrackedSegment, withTracks } from "./stored-tracks.ts";

/** What a privacy notice can promise. */
const MAX_AGE_MS = 30 * 24 * 60 * minute;
const MANUAL = "docs/video.md#seeding-watched-titles";

export interface Offer extends StoredTrack {
  readonly playlist: string;
  readonly swarm: ContentId;
  /** Another offer with this id has the same segments, except those that were evicted. */
  readonly id: string;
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
  /** The playlists that this page has played. They are seeded as any other title. */
  readonly #played = new Set<string>();
  /** By playlist, the titles that were listed when the page was shown. What another tab lists later, that tab seeds. */
  readonly #earlier = new Map<
    string,
    { readonly rules: string; readonly segments: Promise<TrackedSegment[]> } | undefined
  >();
  readonly #closed = new AbortController();
  #reviews = 0;

  constructor(parts: WatchedTitlesParts) {
    const { signal } = this.#closed;
    this.#parts = parts;
    // `forget` in another tab, or `Clear-Site-Data`.
    if (parts.index) parts.index.onGone = () => this.#startWith([]);
    const onStorage = ({ key }: StorageEvent) => (key === null || key.endsWith("watched")) && this.review();
    const onShow = ({ persisted }: PageTransitionEvent) =>
      persisted && this.#startWith(readWatchList(parts.storage));
    listen(globalThis, "storage", onStorage, { until: signal });
    listen(globalThis, "pageshow", onShow, { until: signal });
    this.#startWith(readWatchList(parts.storage));
  }

  /** A player has requested this segment. */
  played(playlist: string | undefined, url: string): void {
    const listed = listedAs(playlist, url);
    if (!listed || this.#played.has(listed)) return;
    this.#played.add(listed);
    if (this.#earlier.has(listed)) this.review();
  }

  /**
   * Lists a VOD title for later pages, by a segment that the player has got. False if they could not offer it.
   * @param isStorable false for a response that no page stores.
   */
  record(given: string | undefined, url: string, isStorable = true): boolean {
    const { options, storage, stoppedTitles, pageUrl } = this.#parts;
    const service = this.#parts.service();
    const playlist = listedAs(given, url);
    if (
      !playlist ||
      !this.#parts.maySeed() ||
      stoppedTitles?.has(given) ||
      this.#exclusion(service)(url, playlist)
    )
      return false;
    const { title, canonical } = canonicalNames(playlist, service, options);
    const credential = (one: string) => credentialOf(one, canonical(one), pageUrl);
    let why = credential(withoutPlayerParameters(url)) ?? credential(playlist);
    if (!isStorable) why = "needs a login or cookies, or its responses forbid storage";
    if (!hasHashes(service, url, playlist)) why = "has no hashes from the manifest service";
    if (why) say("watched", `seedWatched does not apply to this title: it ${why}. See ${MANUAL}.`);
    else addToWatchList(storage, [playlist, title]);
    return !why;
  }

  /** Call when `service` or `maySeed` may have changed, or the store may have evicted a title. */
  review(): void {
    if (this.#closed.signal.aborted) return;
    const review = ++this.#reviews;
    void this.#offers().then((offers) => review === this.#reviews && this.#parts.onOffers(offers));
  }

  close(): void {
    this.#reviews++;
    this.#closed.abort();
  }

  #startWith(list: readonly Watched[]): void {
    this.#earlier.clear();
    for (const [playlist] of list) this.#earlier.set(playlist, undefined);
    this.review();
  }

  async #offers(): Promise<Offer[]> {
    const { storage, hasher } = this.#parts;
    const service = this.#parts.service();
    const listed = readWatchList(storage).filter(
      ([playlist]) => this.#earlier.has(playlist) && !this.#played.has(playlist),
    );
    if (!service || listed.length === 0 || !this.#parts.maySeed()) return [];
    // If that is unknown, the engine finds out when a peer comes.
    const stored = await storedSegmentKeys().catch(() => undefined);
    const rules = JSON.stringify(service);
    const offers: Offer[] = [];
    for (const [playlist, title] of listed) {
      if (!this.#earlier.has(playlist)) continue;
      let read = this.#earlier.get(playlist);
      if (read?.rules !== rules)
        read = { rules, segments: this.#read([playlist, title], service).catch(() => []) };
      this.#earlier.set(playlist, read);
      const segments = (await read.segments).filter(
        ({ file, loadedAt }) =>
          stored?.has(SEGMENT + toHex(file.root)) !== false && Date.now() - loadedAt < MAX_AGE_MS,
      );
      for (const track of mainTracks(segments)) {
        const id = `${playlist} ${track.name} ${track.isAnnounced} ${rules}`;
        offers.push({ ...track, id, playlist, swarm: await streamSwarmId(track.name, hasher) });
      }
    }
    return offers;
  }

  /** The segments that may be offered under the service's rules. */
  async #read([playlist, title]: Watched, service: ManifestServiceInfo): Promise<TrackedSegment[]> {
    const isExcluded = this.#exclusion(service);
    const entries = ((await this.#parts.index?.ofTitle(title)) ?? []).filter(
      ({ key, isOutdated, keptIn }) =>
        !isOutdated &&
        keptIn !== "http-cache" &&
        !isExcluded(key, playlist) &&
        hasHashes(service, key, playlist),
    );
    const arePublic = await Promise.all(entries.map((entry) => isPublic(entry, this.#parts)));
    return withTracks(entries.filter((_, at) => arePublic[at]).sort((a, b) => a.loadedAt - b.loadedAt));
  }

  #exclusion(service: ManifestServiceInfo | undefined): (url: string, playlist: string) => boolean {
    const { options } = this.#parts;
    const [isExcluded, serves] = [titleExclusion(options), servedResources(options)];
    return (url, playlist) =>
      options.streamDiscovery === false || isExcluded(service, url, playlist) || !serves(url);
  }
}

/** The playlist by which the watch list has a segment's title. Undefined for a segment that no origin serves. */
function listedAs(playlist: string | undefined, url: string): string | undefined {
  if (!/^https?:/.test(url)) return undefined;
  return parseUrl(withoutPlayerParameters(playlistOrFolder(url, { playlist })), url)?.href.split("#")[0];
}

/** Only such titles are in the segment index. */
function hasHashes(service: ManifestServiceInfo | undefined, ...urls: readonly string[]): boolean {
  return urls.some((url) => service && findOrigin(service.origins, new URL(url).origin));
}
