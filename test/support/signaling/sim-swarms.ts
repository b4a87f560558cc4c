import type { ClusterSwarms, OwnEntry, RemoteEntry } from "#signaling/cluster/own-swarms.ts";
import type { ClusterPort, Entry } from "#signaling/ports.ts";

interface SeenMember {
  readonly home: string | undefined;
  readonly entry: unknown;
}

/** The swarms of one process in their simplest form: members here, and those that other processes report. */
export class SimSwarms implements ClusterSwarms {
  readonly here = new Map<string, Map<string, Entry>>();
  readonly cluster = new Map<string, Map<string, { readonly home: string; readonly entry: unknown }>>();
  readonly carriedHere: unknown[] = [];
  /** Peers whose connection here was closed, as they came back elsewhere. */
  readonly replaced: string[] = [];
  #cluster: ClusterPort | undefined;

  attach(cluster: ClusterPort): void {
    this.#cluster = cluster;
  }

  join(swarm: string, peer: string, entry: Entry = {}): void {
    if (!this.here.has(swarm)) {
      this.here.set(swarm, new Map());
      this.cluster.set(swarm, new Map());
      this.#cluster?.opened(swarm);
    }
    this.here.get(swarm)?.set(peer, entry);
    this.cluster.get(swarm)?.delete(peer);
    this.#cluster?.put(swarm, peer, entry);
  }

  leave(swarm: string, peer: string): void {
    const members = this.here.get(swarm);
    if (!members?.delete(peer)) return;
    this.#cluster?.gone(swarm, peer);
    if (members.size > 0) return;
    this.here.delete(swarm);
    this.cluster.delete(swarm);
    this.#cluster?.emptied(swarm);
  }

  disconnect(peer: string): void {
    for (const swarm of [...this.here.keys()]) this.leave(swarm, peer);
  }

  /** Everybody in a swarm as this process knows it, and the process that each is connected to; undefined: this one. */
  view(swarm: string): Map<string, SeenMember> {
    const view = new Map<string, SeenMember>(this.cluster.get(swarm));
    for (const [peer, entry] of this.here.get(swarm) ?? []) view.set(peer, { home: undefined, entry });
    return view;
  }

  entries(swarm: string): readonly OwnEntry[] {
    return [...(this.here.get(swarm) ?? [])].map(([peer, entry]) => ({ peer, entry }));
  }

  put({ process: home, swarm, peer, entry, isNews }: RemoteEntry): [] {
    if (isNews && [...this.here.values()].some((members) => members.has(peer))) {
      this.replaced.push(peer);
      this.disconnect(peer);
    }
    if (!this.here.get(swarm)?.has(peer)) this.cluster.get(swarm)?.set(peer, { home, entry });
    return [];
  }

  gone(home: string, swarm: string, peer: string): void {
    const members = this.cluster.get(swarm);
    if (members?.get(peer)?.home === home) members.delete(peer);
  }

  lost(home: string): void {
    for (const members of this.cluster.values()) {
      for (const [peer, member] of members) if (member.home === home) members.delete(peer);
    }
  }

  carried(_home: string, payload: unknown): [] {
    this.carriedHere.push(payload);
    return [];
  }
}
