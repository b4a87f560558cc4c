import { dropOldest } from "../../base/drop-oldest.ts";
import { second } from "../../base/time.ts";
import {
  idOfSegment,
  nextSegments,
  type PlayedSegment,
  sequenceOf,
} from "../../client/media/played-segment.ts";
import type { Playback } from "../../client/playback.ts";
import type { ByteRange } from "../../client/response.ts";
import { isOtherSequence } from "../../content/segment-query.ts";
import { withoutPlayerParameters, withoutSession } from "../../content/stream-urls.ts";
import { TrackNames, trackOfPair } from "../../content/track-names.ts";
import type { StreamNames } from "../../segments/stream-names.ts";

const MAX_REQUESTED = 1024;
/** Two players of one title repeat each other's requests all the time. */
const MIN_RESTART_MS = 10 * second;
const MAX_TRACKS = 16;

/** What the players of one title have requested. */
export class Playhead {
  readonly #names: StreamNames;
  readonly #now: () => number;
  readonly #tracks = new TrackNames();
  readonly #requested = new Set<string>();
  /** The latest sequence number of each track. */
  readonly #latest = new Map<string, number>();
  /** The first sequence number of each name. */
  readonly #sequences = new Map<string, number | undefined>();
  #restartedAt = Number.NEGATIVE_INFINITY;

  constructor(names: StreamNames, now: () => number) {
    this.#names = names;
    this.#now = now;
  }

  /** `isRestart`: the player has gone back, and may have another broadcast under the same names. */
  play(
    url: string,
    range: ByteRange | undefined,
    playback: Playback | undefined,
  ): { readonly segment: PlayedSegment; readonly isRestart: boolean } {
    const at = this.#now();
    if (!range) this.#tracks.played(this.#names.canonical(url));
    const segment = this.segmentOf(url, range, playback);
    const { sequence, group, track } = segment;
    // An encoder may restart at any time, with the same names and numbers.
    const isRestart =
      sequence === undefined
        ? this.hasPlayed(segment) && at >= this.#restartedAt + MIN_RESTART_MS
        : this.hasPlayed(segment) || sequence < (this.#latest.get(group + track) ?? sequence);
    if (sequence !== undefined) dropOldest(this.#latest.set(group + track, sequence), MAX_TRACKS);
    if (isRestart) {
      this.#restartedAt = at;
      this.#requested.clear();
    }
    dropOldest(this.#requested.add(this.#idOf(segment)), MAX_REQUESTED);
    const path = this.#names.pathOf(segment);
    dropOldest(this.#sequences.set(path, this.#sequences.get(path) ?? segment.sequence), MAX_REQUESTED);
    return { segment, isRestart };
  }

  /** Whether its name has stood for another segment. */
  isReused(segment: PlayedSegment): boolean {
    return isOtherSequence(this.#sequences.get(this.#names.pathOf(segment)), segment.sequence);
  }

  hasPlayed(segment: PlayedSegment): boolean {
    return this.#requested.has(this.#idOf(segment));
  }

  /** Byte ranges have the name of their file. Segments without a known track count as one for each folder. */
  segmentOf(url: string, range: ByteRange | undefined, playback: Partial<Playback> = {}): PlayedSegment {
    const canonical = this.#names.canonical(url);
    const plain = withoutPlayerParameters(url);
    const next = nextSegments(plain, playback);
    // Players switch away from the rendition that they start with.
    const following = playback.dueInMs ? next[0] : undefined;
    const name =
      this.#tracks.nameOf(canonical, { isRange: !!range, isPart: playback.partMs !== undefined }) ??
      // A viewer then meets others of its rendition a segment sooner.
      (following && trackOfPair(canonical, this.#names.canonical(following.url)));
    const track = name ?? new URL(".", canonical).href;
    const pattern = withoutSession(track) + (range ? "#*" : "");
    return {
      url: plain,
      range,
      sequence: sequenceOf(playback.segments?.[0], playback),
      track,
      pattern,
      isNamed: name !== undefined,
      group: `${playback.group ?? ""}`,
      isPreload: playback.isPreload,
      next,
    };
  }

  #idOf(segment: PlayedSegment): string {
    return idOfSegment(this.#names.pathOf(segment), segment);
  }
}
