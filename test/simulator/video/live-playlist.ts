import { lookupTimeoutMs } from "#sdk/client/manifest/lookup.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { EngineEvent } from "#sdk/engine/io.ts";
import { Follower } from "#sdk/video/chain/follower.ts";
import type { ChainEffect, ChainInput, SignedEntry } from "#sdk/video/chain/io.ts";
import { readMessage, writeMessage } from "#sdk/video/chain/messages.ts";
import { Alarm } from "../alarm.ts";
import { contentNo, type SimContent } from "../sim-content.ts";
import type { SimHost } from "../sim-host.ts";
import type { World } from "../world.ts";
import type { Broadcast } from "./broadcast.ts";
import type { Ladder, Playlist, SegmentName } from "./playlist.ts";
import { PlaylistReloads } from "./playlist-reloads.ts";

const LIVE = { stream: "A".repeat(22) };

interface Lookup {
  readonly segment: SegmentName;
  readonly then: (resource: number | undefined) => void;
}

/**
 * One viewer's view of a broadcast. The hashes come by the client's real chain follower, from neighbours or the origin.
 */
export class LivePlaylist implements Playlist {
  readonly ladder: Ladder;
  readonly content: SimContent;
  readonly first: number;
  readonly end = Number.POSITIVE_INFINITY;
  readonly #world: World;
  readonly #host: SimHost;
  readonly #broadcast: Broadcast;
  /** Undefined without Rivulet, where no request waits for hashes. */
  readonly #follower: Follower | undefined;
  readonly #alarm: Alarm;
  readonly #inputs: ChainInput[] = [];
  readonly #lookups = new Map<number, Lookup>();
  /** The first resource of each listed segment. */
  readonly #resources: number[] = [];
  readonly #reloads: PlaylistReloads;
  #lastNeed = 0;
  #listedNeed = 0;

  constructor(world: World, host: SimHost, broadcast: Broadcast, mode: "shares" | "downloads" | "plain") {
    const { ladder } = broadcast.options;
    this.#world = world;
    this.#host = host;
    this.#broadcast = broadcast;
    this.ladder = ladder;
    this.content = {
      content: contentNo(1),
      geometry: new Geometry({ base: undefined, live: LIVE, resources: [] }),
    };
    this.#reloads = new PlaylistReloads(world.queue, broadcast, this.#roundTripMs);
    this.first = this.#reloads.first;
    this.#alarm = new Alarm(world.queue, () => this.#step({ type: "tick" }));
    this.#list(broadcast.entries.length);
    const head = broadcast.entries.at(-1) as SignedEntry;
    const rank = 1 + world.random.below(2 ** 32 - 1);
    this.#follower = mode === "plain" ? undefined : new Follower({ self: host.peer, rank, head }, host.now);
    this.#step({ type: "uploads", isAllowed: mode === "shares" });
    host.onEvent = (event) => this.#onEvent(event);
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

  lookUp(segment: SegmentName, dueInMs: number, then: Lookup["then"]): void {
    const need = ++this.#lastNeed;
    this.#lookups.set(need, { segment, then });
    if (!this.#follower) this.#listUpTo(segment.index + 1);
    if (segment.index < this.#resources.length) return this.#finish(need);
    const timeoutMs = lookupTimeoutMs({ dueInMs });
    this.#world.queue.after(timeoutMs, () => this.#finish(need));
    this.#step({ type: "needed", need, until: this.#host.now + timeoutMs, isDoubt: false });
  }

  get #roundTripMs(): number {
    return this.#world.origin.roundTripMs(this.#host);
  }

  #finish(need: number): void {
    const lookup = this.#lookups.get(need);
    if (!lookup || this.#host.hasLeft) return;
    this.#lookups.delete(need);
    const first = this.#resources[lookup.segment.index];
    lookup.then(first === undefined ? undefined : first + lookup.segment.rendition);
  }

  /** Lists the segments before this one. False if they all were. */
  #list(end: number): boolean {
    const { geometry } = this.content;
    const before = this.#resources.length;
    for (let index = before; index < end; index++) {
      this.#resources.push(geometry.indices.end);
      geometry.grow({ base: undefined, live: LIVE, resources: this.#broadcast.resourcesOf(index) });
    }
    return end > before;
  }

  #onEvent(event: EngineEvent): void {
    if (event.type === "peer-disconnected") this.#step({ type: "left", peer: event.peer });
    if (event.type !== "chain") return;
    const message = event.data && readMessage(event.data);
    if (!message) return this.#step({ type: "met", peer: event.peer });
    if (message.kind !== "head") return this.#step({ type: "message", peer: event.peer, message });
    const entry = message.entry && this.#broadcast.entries[message.number];
    this.#step({ type: "message", peer: event.peer, message: { ...message, entry } });
  }

  /** As `ChainRunner`: an input that an effect causes waits for the present one. */
  #step(input: ChainInput): void {
    const follower = this.#follower;
    if (!follower || this.#host.hasLeft || this.#inputs.push(input) > 1) return;
    const run = (one: ChainInput) => {
      for (const effect of follower.step(one, this.#host.now)) this.#perform(effect);
    };
    for (const next of this.#inputs) {
      run(next);
      for (const [need, { segment }] of this.#lookups)
        if (segment.index < this.#resources.length && need > this.#listedNeed) {
          this.#listedNeed = need;
          run({ type: "listed", need });
        }
      run({ type: "tick" });
    }
    this.#inputs.length = 0;
    this.#alarm.set(follower.wakeAt);
  }

  #perform(effect: ChainEffect): void {
    const { entries } = this.#broadcast;
    switch (effect.type) {
      case "send": {
        const frame = { type: "chain", handle: 0, request: 0, data: writeMessage(effect.message) } as const;
        return this.#host.input({ type: "send", peer: effect.peer, frame });
      }
      case "fetch":
        return this.#fetch((end) =>
          this.#step({
            type: "fetched",
            after: effect.after,
            entries: entries.slice(effect.after.number + 1, end),
          }),
        );
      case "list":
        return this.#listUpTo(this.#broadcast.indexOf(effect.resources) + 1);
      case "release":
        return this.#world.queue.after(effect.afterMs, () => this.#finish(effect.need));
      case "give-up":
        return this.#loadManifest(effect.need);
      case "disconnect":
      case "fork":
        throw new Error(`An honest chain caused a ${effect.type}.`);
      default:
        return effect satisfies never;
    }
  }

  #loadManifest(need: number): void {
    this.#fetch((end) => {
      this.#listUpTo(end);
      this.#step({ type: "manifest", head: this.#broadcast.entries[end - 1] });
      const index = this.#lookups.get(need)?.segment.index ?? -1;
      if (index >= end) this.#loadManifest(need);
      else this.#finish(need);
    });
  }

  #listUpTo(end: number): void {
    if (this.#list(end)) this.#host.grew(this.content);
  }

  /** A request for the chain or the manifest; `then` gets the number of entries that the origin had. */
  #fetch(then: (end: number) => void): void {
    const { queue } = this.#world;
    this.#broadcast.hashRequests++;
    queue.after(this.#roundTripMs / 2, () => {
      const end = this.#broadcast.entries.length;
      queue.after(this.#roundTripMs / 2, () => then(end));
    });
  }
}
