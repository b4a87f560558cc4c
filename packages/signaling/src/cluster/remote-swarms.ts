import type { ProcessId } from "../ports.ts";
import type { News, Put, Snapshot } from "./messages.ts";

/** Beats between two requests for the same snapshot. */
const REQUEST_AGAIN_BEATS = 2;

/** Another process, and a copy of its swarms. */
export class RemoteProcess {
  readonly id: ProcessId;
  /** How many times it had connected to the backplane by its last beat; undefined before the first. */
  epoch: number | undefined;
  /** Beats since its last message. */
  silentBeats = 0;
  readonly swarms = new Map<string, RemoteSwarm>();
  /** Swarms whose copy lacks something, with the beats since a snapshot was requested; undefined: not yet. */
  readonly #outdated = new Map<string, number | undefined>();

  constructor(id: ProcessId) {
    this.id = id;
  }

  swarm(name: string): RemoteSwarm {
    return this.swarms.getOrInsertComputed(name, () => new RemoteSwarm());
  }

  markOutdated(swarm: string): void {
    if (!this.#outdated.has(swarm)) this.#outdated.set(swarm, undefined);
  }

  markCurrent(swarm: string): void {
    this.#outdated.delete(swarm);
  }

  /** The swarms whose snapshot is to be requested now; they then count as requested. */
  takeSwarmsToRequest(): string[] {
    const due = [...this.#outdated]
      .filter(([, beats]) => beats === undefined || beats >= REQUEST_AGAIN_BEATS)
      .map(([swarm]) => swarm);
    for (const swarm of due) this.#outdated.set(swarm, 0);
    return due;
  }

  beat(): void {
    this.silentBeats += 1;
    for (const [swarm, beats] of this.#outdated)
      if (beats !== undefined) this.#outdated.set(swarm, beats + 1);
  }
}

/** How a message changes the copy of a swarm. */
interface Change {
  readonly puts: readonly Put[];
  readonly gone: readonly string[];
}

/** A snapshot whose parts are still arriving. */
interface PartialSnapshot {
  readonly version: number;
  readonly parts: Set<number>;
  readonly peers: Set<string>;
}

/**
 * A copy of the members that one swarm has at one other process. Every message names the version that it leads to, and
 * news the one that it starts from, which shows lost, late and repeated messages. An empty swarm keeps its version, so
 * that a late message brings nobody back.
 */
export class RemoteSwarm {
  /** Members that the process was asked to publish again, until a message names them. */
  readonly awaited = new Set<string>();
  readonly #peers = new Set<string>();
  #version = 0;
  #partial: PartialSnapshot | undefined;

  get version(): number {
    return this.#version;
  }

  get peers(): ReadonlySet<string> {
    return this.#peers;
  }

  /** Returns `gap` when an earlier message is missing. */
  news({ base, version, puts, gone }: News): Change | "old" | "gap" {
    // News that are older than a partial snapshot would remove members that it has just named.
    if (version <= Math.max(this.#version, this.#partial?.version ?? 0)) return "old";
    if (base !== 0 && base !== this.#version) return "gap";
    const present = new Set(puts.map(({ peer }) => peer));
    // A swarm that is new over there had no members before.
    const left = base === 0 ? [...this.#peers].filter((peer) => !present.has(peer)) : gone;
    this.#apply(puts, left);
    this.#reach(version);
    return { puts, gone: left };
  }

  /** Adds the members of each part immediately. Members that no part names are removed with the last part. */
  snapshot({ version, part, parts, puts }: Snapshot): Change | "old" {
    if (version <= this.#version || version < (this.#partial?.version ?? 0)) return "old";
    if (this.#partial?.version !== version) this.#partial = { version, parts: new Set(), peers: new Set() };
    const partial = this.#partial;
    partial.parts.add(part);
    for (const { peer } of puts) partial.peers.add(peer);
    const isComplete = partial.parts.size === parts;
    const gone = isComplete ? [...this.#peers].filter((peer) => !partial.peers.has(peer)) : [];
    this.#apply(puts, gone);
    if (isComplete) this.#reach(version);
    return { puts, gone };
  }

  /** Removes all members as of this version, and returns them. */
  empty(version: number): readonly string[] {
    const gone = [...this.#peers];
    this.#apply([], gone);
    this.#reach(version);
    return gone;
  }

  #apply(puts: readonly Put[], gone: readonly string[]): void {
    for (const peer of gone) this.#peers.delete(peer);
    for (const { peer } of puts) this.#peers.add(peer);
    if (this.awaited.size === 0) return;
    for (const peer of gone) this.awaited.delete(peer);
    for (const { peer } of puts) this.awaited.delete(peer);
  }

  #reach(version: number): void {
    this.#version = version;
    if (this.#partial && this.#partial.version <= version) this.#partial = undefined;
  }
}
