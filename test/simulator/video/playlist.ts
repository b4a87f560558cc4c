import type { ContentId } from "#sdk/base/ids.ts";
import { second } from "#sdk/base/time.ts";
import type { Predictor } from "#sdk/client/media/segment-predictor.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { contentNo, type SimContent, simSegment } from "../sim-content.ts";

/** How a video is encoded. Every segment of a rendition has the same size. */
export interface Ladder {
  /** Of each rendition, the lowest first. */
  readonly bytesPerSecond: readonly number[];
  /** Of a segment, or of a part in a low-latency stream. */
  readonly segmentMs: number;
}

/** The default ladder, in kbit/s. */
export const HD_KBIT = [800, 2500, 5000];
/** A ladder that takes less time to simulate. */
export const SD_KBIT = [600, 1200, 2500];

export function ladderOf(kbit: readonly number[], segmentMs = 4 * second): Ladder {
  return { bytesPerSecond: kbit.map((one) => (one * 1000) / 8), segmentMs };
}

export interface SegmentName {
  readonly rendition: number;
  readonly index: number;
}

/** A video as one viewer sees it: which segments its player knows of, and which its Rivulet has hashes for. */
export interface Playlist {
  readonly ladder: Ladder;
  readonly content: SimContent;
  /** The segment that playback starts with, and the one after the last. */
  readonly first: number;
  readonly end: number;
  /** In a live stream: the newest segment that the player knows of. */
  readonly newest?: number;
  /** When the player learned of that segment. */
  readonly advancedAt?: number;
  /** The pieces that the viewer has when it joins. */
  readonly stored?: Iterable<number>;
  /** Where a private content meets its peers. */
  readonly swarms?: readonly ContentId[];
  /** By default, segments are predicted from their paths. */
  readonly predictor?: Predictor;
  /** Calls `then` once the player's playlist has this segment. */
  whenPublished(index: number, then: () => void): void;
  /** Calls `then` with the segment's resource; undefined if its hashes did not come in time. */
  lookUp(segment: SegmentName, dueInMs: number, then: (resource: number | undefined) => void): void;
  /** Offers peers a segment that the player loaded itself. */
  keep?(segment: SegmentName): void;
}

export function segmentBytes({ bytesPerSecond, segmentMs }: Ladder, rendition: number): number {
  return Math.round(((bytesPerSecond[rendition] ?? 0) * segmentMs) / second);
}

/** A video on demand with one manifest for all renditions. */
export class Recording {
  readonly ladder: Ladder;
  readonly segments: number;
  readonly content: SimContent;

  constructor(ladder: Ladder, segments: number) {
    this.ladder = ladder;
    this.segments = segments;
    const resources = ladder.bytesPerSecond.flatMap((_, rendition) =>
      Array.from({ length: segments }, (_, index) =>
        simSegment(`v${rendition}/${index}.m4s`, segmentBytes(ladder, rendition)),
      ),
    );
    this.content = { content: contentNo(1), geometry: new Geometry({ base: undefined, resources }) };
  }

  resourceOf({ rendition, index }: SegmentName): number {
    return rendition * this.segments + index;
  }

  fileOf(segment: SegmentName): Resource {
    return this.content.geometry.resource(this.resourceOf(segment));
  }

  playlist(first = 0, stored: Iterable<number> = []): Playlist {
    return {
      ladder: this.ladder,
      content: this.content,
      first,
      end: this.segments,
      stored,
      whenPublished: (_, then) => then(),
      lookUp: (segment, _, then) => then(this.resourceOf(segment)),
    };
  }
}
