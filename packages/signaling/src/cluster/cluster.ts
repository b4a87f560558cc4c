import type { ClusterStats } from "../monitoring/counts.ts";
import type { Outgoing } from "../outgoing.ts";
import { type ClusterPort, type Entry, type ProcessId, SWARM_PREFIX } from "../ports.ts";
import { Channels } from "./backplane.ts";
import {
  type ClusterMessage,
  decodeClusterMessage,
  encodeClusterMessage,
  MAX_CLUSTER_MESSAGE_LENGTH,
  MAX_LISTED_SWARMS,
  messageStart,
  type News,
  type Snapshot,
  type SwarmMember,
  type SwarmVersion,
} from "./messages.ts";
import { type ClusterSwarms, chunks, OwnSwarms } from "./own-swarms.ts";
import { RemoteProcess } from "./remote-swarms.ts";

/** In this many beats all swarms are compared once with those of the other processes, which reveals lost messages. */
const COMPARISON_BEATS = 30;
/**
 * Beats without a message after which another process is taken for dead. These are beats of this process rather than
 * milliseconds: a process that was stopped for a while itself must not take all others for dead.
 */
const MAX_SILENT_BEATS = 3;
/** More processes than this on one backplane are an error, and would take memory without bound. */
const MAX_PROCESSES = 64;

interface ClusterOptions {
  /** 16 lower-case hex digits, drawn at each start: a restarted process counts as another one. */
  readonly id: ProcessId;
  /** Prefix of the channels' names. Processes with another prefix share nothing with this one. */
  readonly prefix: string;
}

/** What is to be done with the backplane, in order. */
type BackplaneEffect =
  | { readonly type: "subscribe" | "unsubscribe"; readonly channel: string }
  | { readonly type: "publish"; readonly channel: string; readonly text: string };

/** `take` is called after every message of every client, most of which have no effect here. */
const NO_EFFECTS: readonly BackplaneEffect[] = [];

/**
 * Swarms that span several processes. Each process publishes which members of a swarm are connected to it, and keeps a copy
 * of what the others publish. The backplane stores nothing, so an announce is served from memory, and without a
 * backplane swarms are only smaller. This class does no input or output: `take` returns what is to be done.
 */
export class Cluster implements ClusterPort {
  readonly #id: ProcessId;
  readonly #channels: Channels;
  readonly #swarms: ClusterSwarms;
  readonly #own = new OwnSwarms();
  /** The other processes that are alive. */
  readonly #processes = new Map<ProcessId, RemoteProcess>();
  /** Members that other processes are to publish again. */
  readonly #repeats = new Map<ProcessId, SwarmMember[]>();
  /** Own swarms that are still to be compared in this round. */
  #uncompared: string[] = [];
  readonly #effects: BackplaneEffect[] = [];
  #isUp = false;
  /** How many times this process has connected to the backplane. */
  #epoch = 0;
  #hasLeft = false;
  #published = 0;
  #received = 0;

  constructor(options: ClusterOptions, swarms: ClusterSwarms) {
    this.#id = options.id;
    this.#channels = new Channels(options.prefix);
    this.#swarms = swarms;
    this.#subscribe(this.#channels.all);
    this.#subscribe(this.#channels.process(options.id));
  }

  opened(swarm: string): void {
    if (this.#own.has(swarm)) return;
    this.#own.open(swarm);
    this.#subscribe(this.#channels.swarm(swarm));
  }

  /** Forgets the members at other processes too, without reporting them as gone. */
  emptied(swarm: string): void {
    if (!this.#own.has(swarm)) return;
    this.#sendNews();
    this.#own.close(swarm);
    for (const process of this.#processes.values()) {
      process.swarms.delete(swarm);
      process.markCurrent(swarm);
    }
    this.#effects.push({ type: "unsubscribe", channel: this.#channels.swarm(swarm) });
  }

  put(swarm: string, peer: string, entry: Entry): void {
    this.#own.put(swarm, peer, entry);
  }

  gone(swarm: string, peer: string): void {
    this.#own.gone(swarm, peer);
    this.#requestRepeat(swarm, peer);
  }

  carry(process: ProcessId, payload: Entry): boolean {
    if (!this.#processes.has(process)) return false;
    // First, so that the other process knows the members that the payload is about.
    this.#sendNews();
    const text = encodeClusterMessage(this.#id, { type: "carry", payload });
    if (!this.#isUp || text.length > MAX_CLUSTER_MESSAGE_LENGTH) return false;
    this.#publish(this.#channels.process(process), text);
    return true;
  }

  broadcast(payload: Entry): void {
    this.#send(this.#channels.all, { type: "broadcast", payload });
  }

  others(): number {
    return this.#isUp ? this.#processes.size : 0;
  }

  /** To be called when the backplane is connected and all subscriptions are active. Messages may have been lost before. */
  backplaneUp(): void {
    if (this.#isUp || this.#hasLeft) return;
    this.#isUp = true;
    this.#epoch += 1;
    this.#sendBeat();
    for (const process of this.#processes.values()) this.#compare(process, this.#own.names);
  }

  /** The members at other processes are kept until those have been silent for too long. */
  backplaneDown(): void {
    this.#isUp = false;
  }

  /** To be called when a subscription has become active: what is published from now on is received. */
  subscribed(channel: string): void {
    const swarm = this.#channels.swarmOf(channel);
    if (swarm !== undefined && this.#own.has(swarm)) this.#send(channel, { type: "who" });
    if (channel === this.#channels.all) this.#sendBeat();
  }

  /** Handles a message from the backplane. */
  receive(channel: string, text: string, now: number): Outgoing[] {
    // Its own messages come back to each process.
    if (this.#hasLeft || text.startsWith(messageStart(this.#id))) return [];
    const received = decodeClusterMessage(text, this.#channels.scopeOf(channel));
    if (!received || received.sender === this.#id) return [];
    if (!this.#processes.has(received.sender) && this.#processes.size >= MAX_PROCESSES) return [];
    const process = this.#processes.getOrInsertComputed(
      received.sender,
      () => new RemoteProcess(received.sender),
    );
    process.silentBeats = 0;
    this.#received += 1;
    const outgoing = this.#handle(process, received.message, { swarm: this.#channels.swarmOf(channel), now });
    this.#requestSnapshots(process);
    return outgoing;
  }

  /** To be called about once a second. */
  tick(): void {
    for (const process of this.#processes.values()) {
      process.beat();
      if (process.silentBeats > MAX_SILENT_BEATS) this.#lost(process);
    }
    this.#own.beat();
    this.#sendBeat();
    if (this.#uncompared.length === 0) this.#uncompared = [...this.#own.names];
    const swarms = this.#uncompared
      .splice(0, Math.ceil(this.#own.count / COMPARISON_BEATS))
      .filter((swarm) => this.#own.has(swarm));
    for (const process of this.#processes.values()) {
      this.#requestSnapshots(process);
      this.#compare(process, swarms);
    }
  }

  /** Whether `flush` has something to send. It may be called some ms later, so that more changes share a message. */
  get hasNews(): boolean {
    return this.#isUp && (this.#own.hasUpdates || this.#repeats.size > 0);
  }

  /** Sends what has changed since the last call. */
  flush(now: number): void {
    if (!this.#isUp) return;
    this.#sendNews();
    for (const [process, members] of this.#repeats) {
      const current = members.filter(([swarm]) => this.#own.has(swarm));
      for (const some of chunks(current, MAX_LISTED_SWARMS))
        this.#send(this.#channels.process(process), { type: "again", members: some });
    }
    this.#repeats.clear();
    const snapshots = this.#own.takeSnapshots((swarm) => this.#swarms.entries(swarm, now));
    for (const { swarm, message } of snapshots) this.#send(this.#channels.swarm(swarm), message);
  }

  /** Announces that the process stops, so that the others need not wait for its silence. Nothing is sent afterwards. */
  goodbye(): void {
    this.#send(this.#channels.all, { type: "goodbye" });
    this.#isUp = false;
    this.#hasLeft = true;
  }

  /** What is to be done with the backplane since the last call. */
  take(): readonly BackplaneEffect[] {
    return this.#effects.length === 0 ? NO_EFFECTS : this.#effects.splice(0);
  }

  stats(): ClusterStats {
    const { size: processes } = this.#processes;
    return { isUp: this.#isUp, processes, published: this.#published, received: this.#received };
  }

  #handle(
    process: RemoteProcess,
    message: ClusterMessage,
    { swarm, now }: { readonly swarm: string | undefined; readonly now: number },
  ): Outgoing[] {
    switch (message.type) {
      case "beat":
        // Its messages may have been lost before it connected to the backplane again.
        if (process.epoch !== message.epoch) this.#compare(process, this.#own.names);
        process.epoch = message.epoch;
        return [];
      case "goodbye":
        this.#lost(process);
        return [];
      case "who":
        if (swarm !== undefined) this.#own.requestSnapshot(swarm);
        return [];
      case "news":
      case "snapshot":
        // A subscription ends later than its swarm.
        if (swarm === undefined || !this.#own.has(swarm)) return [];
        return this.#update(process, message, { swarm, now });
      case "check": {
        const differing = message.swarms.filter(([each, version]) => version !== this.#own.version(each));
        const swarms = differing.map(([each]) => each);
        this.#sendVersions(process, swarms);
        return [];
      }
      case "versions":
        for (const each of message.swarms) this.#checkVersion(process, each, message.at);
        return [];
      case "ask": {
        for (const each of message.swarms) this.#own.requestSnapshot(each);
        const emptied = message.swarms.filter((each) => !this.#own.has(each));
        this.#sendVersions(process, emptied);
        return [];
      }
      case "again":
        this.#repeat(message.members, now);
        return [];
      case "broadcast":
      case "carry":
        return this.#swarms.carried(process.id, message.payload, now);
      default:
        return message satisfies never;
    }
  }

  #update(
    process: RemoteProcess,
    message: News | Snapshot,
    { swarm, now }: { readonly swarm: string; readonly now: number },
  ): Outgoing[] {
    const remote = process.swarm(swarm);
    const change = message.type === "news" ? remote.news(message) : remote.snapshot(message);
    if (change === "old") return [];
    if (change === "gap") {
      process.markOutdated(swarm);
      return [];
    }
    if (remote.version === message.version) process.markCurrent(swarm);
    this.#removeMembers(process, swarm, change.gone);
    return change.puts.flatMap((put) => this.#swarms.put({ process: process.id, swarm, ...put, now }));
  }

  /** `at`: the newest version of any swarm there. What was published before it has arrived, as messages keep their order. */
  #checkVersion(process: RemoteProcess, [swarm, version]: SwarmVersion, at: number): void {
    if (!this.#own.has(swarm)) return;
    const remote = process.swarm(swarm);
    if (version > remote.version) process.markOutdated(swarm);
    if (version !== 0 || remote.version > at) return;
    process.markCurrent(swarm);
    this.#removeMembers(process, swarm, remote.empty(at));
  }

  #removeMembers(process: RemoteProcess, swarm: string, peers: readonly string[]): void {
    for (const peer of peers) {
      this.#swarms.gone(process.id, swarm, peer);
      this.#requestRepeat(swarm, peer);
    }
  }

  #lost({ id, swarms }: RemoteProcess): void {
    this.#processes.delete(id);
    this.#repeats.delete(id);
    this.#swarms.lost(id);
    for (const [swarm, { peers }] of swarms) for (const peer of peers) this.#requestRepeat(swarm, peer);
  }

  /**
   * A peer has left one process while another has it as a member: it moved, and the two messages crossed. The swarms know
   * only one process of a peer, so the other one is asked to publish the member again. In swarms of `w:`, equal names at
   * two processes are two members.
   */
  #requestRepeat(swarm: string, peer: string): void {
    if (!swarm.startsWith(SWARM_PREFIX.rivulet)) return;
    for (const { id, swarms } of this.#processes.values()) {
      const remote = swarms.get(swarm);
      if (!remote?.peers.has(peer)) continue;
      remote.awaited.add(peer);
      this.#repeats.getOrInsertComputed(id, () => []).push([swarm, peer]);
    }
  }

  #repeat(members: readonly SwarmMember[], now: number): void {
    for (const swarm of new Set(members.map(([each]) => each))) {
      if (!this.#own.has(swarm)) continue;
      const peers = new Set(members.filter(([each]) => each === swarm).map(([, peer]) => peer));
      for (const own of this.#swarms.entries(swarm, now))
        if (peers.has(own.peer)) this.#own.repeat(swarm, own);
    }
  }

  /** Without a backplane the news wait. */
  #sendNews(): void {
    if (!this.#isUp) return;
    for (const { swarm, message } of this.#own.takeNews()) this.#send(this.#channels.swarm(swarm), message);
  }

  #sendBeat(): void {
    this.#send(this.#channels.all, { type: "beat", epoch: this.#epoch });
  }

  /** Sends the versions that are known here; the process responds with its own where they differ. */
  #compare(process: RemoteProcess, swarms: Iterable<string>): void {
    const versions = [...swarms].map((swarm) => [swarm, process.swarms.get(swarm)?.version ?? 0] as const);
    for (const some of chunks(versions, MAX_LISTED_SWARMS))
      this.#send(this.#channels.process(process.id), { type: "check", swarms: some });
    // No version shows that a request to repeat a member was lost.
    for (const [swarm] of versions)
      for (const peer of process.swarms.get(swarm)?.awaited ?? []) this.#requestRepeat(swarm, peer);
  }

  #sendVersions(process: RemoteProcess, swarms: readonly string[]): void {
    if (swarms.length === 0) return;
    const versions = swarms.map((swarm) => [swarm, this.#own.version(swarm)] as const);
    const message = { type: "versions", at: this.#own.newest, swarms: versions } as const;
    this.#send(this.#channels.process(process.id), message);
  }

  #requestSnapshots(process: RemoteProcess): void {
    // Its last message may have been its goodbye.
    if (!this.#isUp || !this.#processes.has(process.id)) return;
    for (const swarms of chunks(process.takeSwarmsToRequest(), MAX_LISTED_SWARMS))
      this.#send(this.#channels.process(process.id), { type: "ask", swarms });
  }

  #subscribe(channel: string): void {
    this.#effects.push({ type: "subscribe", channel });
  }

  /** Without a backplane the message is dropped. */
  #send(channel: string, message: ClusterMessage): void {
    if (this.#isUp) this.#publish(channel, encodeClusterMessage(this.#id, message));
  }

  #publish(channel: string, text: string): void {
    this.#published += 1;
    this.#effects.push({ type: "publish", channel, text });
  }
}
