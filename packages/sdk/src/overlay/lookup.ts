import { lastOf } from "../base/compat.ts";
import { shuffle } from "../base/random.ts";
import { second } from "../base/time.ts";
import type { Candidate } from "../engine/io.ts";
import { type Holder, MAX_HOLDERS, MAX_STEPS, type Routed } from "../protocol/network-frame.ts";
import type { NodeIo, OverlayConnections } from "./connections.ts";
import { around, pointOf } from "./node-ids.ts";
import type { NodeId } from "./ports.ts";
import { Records } from "./records.ts";
import type { Router } from "./router.ts";

/** Keys of one content. A Sybil attack on a single key is cheap, and members leave with their records. */
export const KEYS = 3;
/** Each time for the next key, so that one of them is always fresh. */
const NOTE_EVERY_MS = 10 * second;
/** A seek ends where it finds more holders than one neighbour can have noted, so a popular key's owner is spared. */
const ENOUGH_HOLDERS = 12;
/** The share of a popular key's notes that is forwarded at each hop, for the same reason. */
const CROWDED_SHARE = 1 / 8;
/** The `request` of a note that is not forwarded. */
const COPY = 1;
const SEEK_MS = 5 * second;

export interface SeekEvents {
  /** Holders that no earlier response named, and how many hops away they were known. */
  onFound(holders: readonly Holder[], steps: number): void;
  /** All walks have ended, or took too long. */
  onEnd(): void;
}

interface Seek {
  readonly events: SeekEvents;
  /** By their requests: how many more holders each may bring, so that no liar outnumbers the other walks. */
  readonly walks: Map<number, number>;
  /** The walks whose last response has not come. It may overtake earlier ones. */
  readonly open: Set<number>;
  readonly found: Set<string>;
  readonly until: number;
}

interface Held {
  readonly keys: readonly NodeId[];
  self: Candidate;
  /** Where the last notes said that we are reached. */
  via?: NodeId;
  turn: number;
  noteAt: number;
}

export interface LookupParts {
  readonly io: NodeIo;
  readonly connections: OverlayConnections;
  readonly router: Router;
  readonly ring: { readonly isMember: boolean };
}

/**
 * Finds who holds a content. Holders send notes towards its keys, and each member on the path stores a record. A seek
 * takes the same path, and gets a response from each member that has records.
 */
export class Lookup {
  readonly #parts: LookupParts;
  readonly #records = new Records();
  /** By their first keys. */
  readonly #held = new Map<NodeId | undefined, Held>();
  readonly #seeks = new Set<Seek>();

  constructor(parts: LookupParts) {
    this.#parts = parts;
  }

  /** Lets others find us by these keys; without `self`, no longer. */
  hold(keys: readonly NodeId[], self: Candidate | undefined): void {
    if (self) this.#held.set(keys[0], { keys, turn: 0, noteAt: 0, ...this.#held.get(keys[0]), self });
    else this.#held.delete(keys[0]);
    this.note(this.#parts.io.now());
  }

  seek(keys: readonly NodeId[], events: SeekEvents): void {
    const { io, router } = this.#parts;
    const walks = this.#walks([...keys, ...keys.slice(0, 1)]).map((walk) => ({
      ...walk,
      request: router.newRequest(),
    }));
    const seek: Seek = {
      events,
      walks: new Map(walks.map(({ request }) => [request, MAX_HOLDERS])),
      open: new Set(walks.map(({ request }) => request)),
      found: new Set(),
      until: io.now() + SEEK_MS,
    };
    this.#seeks.add(seek);
    for (const key of keys) this.#report(seek, this.#holders(key, io.nodeId), 0);
    for (const { key, ...envelope } of walks) router.send(key, { type: "seek" }, envelope);
  }

  /** Keeps the record. False when the note goes no further. */
  onNote({ to, holder, path, request }: Routed<"note">): boolean {
    const { io } = this.#parts;
    const connection = lastOf(path) ?? io.nodeId;
    const count = this.#records.add(to, { holder, connection }, io.now());
    return request !== COPY && (count <= ENOUGH_HOLDERS || io.random.next() < CROWDED_SHARE);
  }

  /** We are the nearest to the key. Our ring neighbours get replicas, for when we have left. */
  onNoteEnd(frame: Routed<"note">): void {
    const { connections } = this.#parts;
    if (frame.path.length >= MAX_STEPS) return;
    for (const connection of around(pointOf(frame.to), connections.members, 1))
      if (!frame.path.includes(connection.nodeId)) connections.pass(connection, { ...frame, request: COPY });
  }

  /** Responds with the local records. False when the seek goes no further. */
  onSeek(frame: Routed<"seek">): boolean {
    const holders = this.#holders(frame.to, frame.path[0]);
    const last = holders.length >= ENOUGH_HOLDERS;
    if (holders.length > 0)
      this.#parts.router.respond(frame, { type: "sought", steps: frame.path.length, last, holders });
    return !last;
  }

  onSeekEnd(frame: Routed<"seek">): void {
    this.#parts.router.respond(frame, { type: "sought", steps: frame.path.length, last: true, holders: [] });
  }

  onSought({ request, holders, steps, last }: Routed<"sought">): void {
    for (const seek of this.#seeks) {
      const room = seek.walks.get(request);
      if (room === undefined) continue;
      const fresh = holders.filter((one) => !seek.found.has(nameOf(one))).slice(0, room);
      seek.walks.set(request, room - fresh.length);
      this.#report(seek, fresh, steps);
      if (last && seek.open.delete(request) && seek.open.size === 0) seek.events.onEnd();
    }
  }

  tick(now: number): void {
    this.note(now);
    for (const seek of this.#seeks) {
      if (now < seek.until) continue;
      this.#seeks.delete(seek);
      if (seek.open.size > 0) seek.events.onEnd();
    }
  }

  /** Sends the notes that are due; all of them when we are reached in another way than before. */
  note(now: number, all = false): void {
    const { io, router } = this.#parts;
    const via = this.#via;
    if (!via) return;
    for (const held of this.#held.values()) {
      const isRenewal = !all && via === held.via;
      if (isRenewal && now < held.noteAt) continue;
      const turn = held.turn++ % held.keys.length;
      const keys = isRenewal ? held.keys.slice(turn, turn + 1) : held.keys;
      held.via = via;
      held.noteAt = now + NOTE_EVERY_MS;
      const holder = { ...held.self, nodeId: io.nodeId, via };
      for (const { key, route } of this.#walks(keys)) router.send(key, { type: "note", holder }, { route });
    }
  }

  get #via(): NodeId | undefined {
    const { io, connections, ring } = this.#parts;
    return ring.isMember ? io.nodeId : connections.members[0]?.nodeId;
  }

  /** Each walk begins with another neighbour, as far as there are any: one of them may lie. */
  #walks(keys: readonly NodeId[]): { readonly key: NodeId; readonly route: NodeId[] }[] {
    const used: NodeId[] = [];
    return keys.map((key) => {
      const first = this.#parts.router.nearest(key, used);
      if (first) used.push(first.nodeId);
      return { key, route: first ? [first.nodeId] : [] };
    });
  }

  #holders(key: NodeId, requester: NodeId | undefined): Holder[] {
    const { io, connections } = this.#parts;
    const own = io.nodeId;
    // Of our own guests we know whether they are still there.
    const noted = this.#records
      .holders(key, io.now())
      .filter(({ nodeId, via }) => via !== own || connections.all.has(nodeId));
    const held = [...this.#held.values()].filter(({ keys }) => keys.includes(key));
    return [...held.map(({ self }) => ({ ...self, nodeId: own, via: own })), ...shuffle(noted, io.random)]
      .filter(({ nodeId }) => nodeId !== requester)
      .slice(0, MAX_HOLDERS);
  }

  #report({ found, events }: Seek, holders: readonly Holder[], steps: number): void {
    const fresh = holders.filter((one) => !found.has(nameOf(one)));
    for (const one of fresh) found.add(nameOf(one));
    if (fresh.length > 0) events.onFound(fresh, steps);
  }
}

function nameOf({ nodeId, via, peer }: Holder): string {
  return nodeId + via + peer;
}
