import { second } from "#sdk/base/time.ts";
import { pieceCount, type Resource } from "#sdk/content/manifest.ts";
import type { SignedEntry } from "#sdk/video/chain/io.ts";
import type { EventQueue } from "../event-queue.ts";
import { simSegment } from "../sim-content.ts";
import { LiveTracks } from "./live-tracks.ts";
import { type Ladder, segmentBytes } from "./playlist.ts";

export interface BroadcastOptions {
  readonly ladder: Ladder;
  /** How far behind its playlist's end a player starts. */
  readonly behindMs: number;
  /** For LL-HLS: the ladder's segments are parts, and this many make a segment. */
  readonly partsPerSegment?: number;
}

const CHAIN = "0".repeat(16);
/** From the packager's writing a file until `rivulet manifest --watch` has listed it. Assumed. */
const LISTING_MS = 50;
/** The same until the manifest service has found it in a mapped playlist, and hashed it. */
const PUSH_MS = 100;
/** An entry's signature and header, and each resource's path and sizes. */
const ENTRY_BYTES = 150;
const RESOURCE_BYTES = 40;

/** A live stream that has run for a while: its packager, and the signed chain that lists its segments. */
export class Broadcast {
  readonly options: BroadcastOptions;
  /** One for each segment, with all its renditions. */
  readonly entries: SignedEntry[] = [];
  /** The segment after the newest in the origin's playlist. */
  end = 0;
  readonly tracks = new LiveTracks();
  /** Requests for the chain and the manifest. */
  hashRequests = 0;
  readonly #queue: EventQueue;
  /** Each segment's renditions, the lowest first. */
  readonly #segments: (readonly Resource[])[] = [];
  /** The media time when the world began. */
  readonly #startMs: number;
  #nextPiece = 0;
  #waiting: (() => void)[] = [];
  /** Where `end` stops. */
  lastEnd = Number.POSITIVE_INFINITY;

  constructor(queue: EventQueue, options: BroadcastOptions) {
    this.#queue = queue;
    this.options = options;
    const { segmentMs } = options.ladder;
    while (this.end * segmentMs < 2 * options.behindMs) this.#list(this.#write());
    this.#startMs = this.end * segmentMs - queue.now;
    queue.after(segmentMs, () => this.#publish());
  }

  /** The media time that the camera is at. */
  get liveMs(): number {
    return this.#startMs + this.#queue.now;
  }

  /** The piece after the newest one. */
  get endPiece(): number {
    return this.#nextPiece;
  }

  resourcesOf(index: number): readonly Resource[] {
    return this.#segments[index] ?? [];
  }

  indexOf(resources: readonly Resource[]): number {
    return this.#segments.lastIndexOf(resources);
  }

  stopAfter(segments: number): void {
    this.lastEnd = this.end + segments;
  }

  onNextSegment(then: () => void): void {
    this.#waiting.push(then);
  }

  #publish(): void {
    if (this.end >= this.lastEnd) return;
    const index = this.#write();
    this.#queue.after(LISTING_MS, () => this.#list(index));
    this.#queue.after(PUSH_MS, () => this.tracks.published(index));
    this.#queue.after(this.options.ladder.segmentMs, () => this.#publish());
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const then of waiting) then();
  }

  /** Returns the new segment. */
  #write(): number {
    const index = this.end++;
    const { partsPerSegment: parts } = this.options;
    const name = parts ? `${Math.floor(index / parts)}.${index % parts}` : `${index}`;
    const resources = this.#renditions(name, 1);
    if (parts && index % parts === parts - 1)
      resources.push(...this.#renditions(`${Math.floor(index / parts)}`, parts));
    this.#segments.push(resources);
    return index;
  }

  #list(index: number): void {
    const { ladder } = this.options;
    const resources = this.resourcesOf(index);
    const hashBytes = resources.reduce((sum, { hashes }) => sum + RESOURCE_BYTES + hashes.length, 0);
    this.entries.push({
      chain: CHAIN,
      number: index,
      hash: `${index}`,
      before: `${index - 1}`,
      time: (index * ladder.segmentMs) / second,
      resources,
      bytes: new Uint8Array(ENTRY_BYTES + hashBytes),
    });
  }

  #renditions(name: string, length: number): Resource[] {
    const { ladder } = this.options;
    return ladder.bytesPerSecond.map((_, rendition) => {
      const segment = simSegment(`v${rendition}/${name}.m4s`, length * segmentBytes(ladder, rendition));
      const firstPiece = this.#nextPiece;
      this.#nextPiece += pieceCount(segment);
      return { ...segment, firstPiece };
    });
  }
}
