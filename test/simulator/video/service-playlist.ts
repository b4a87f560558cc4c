import type { ContentId } from "#sdk/base/ids.ts";
import { setupWaitMs } from "#sdk/client/deadlines.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { contentNo, type SimContent } from "../sim-content.ts";
import type { SimHost } from "../sim-host.ts";
import type { World } from "../world.ts";
import type { Broadcast } from "./broadcast.ts";
import type { Ladder, Playlist, SegmentName } from "./playlist.ts";
import { PlaylistReloads } from "./playlist-reloads.ts";

const TITLE_SWARM = 1_000_000;
/** For the service to read and hash a segment with `--origin-map`. Assumed. */
const HASHING_MS = 20;

/**
 * One viewer's view of a broadcast whose hashes come from the manifest service. The page has a content of its own, requests
 * a list for each segment, and meets its peers in the swarms of the title and its tracks. The service shares the origin's uplink.
 */
export class ServicePlaylist implements Playlist {
  readonly ladder: Ladder;
  readonly content: SimContent;
  readonly first: number;
  readonly end = Number.POSITIVE_INFINITY;
  readonly swarms: ContentId[] = [contentNo(TITLE_SWARM)];
  readonly #world: World;
  readonly #host: SimHost;
  readonly #broadcast: Broadcast;
  readonly #reloads: PlaylistReloads;
  readonly #resources = new Map<Resource, number>();

  constructor(world: World, host: SimHost, broadcast: Broadcast) {
    this.#world = world;
    this.#host = host;
    this.#broadcast = broadcast;
    this.#reloads = new PlaylistReloads(world.queue, broadcast, world.origin.roundTripMs(host));
    this.ladder = broadcast.options.ladder;
    this.first = this.#reloads.first;
    this.content = { content: contentNo(2 + host.index), geometry: Geometry.growing(true) };
  }

  get newest(): number {
    return this.#reloads.end - 1;
  }

  whenPublished(index: number, then: () => void): void {
    this.#reloads.whenPublished(index, then);
  }

  lookUp(segment: SegmentName, dueInMs: number, then: (resource: number | undefined) => void): void {
    const { queue, origin } = this.#world;
    this.#meet(contentNo(TITLE_SWARM + 1 + segment.rendition));
    const known = this.#resources.get(this.#fileOf(segment));
    if (known !== undefined) return then(known);
    const listMs = origin.roundTripMs(this.#host) + origin.queueMs + HASHING_MS;
    const waitMs = Math.min(dueInMs, setupWaitMs({ dueInMs, live: true }));
    const { end } = this.#reloads;
    this.#broadcast.hashRequests++;
    if (waitMs < listMs) queue.after(waitMs, () => then(undefined));
    queue.after(listMs, () => {
      for (let { index } = segment; index < end; index++) this.#add({ ...segment, index });
      if (waitMs >= listMs) then(this.#add(segment));
    });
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
