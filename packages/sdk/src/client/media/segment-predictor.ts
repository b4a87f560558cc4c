import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";

/** How far ahead of the player a track is fetched: one segment more for each that it requested in a row. */
export const MAX_SEGMENTS = 3;
/** LL-HLS parts are fetched as far ahead as a player may wait for one of them. */
const PARTS_AHEAD_MS = 3 * second;
const MAX_PARTS = 16;
/** Assumed where only its name shows that a segment is a part. */
const USUAL_PART_MS = second / 2;
const MAX_BYTES = 16 * MIB;
/** A track that was not among this many requests is no longer played, such as the rendition before an ABR switch. */
export const RECENT_REQUESTS = 4;

/** Bytes [start, end) of a resource. */
export interface Segment {
  readonly resource: number;
  readonly start: number;
  readonly end: number;
  /** See `Playback.partMs`. */
  readonly partMs?: number | undefined;
}

export interface Predictor {
  requested(segment: Segment): void;
  /** The pieces of the coming segments of all tracks, the soonest first. */
  readonly runs: PieceRun[];
  /** Up to `most` resources that follow this one, where that is no guess. */
  after?(resource: number, most: number): number[];
}

/** `coming`: the next segments of each track. */
export function runsOf(geometry: Geometry, coming: readonly (readonly Segment[])[]): PieceRun[] {
  const runs: PieceRun[] = [];
  let bytes = 0;
  for (let ahead = 0; coming.some(({ length }) => ahead < length); ahead++)
    for (const { resource, start, end } of coming.flatMap((segments) => segments[ahead] ?? [])) {
      bytes += end - start;
      if (bytes <= MAX_BYTES) runs.push(geometry.piecesIn(resource, start, end));
    }
  return runs.filter(({ count }) => count > 0);
}

/** A path around one number, or around those of a segment and of its part, as in `seg12.3.m4s`. */
interface Pattern {
  readonly prefix: string;
  readonly between?: string;
  readonly suffix: string;
}

/** The numbers of a `Pattern`, or a byte offset. */
type Position = readonly number[];

/** Segments whose paths have one pattern, or the byte ranges of one file. */
interface Sequence {
  /** Undefined for byte ranges. */
  readonly pattern: Pattern | undefined;
  /** The segment that was requested last. */
  readonly segment: Segment;
  readonly position: Position;
  /** How many requests in a row went forward in it. */
  readonly streak: number;
  /** The number of the last request. */
  readonly request: number;
  /** Of all sequences that its last segment is part of, the player follows this one. */
  isTrack: boolean;
}

/**
 * Predicts which segments a player will request next, from those that it has requested. So it works for every player,
 * and reads no playlist. A wrong prediction costs only peers' bytes: a request always gets the file of its own URL.
 */
export class SegmentPredictor implements Predictor {
  readonly #geometry: Geometry;
  readonly #sequences = new Map<string, Sequence>();
  #requests = 0;

  constructor(geometry: Geometry) {
    this.#geometry = geometry;
  }

  requested(segment: Segment): void {
    const request = ++this.#requests;
    const { path, sizeBytes } = this.#geometry.resource(segment.resource);
    const candidates =
      segment.end - segment.start < sizeBytes
        ? [{ pattern: undefined, position: [segment.start] }]
        : patternsOf(path, this.#geometry.live);
    let track: Sequence | undefined;
    for (const { pattern, position } of candidates) {
      const key = pattern ? Object.values(pattern).join("\n") : path;
      const before = this.#sequences.get(key);
      const streak = before && follows(before.position, position) ? before.streak + 1 : 0;
      const sequence = { pattern, segment, position, streak, request, isTrack: false };
      this.#sequences.set(key, sequence);
      if (streak >= (track?.streak ?? 1)) track = sequence;
    }
    if (track) track.isTrack = true;
    // While the player waits for a part of one track, it requests several of another.
    for (const [key, sequence] of this.#sequences)
      if (sequence.request <= request - RECENT_REQUESTS - (reachOf(sequence) - MAX_SEGMENTS))
        this.#sequences.delete(key);
  }

  get runs(): PieceRun[] {
    const tracks = [...this.#sequences.values()].filter(({ isTrack }) => isTrack);
    const coming = tracks.map((track) => this.#after(track, Math.min(reachOf(track), track.streak)));
    return runsOf(this.#geometry, coming);
  }

  #after({ pattern, segment, position }: Sequence, count: number): Segment[] {
    const geometry = this.#geometry;
    if (!geometry.hasResource(segment.resource)) return [];
    if (!pattern) {
      const { resource, start, end } = segment;
      const offset = (ahead: number) => end + ahead * (end - start);
      return Array.from({ length: count }, (_, ahead) => ({
        resource,
        start: offset(ahead),
        end: offset(ahead + 1),
      }));
    }
    const later: (Segment & { readonly order: number })[] = [];
    // A live stream lists its segments in order, and may use a name again.
    const first = geometry.live ? segment.resource + 1 : geometry.indices.first;
    for (let resource = first, { end } = geometry.indices, last = position; resource < end; resource++) {
      const { path, sizeBytes } = geometry.resource(resource);
      const found = positionIn(path, pattern);
      if (!found || !((geometry.live && found.length === 1) || follows(last, found))) continue;
      if (geometry.live) last = found;
      later.push({ resource, start: 0, end: sizeBytes, order: geometry.live ? resource : (found[0] ?? 0) });
    }
    return later.sort((a, b) => a.order - b.order).slice(0, count);
  }
}

/** How many segments or parts of a track are fetched ahead at most. */
function reachOf({ segment, pattern }: Sequence): number {
  const partMs = segment.partMs ?? (pattern?.between === undefined ? undefined : USUAL_PART_MS);
  if (partMs === undefined) return MAX_SEGMENTS;
  return Math.max(MAX_SEGMENTS, Math.min(MAX_PARTS, Math.ceil(PARTS_AHEAD_MS / (partMs || USUAL_PART_MS))));
}

/** Those with two numbers come first, so that one of them is the track only after its first number has advanced. */
function patternsOf(path: string, mayBePart: boolean): { pattern: Pattern; position: Position }[] {
  const numbers = Array.from(path.matchAll(/\d+/g), ({ 0: digits, index }) => ({
    start: index,
    end: index + digits.length,
    value: Number(digits),
  }));
  const singles = numbers.map(({ start, end, value }) => ({
    pattern: { prefix: path.slice(0, start), suffix: path.slice(end) },
    position: [value],
  }));
  const pairs = numbers.flatMap(({ start, end, value }, at) => {
    const part = numbers[at + 1];
    if (!mayBePart || !part) return [];
    const between = path.slice(end, part.start);
    const pattern = { prefix: path.slice(0, start), between, suffix: path.slice(part.end) };
    return { pattern, position: [value, part.value] };
  });
  return [...pairs, ...singles];
}

function positionIn(path: string, { prefix, between, suffix }: Pattern): Position | undefined {
  if (!path.startsWith(prefix) || !path.endsWith(suffix)) return undefined;
  const middle = path.slice(prefix.length, path.length - suffix.length);
  const numbers = between === undefined ? [middle] : middle.split(between);
  const fits =
    numbers.length === (between === undefined ? 1 : 2) && numbers.every((one) => /^\d+$/.test(one));
  return fits ? numbers.map(Number) : undefined;
}

/** A segment's parts count from 0 or 1 again. That tells them from `stream1/7.m4s`, whose first number is a rendition. */
function follows([before = 0, partBefore]: Position, [number = 0, part]: Position): boolean {
  if (part === undefined || partBefore === undefined) return number > before;
  return number === before ? part > partBefore : number > before && part < Math.min(2, partBefore);
}
