import { dropOldest } from "../../base/drop-oldest.ts";
import { segmentUrl } from "../../client/media/byte-ranges.ts";
import type { SegmentAddress } from "../../client/media/played-segment.ts";
import type { Viewed, WatchedTrack } from "../../client/media/watch-list.ts";
import type { PageStorage } from "../../client/page-storage.ts";
import { placeOf } from "../../content/segment-query.ts";
import { TrackNames } from "../../content/track-names.ts";
import type { Access } from "./access.ts";
import { currentTitles, isViewed, listTitle } from "./listing.ts";
import { belongsTo, bySize, withSegment } from "./stored-tracks.ts";

/** Shaka Player loads a segment of each track before it knows whether the stream is live. */
const MIN_SEGMENTS = 3;
/** If so many segments of a folder name no track, their names have no order. */
const MIN_UNNAMED = 6;
const MAX_UNLISTED = 64;
const MAX_TRACKS = 8;

/** A VOD segment that is being stored. */
export interface Recorded extends SegmentAddress {
  /** That form of `url`. */
  readonly canonical: string;
  readonly sizeBytes: number;
  readonly isPreload?: boolean | undefined;
  /** In ms since 1970. */
  readonly loadedAt: number;
}

interface RecorderParts {
  readonly storage: PageStorage;
  readonly access: Access;
  readonly playlist: string;
  readonly title: string;
  /** It may have become false while the manifest service was asked. */
  readonly mayList: () => boolean;
}

/** `unconfirmed`: the manifest service did not say whether it is public. */
export type Listing = "listed" | "not-yet" | "private" | "unconfirmed";

/** Keeps one title's entry of the watch list up to date, so that a later page can announce it without reading the segment index. */
export class TitleRecorder {
  readonly #parts: RecorderParts;
  readonly #names = new TrackNames();
  /** By the names of the tracks that have had enough segments. */
  readonly #arePublic = new Map<string, Promise<boolean | undefined>>();
  /** The segments of other tracks. */
  readonly #unlisted = new Set<Recorded>();
  /** A full list drops the title until it has more bytes than another. */
  #viewed: Viewed | undefined;

  constructor(parts: RecorderParts) {
    this.#parts = parts;
  }

  async add(segment: Recorded): Promise<Listing> {
    const { access, playlist, mayList } = this.#parts;
    const known = [...this.#arePublic.keys()].find((name) => belongsTo(name, segment.canonical));
    const { folder } = placeOf(segment.canonical);
    const name = known ?? this.#names.played(segment.canonical, { isRange: !!segment.range }) ?? folder;
    dropOldest(this.#unlisted.add(segment), MAX_UNLISTED);
    const segments = [...this.#unlisted].filter(({ canonical }) => belongsTo(name, canonical));
    if (!known && segments.length < (name === folder ? MIN_UNNAMED : MIN_SEGMENTS)) return "not-yet";
    for (const one of segments) this.#unlisted.delete(one);
    if (!known)
      this.#arePublic.set(
        name,
        access.hasPrefixes ? Promise.resolve(true) : access.isReachable(playlist, segments[0] ?? segment),
      );
    const isPublic = await this.#arePublic.get(name);
    if (!isPublic) return isPublic === false ? "private" : "unconfirmed";
    if (!mayList()) return "not-yet";
    this.#list(name, segments, segment);
    return "listed";
  }

  #list(name: string, segments: readonly Recorded[], latest: Recorded): void {
    const { storage, access, playlist, title } = this.#parts;
    const [, , stored] = currentTitles(storage).find(([, other]) => other === title) ?? [];
    const before = isViewed(stored) ? stored : this.#viewed;
    const tracks = new Map(before?.tracks.map((track) => [track.name, track]));
    for (const { canonical, range, sizeBytes } of segments) {
      const key = segmentUrl(canonical, range);
      const known = tracks.get(name);
      const track: WatchedTrack = known
        ? withSegment(known, key, sizeBytes)
        : { name, first: key, last: key, bytes: sizeBytes };
      tracks.set(name, access.hasPrefixes ? track : { ...track, isConfirmed: true });
    }
    // A page that only preloads a watched title does not renew it.
    const kept = latest.isPreload && before && !before.isPreload ? before : undefined;
    const viewed = kept ?? { at: latest.loadedAt, ...(latest.isPreload && { isPreload: true as const }) };
    this.#viewed = { ...viewed, tracks: bySize([...tracks.values()]).slice(0, MAX_TRACKS) };
    listTitle(storage, [playlist, title, this.#viewed]);
  }
}
