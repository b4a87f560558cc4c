import type { Outgoing } from "../outgoing.ts";
import type { Entry, ProcessId } from "../ports.ts";
import { MAX_CHANGES, MAX_SNAPSHOT_PARTS, type News, type Put, type Snapshot } from "./messages.ts";

/** What the cluster needs of the swarms themselves. A swarm's key is `r:` or `w:`, then the content in hex. */
export interface ClusterSwarms {
  /** The members that are connected to this process. */
  entries(swarm: string, now: number): readonly OwnEntry[];
  /** Adds a member at another process. With `isNews`, a connection of the same peer here is closed as `replaced`. */
  put(member: RemoteEntry): Outgoing[];
  /** To be ignored when the peer was put for yet another process since, or is connected here. */
  gone(process: ProcessId, swarm: string, peer: string): void;
  /** Removes all members at that process. */
  lost(process: ProcessId): void;
  /** Handles what another process passed to `carry` or `broadcast`. Unchecked. */
  carried(process: ProcessId, payload: unknown, now: number): Outgoing[];
}

/** A member of a swarm that is connected to this process. */
export interface OwnEntry {
  /** In swarms of `r:` the peer's id; in swarms of `w:` any name that its process has for it. */
  readonly peer: string;
  readonly entry: Entry;
}

/** A member of a swarm that is connected to another process. */
export interface RemoteEntry {
  readonly process: ProcessId;
  readonly swarm: string;
  readonly peer: string;
  /** Unchecked: an error at the other process must not stop this one. */
  readonly entry: unknown;
  /** The member has just joined or changed, rather than being listed: an older connection of it is over. */
  readonly isNews: boolean;
  readonly now: number;
}

/** Members in the snapshots of one flush. A larger swarm is sent alone, and the next flushes send none. */
const MAX_MEMBERS_PER_FLUSH = 2000;
/** Members in the snapshots of one swarm between two beats. A larger swarm has one snapshot. */
const MAX_MEMBERS_PER_BEAT = 1000;
/** Changes of one swarm that wait to be sent. With more than that a snapshot takes their place. */
const MAX_WAITING_CHANGES = 10_000;

interface OwnSwarm {
  /** As of the last news; 0 before the first. */
  version: number;
  /** The latest unsent change of each peer; undefined: gone. */
  readonly changes: Map<string, Put | undefined>;
}

interface SwarmMessage<Message> {
  readonly swarm: string;
  readonly message: Message;
}

/**
 * What this process has to publish about its own members. Versions are counted across all swarms and never used again, so
 * that a swarm that empties and fills again is not taken for the earlier one.
 */
export class OwnSwarms {
  readonly #swarms = new Map<string, OwnSwarm>();
  readonly #changed = new Set<string>();
  readonly #requested = new Set<string>();
  /** Members in the snapshots of each swarm since the last beat. */
  readonly #sent = new Map<string, number>();
  /** Members that the next flush may send in snapshots; below zero after a large swarm. */
  #allowance = MAX_MEMBERS_PER_FLUSH;
  #newest = 0;

  /** The newest version of any swarm. */
  get newest(): number {
    return this.#newest;
  }

  get names(): Iterable<string> {
    return this.#swarms.keys();
  }

  get count(): number {
    return this.#swarms.size;
  }

  has(swarm: string): boolean {
    return this.#swarms.has(swarm);
  }

  version(swarm: string): number {
    return this.#swarms.get(swarm)?.version ?? 0;
  }

  open(swarm: string): void {
    if (!this.#swarms.has(swarm)) this.#swarms.set(swarm, { version: 0, changes: new Map() });
  }

  /** To be called after the last news were taken. */
  close(swarm: string): void {
    this.#swarms.delete(swarm);
    this.#changed.delete(swarm);
    this.#requested.delete(swarm);
  }

  put(swarm: string, peer: string, entry: Entry): void {
    this.#change(swarm, peer, { peer, entry, isNews: true });
  }

  gone(swarm: string, peer: string): void {
    this.#change(swarm, peer, undefined);
  }

  /** Publishes a member once more, unless a change of it is about to be published anyway. */
  repeat(swarm: string, { peer, entry }: OwnEntry): void {
    if (!this.#swarms.get(swarm)?.changes.has(peer))
      this.#change(swarm, peer, { peer, entry, isNews: false });
  }

  /**
   * Another process wants all members. A client could cause many such requests by joining and leaving there, so snapshots
   * are limited, and a request may wait.
   */
  requestSnapshot(swarm: string): void {
    if (this.#swarms.has(swarm)) this.#requested.add(swarm);
  }

  beat(): void {
    this.#sent.clear();
  }

  /** Whether there are news or snapshots to take. */
  get hasUpdates(): boolean {
    if (this.#changed.size > 0) return true;
    for (const swarm of this.#requested) if (this.#maySendSnapshot(swarm)) return true;
    return false;
  }

  takeNews(): SwarmMessage<News>[] {
    const swarms = [...this.#changed];
    this.#changed.clear();
    return swarms.flatMap((swarm) => this.#newsOf(swarm).map((message) => ({ swarm, message })));
  }

  /** To be called right after `takeNews`: a snapshot has the version of the last news. */
  takeSnapshots(entriesOf: (swarm: string) => readonly OwnEntry[]): SwarmMessage<Snapshot>[] {
    const messages: SwarmMessage<Snapshot>[] = [];
    this.#allowance = Math.min(MAX_MEMBERS_PER_FLUSH, this.#allowance + MAX_MEMBERS_PER_FLUSH);
    for (const swarm of this.#requested) {
      if (this.#allowance <= 0) break;
      if (!this.#maySendSnapshot(swarm)) continue;
      this.#requested.delete(swarm);
      const entries = entriesOf(swarm);
      // An empty snapshot counts too.
      const cost = 1 + entries.length;
      this.#sent.set(swarm, (this.#sent.get(swarm) ?? 0) + cost);
      this.#allowance -= cost;
      messages.push(...snapshotOf(this.version(swarm), entries).map((message) => ({ swarm, message })));
    }
    return messages;
  }

  #maySendSnapshot(swarm: string): boolean {
    return (this.#sent.get(swarm) ?? 0) < MAX_MEMBERS_PER_BEAT;
  }

  #change(name: string, peer: string, change: Put | undefined): void {
    const swarm = this.#swarms.get(name);
    if (!swarm) return;
    if (swarm.changes.size >= MAX_WAITING_CHANGES && !swarm.changes.has(peer)) {
      // While there is no backplane, peers may come and go by the thousand. The new version makes the others ask for all.
      swarm.changes.clear();
      swarm.version = ++this.#newest;
      this.#changed.delete(name);
      this.#requested.add(name);
      return;
    }
    swarm.changes.set(peer, change);
    this.#changed.add(name);
  }

  #newsOf(name: string): News[] {
    const swarm = this.#swarms.get(name);
    if (!swarm) return [];
    // Before the first news, the others do not know the peers that are gone again.
    const changes = [...swarm.changes].filter(([, put]) => put !== undefined || swarm.version > 0);
    swarm.changes.clear();
    return chunks(changes, MAX_CHANGES).map((chunk) => {
      const base = swarm.version;
      swarm.version = ++this.#newest;
      const puts = chunk.flatMap(([, put]) => put ?? []);
      const gone = chunk.flatMap(([peer, put]) => (put ? [] : [peer]));
      return { type: "news", base, version: swarm.version, puts, gone };
    });
  }
}

/** In as many messages as it takes; none for a swarm without news, as its members are still to be published. */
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
