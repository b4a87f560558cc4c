import type { ContentId } from "#sdk/base/ids.ts";
import { setupWaitMs } from "#sdk/client/setup-wait.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { ListedPredictor } from "#sdk/video/hashes/listed-predictor.ts";
import { contentNo, type SimContent } from "../sim-content.ts";
import type { SimHost } from "../sim-host.ts";
import type { World } from "../world.ts";
import type { Broadcast } from "./broadcast.ts";
import type { Ladder, Playlist, SegmentName } from "./playlist.ts";
import { PlaylistReloads } from "./playlist-reloads.ts";

export const TITLE_SWARM = 1_000_000;
/** For the service to read and hash a segment with `--origin-map`. Assumed. */
export const HASHING_MS = 20;

/**
 * One viewer's view of a broadcast whose hashes come from the manifest service. The page has a content of its own, requests
 * the hashes that were not pushed, and meets its peers in the swarms of the title and its tracks. The service shares the origin's uplink.
 */
export class ServicePlaylist implements Playlist {
  readonly ladder: Ladder;
  readonly content: SimContent;
  readonly first: number;
  readonly end = Number.POSITIVE_INFINITY;
  readonly swarms: ContentId[] = [contentNo(TITLE_SWARM)];
  readonly predictor: ListedPredictor;
  readonly #world: World;
  readonly #host: SimHost;
  readonly #broadcast: Broadcast;
  readonly #reloads: PlaylistReloads;
  readonly #resources = new Map<Resource, number>();
  #lookup: { readonly segment: SegmentName; readonly finish: () => void } | undefined;
  /** The rendition whose hashes were last pushed. */
  #pushed: number | undefined;

  constructor(world: World, host: SimHost, broadcast: Broadcast) {
    this.#world = world;
    this.#host = host;
    this.#broadcast = broadcast;
    this.#reloads = new PlaylistReloads(world.queue, broadcast, world.origin.roundTripMs(host));
    this.ladder = broadcast.options.ladder;
    this.first = this.#reloads.first;
    this.content = { content: contentNo(2 + host.index), geometry: Geometry.growing(true) };
    this.predictor = new ListedPredictor(this.content.geometry);
  }

  get newest(): number {
    return this.#reloads.end - 1;
  }

  get advancedAt(): number {
    return this.#reloads.advancedAt;
  }

  whenPublished(index: number, then: () => void): void {
    this.#reloads.whenPublished(index, then);
  }

  lookUp(segment: SegmentName, dueInMs: number, then: (resource: number | undefined) => void): void {
    const { queue, random } = this.#world;
    this.#meet(contentNo(TITLE_SWARM + 1 + segment.rendition));
    const find = () => this.#resources.get(this.#fileOf(segment));
    if (find() !== undefined) return then(find());
    const finish = () => {
      if (this.#lookup?.finish !== finish) return;
      this.#lookup = undefined;
      then(find());
    };
    this.#lookup = { segment, finish };
    const waitMs = Math.min(dueInMs, setupWaitMs({ dueInMs, live: true }));
    const oneIn = this.#pushed === segment.rendition ? this.#broadcast.tracks.oneIn(segment.rendition) : 1;
    queue.after(oneIn > 1 && random.next() * oneIn >= 1 ? waitMs : 0, () => {
      if (find() === undefined) this.#request(segment);
    });
    queue.after(waitMs, finish);
  }

  #request(segment: SegmentName): void {
    const { queue, origin } = this.#world;
    const { tracks } = this.#broadcast;
    const { end } = this.#reloads;
    const named = Array.from({ length: end - segment.index }, (_, at) => ({
      ...segment,
      index: segment.index + at,
    }));
    this.#broadcast.hashRequests++;
    queue.after(this.#oneWayMs + HASHING_MS, () => {
      tracks.follow(this.#onPush, segment.rendition);
      queue.after(this.#oneWayMs + origin.queueMs, () => this.#list(named));
    });
  }

  readonly #onPush = (segment: SegmentName): void => {
    const { queue, origin } = this.#world;
    if (this.#host.hasLeft) return this.#broadcast.tracks.follow(this.#onPush, undefined);
    this.#pushed = segment.rendition;
    queue.after(this.#oneWayMs + origin.queueMs, () => this.#list([segment]));
  };

  get #oneWayMs(): number {
    return this.#world.origin.roundTripMs(this.#host) / 2;
  }

  #list(segments: readonly SegmentName[]): void {
    for (const segment of segments) {
      const before = this.#resources.get(this.#fileOf({ ...segment, index: segment.index - 1 }));
      this.predictor.listed([before ?? -1, this.#add(segment)]);
    }
    this.#host.onGrew?.();
    if (this.#lookup && this.#resources.has(this.#fileOf(this.#lookup.segment))) this.#lookup.finish();
  }

  keep(segment: SegmentName): void {
    const { first, count } = this.content.geometry.piecesOf(this.#add(segment));
    for (let piece = first; piece < first + count; piece++) this.#host.finds(this.content, piece);
  }

  #meet(swarm: ContentId): void {
    if (this.swarms.includes(swarm)) return;
    this.swarms.push(swarm);
    this.#host.input({ type: "meet", content: this.content.content, swarms: this.swarms });
  }

  #fileOf({ index, rendition }: SegmentName): Resource {
    return this.#broadcast.resourcesOf(index)[rendition] as Resource;
  }

  #add(segment: SegmentName): number {
    const file = this.#fileOf(segment);
    let resource = this.#resources.get(file);
    if (resource === undefined) {
      const { firstPiece: _, ...unnumbered } = file;
      resource = this.content.geometry.add(unnumbered);
      this.#resources.set(file, resource);
      this.#host.grew(this.content);
    }
    return resource;
  }
}
