import type { Outgoing } from "../outgoing.ts";
import type { Entry, ProcessId } from "../ports.ts";
import { MAX_CHANGES, MAX_SNAPSHOT_PARTS, type News, type Put, type Snapshot } from "./messages.ts";

/** What the cluster needs of the rooms themselves. A room's key is `r:` or `w:`, then the content in hex. */
export interface ClusterRooms {
  /** The members that are connected to this process. */
  entries(room: string, now: number): readonly OwnEntry[];
  /** Adds a member at another process. With `isNews`, a connection of the same peer here is closed as `replaced`. */
  put(member: RemoteEntry): Outgoing[];
  /** To be ignored when the peer was put for yet another process since, or is connected here. */
  gone(process: ProcessId, room: string, peer: string): void;
  /** Removes all members at that process. */
  lost(process: ProcessId): void;
  /** Handles what another process passed to `carry`. Unchecked. */
  carried(process: ProcessId, payload: unknown, now: number): Outgoing[];
}

/** A member of a room that is connected to this process. */
export interface OwnEntry {
  /** In rooms of `r:` the peer's id; in rooms of `w:` any name that its process has for it. */
  readonly peer: string;
  readonly entry: Entry;
}

/** A member of a room that is connected to another process. */
export interface RemoteEntry {
  readonly process: ProcessId;
  readonly room: string;
  readonly peer: string;
  /** Unchecked: an error at the other process must not stop this one. */
  readonly entry: unknown;
  /** The member has just joined or changed, rather than being listed: an older connection of it is over. */
  readonly isNews: boolean;
  readonly now: number;
}

/** Members in the snapshots of one flush. A larger room is sent alone, and the next flushes send none. */
const MAX_MEMBERS_PER_FLUSH = 2000;
/** Members in the snapshots of one room between two beats. A larger room has one snapshot. */
const MAX_MEMBERS_PER_BEAT = 1000;
/** Changes of one room that wait to be sent. With more than that a snapshot takes their place. */
const MAX_WAITING_CHANGES = 10_000;

interface OwnRoom {
  /** As of the last news; 0 before the first. */
  version: number;
  /** The latest unsent change of each peer; undefined: gone. */
  readonly changes: Map<string, Put | undefined>;
}

interface RoomMessage<Message> {
  readonly room: string;
  readonly message: Message;
}

/**
 * What this process has to publish about its own members. Versions are counted across all rooms and never used again, so
 * that a room that empties and fills again is not taken for the earlier one.
 */
export class OwnRooms {
  readonly #rooms = new Map<string, OwnRoom>();
  readonly #changed = new Set<string>();
  readonly #requested = new Set<string>();
  /** Members in the snapshots of each room since the last beat. */
  readonly #sent = new Map<string, number>();
  /** Members that the next flush may send in snapshots; below zero after a large room. */
  #allowance = MAX_MEMBERS_PER_FLUSH;
  #newest = 0;

  /** The newest version of any room. */
  get newest(): number {
    return this.#newest;
  }

  get names(): Iterable<string> {
    return this.#rooms.keys();
  }

  get count(): number {
    return this.#rooms.size;
  }

  has(room: string): boolean {
    return this.#rooms.has(room);
  }

  version(room: string): number {
    return this.#rooms.get(room)?.version ?? 0;
  }

  open(room: string): void {
    if (!this.#rooms.has(room)) this.#rooms.set(room, { version: 0, changes: new Map() });
  }

  /** To be called after the last news were taken. */
  close(room: string): void {
    this.#rooms.delete(room);
    this.#changed.delete(room);
    this.#requested.delete(room);
  }

  put(room: string, peer: string, entry: Entry): void {
    this.#change(room, peer, { peer, entry, isNews: true });
  }

  gone(room: string, peer: string): void {
    this.#change(room, peer, undefined);
  }

  /** Publishes a member once more, unless a change of it is about to be published anyway. */
  repeat(room: string, { peer, entry }: OwnEntry): void {
    if (!this.#rooms.get(room)?.changes.has(peer)) this.#change(room, peer, { peer, entry, isNews: false });
  }

  /**
   * Another process wants all members. A client could cause many such requests by joining and leaving there, so snapshots
   * are limited, and a request may wait.
   */
  requestSnapshot(room: string): void {
    if (this.#rooms.has(room)) this.#requested.add(room);
  }

  beat(): void {
    this.#sent.clear();
  }

  /** Whether there are news or snapshots to take. */
  get hasUpdates(): boolean {
    if (this.#changed.size > 0) return true;
    for (const room of this.#requested) if (this.#maySendSnapshot(room)) return true;
    return false;
  }

  takeNews(): RoomMessage<News>[] {
    const rooms = [...this.#changed];
    this.#changed.clear();
    return rooms.flatMap((room) => this.#newsOf(room).map((message) => ({ room, message })));
  }

  /** To be called right after `takeNews`: a snapshot has the version of the last news. */
  takeSnapshots(entriesOf: (room: string) => readonly OwnEntry[]): RoomMessage<Snapshot>[] {
    const messages: RoomMessage<Snapshot>[] = [];
    this.#allowance = Math.min(MAX_MEMBERS_PER_FLUSH, this.#allowance + MAX_MEMBERS_PER_FLUSH);
    for (const room of this.#requested) {
      if (this.#allowance <= 0) break;
      if (!this.#maySendSnapshot(room)) continue;
      this.#requested.delete(room);
      const entries = entriesOf(room);
      // An empty snapshot counts too.
      const cost = 1 + entries.length;
      this.#sent.set(room, (this.#sent.get(room) ?? 0) + cost);
      this.#allowance -= cost;
      messages.push(...snapshotOf(this.version(room), entries).map((message) => ({ room, message })));
    }
    return messages;
  }

  #maySendSnapshot(room: string): boolean {
    return (this.#sent.get(room) ?? 0) < MAX_MEMBERS_PER_BEAT;
  }

  #change(name: string, peer: string, change: Put | undefined): void {
    const room = this.#rooms.get(name);
    if (!room) return;
    if (room.changes.size >= MAX_WAITING_CHANGES && !room.changes.has(peer)) {
      // While there is no backplane, peers may come and go by the thousand. The new version makes the others ask for all.
      room.changes.clear();
      room.version = ++this.#newest;
      this.#changed.delete(name);
      this.#requested.add(name);
      return;
    }
    room.changes.set(peer, change);
    this.#changed.add(name);
  }

  #newsOf(name: string): News[] {
    const room = this.#rooms.get(name);
    if (!room) return [];
    // Before the first news, the others do not know the peers that are gone again.
    const changes = [...room.changes].filter(([, put]) => put !== undefined || room.version > 0);
    room.changes.clear();
    return chunks(changes, MAX_CHANGES).map((chunk) => {
      const base = room.version;
      room.version = ++this.#newest;
      const puts = chunk.flatMap(([, put]) => put ?? []);
      const gone = chunk.flatMap(([peer, put]) => (put ? [] : [peer]));
      return { type: "news", base, version: room.version, puts, gone };
    });
  }
}

/** In as many messages as it takes; none for a room without news, as its members are still to be published. */
function snapshotOf(version: number, entries: readonly OwnEntry[]): Snapshot[] {
  if (version === 0) return [];
  const puts = entries.map(({ peer, entry }) => ({ peer, entry, isNews: false }));
  const parts = puts.length === 0 ? [[]] : chunks(puts, MAX_CHANGES).slice(0, MAX_SNAPSHOT_PARTS);
  return parts.map((part, index) => ({
    type: "snapshot",
    version,
    part: index,
    parts: parts.length,
    puts: part,
  }));
}

export function chunks<Item>(items: readonly Item[], length: number): Item[][] {
  return Array.from({ length: Math.ceil(items.length / length) }, (_, index) =>
    items.slice(index * length, (index + 1) * length),
  );
}
