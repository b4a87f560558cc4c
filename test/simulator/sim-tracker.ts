import type { ContentId, PeerId } from "#sdk/base/ids.ts";
import type { Random } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import type { Announcement, Effect } from "#sdk/engine/io.ts";
import { isOffer } from "#sdk/engine/signals.ts";
import type { NatKind } from "#sdk/protocol/signaling/nat.ts";
import { Directory, type Listing } from "#signaling/rivulet/directory.ts";
import { randomPeers, rankedPeers } from "#signaling/rivulet/peer-selection.ts";
import type { EventQueue } from "./event-queue.ts";
import { natKindOf } from "./nat.ts";
import type { SimHost } from "./sim-host.ts";

export interface TrackerOptions {
  readonly latencyMs: number;
  /** How long the connection to the tracker takes to open. */
  readonly connectMs: number;
  readonly timeoutMs: number;
  readonly intervalMs: number;
  /** False: it can never be reached. */
  readonly up: boolean;
  /** The share of each response that is picked at random; the rest is ranked. The server's default is 0.3. */
  readonly randomShare: number;
  /**
   * Offers count against a member's free slots, and pages announce their kind of NAT, except in their first announce,
   * which does not wait for STUN.
   */
  readonly isExact: boolean;
}

export const TRACKER_DEFAULTS: TrackerOptions = {
  latencyMs: 30,
  connectMs: 120,
  timeoutMs: 1 * second,
  intervalMs: 120 * second,
  up: true,
  randomShare: 1,
  isExact: false,
};

type Introducing = Extract<Effect, { type: "introduce" }>;

interface Member {
  readonly host: SimHost;
  readonly network: string;
  readonly announced: Map<ContentId, Announcement>;
  up: boolean;
  nat?: NatKind;
}

/** The signaling server's real peer selection behind a simulated connection, which resends announces when it opens. */
export class SimTracker {
  readonly options: TrackerOptions;
  readonly #queue: EventQueue;
  readonly #directory: Directory;
  readonly #members = new Map<PeerId, Member>();
  announces = 0;
  /** Pairs, the dialler first, whose signaling needs no tracker. */
  readonly outOfBand = new Set<string>();
  #hasVanished = false;

  constructor(parts: { queue: EventQueue; random: Random; options: TrackerOptions }) {
    this.#queue = parts.queue;
    this.options = parts.options;
    const limits = {
      maxRooms: 10_000,
      maxRoomsPerAddress: 10_000,
      maxMembersPerRoom: 10_000,
      maxRoomsPerPeer: 100,
      maxPeersPerReply: 50,
    };
    const { random } = parts;
    const { randomShare } = parts.options;
    const choice = randomShare < 1 ? rankedPeers({ random, randomShare }) : randomPeers(random);
    this.#directory = new Directory(limits, choice);
    this.#directory.onOutdated = (peer) =>
      this.#queue.after(this.options.latencyMs, () => this.#onMoved(peer));
  }

  join(host: SimHost, network: string, announced = new Map<ContentId, Announcement>()): void {
    const member: Member = { host, network, announced, up: false };
    this.#members.set(host.peer, member);
    host.input({ type: "tracker", tracker: { state: "connecting", timeoutMs: this.options.timeoutMs } });
    this.#queue.after(this.options.connectMs, () => {
      if (this.#members.get(host.peer) !== member) return;
      if (!this.options.up || this.#hasVanished)
        return host.input({ type: "tracker", tracker: { state: "down" } });
      member.up = true;
      host.input({ type: "tracker", tracker: { state: "up" } });
      for (const [content, options] of member.announced) this.announce(host.peer, content, options);
    });
  }

  leave(peer: PeerId): void {
    this.#members.delete(peer);
    this.#directory.forget(peer);
  }

  /** The page closes its connection, and keeps its announces for later. Returns a function that opens it again. */
  suspend(peer: PeerId): () => void {
    const member = this.#members.get(peer);
    if (member) member.up = false;
    this.#directory.forget(peer);
    return () => member && this.join(member.host, member.network, member.announced);
  }

  announce(peer: PeerId, content: ContentId, options: Announcement): void {
    const member = this.#members.get(peer);
    member?.announced.set(content, options);
    if (!member?.up) return;
    this.announces++;
    const { host, nat } = member;
    const slowOrigin = host.bandwidth.headroom.blamesOrigin;
    if (this.options.isExact) member.nat = natKindOf(host.nat);
    this.#queue.after(2 * this.options.latencyMs, () => {
      if (this.#members.get(peer) !== member || this.#hasVanished) return;
      const who = { peer, address: host.link.site?.address ?? "", group: member.network, isSuperPeer: false };
      const result = this.#directory.announce(who, { content, ...options, nat, slowOrigin }, this.#queue.now);
      this.#respond(host, content, result.outcome === "listed" ? result : { peers: [], members: 1 });
    });
  }

  /** Repeats a page's announces. Without an engine it announces only this swarm, and is listed to nobody. */
  announceAgain(peer: PeerId, swarm: ContentId): void {
    const announced = this.#members.get(peer)?.announced;
    if (!announced?.size) return this.announce(peer, swarm, { want: 0, complete: false, free: 0 });
    for (const [content, options] of announced) this.announce(peer, content, options);
  }

  #respond(host: SimHost, content: ContentId, { peers, members, siteGroup, originFull }: Listing): void {
    host.bandwidth.headroom.isOriginFull = originFull;
    host.onHeadroom?.();
    if (host.link.site) host.input({ type: "site-group", name: siteGroup });
    host.input({
      type: "candidates",
      content,
      candidates: peers,
      members,
      intervalMs: this.options.intervalMs,
    });
  }

  /** A peer's address has become a site group. */
  #onMoved(peer: PeerId): void {
    for (const content of this.#directory.contentsOf(peer)) {
      const listing = this.#directory.update(peer, content, this.#queue.now);
      const host = this.#members.get(peer)?.host;
      if (listing && host) this.#respond(host, content, listing);
    }
  }

  withdraw(peer: PeerId, content: ContentId): void {
    this.#members.get(peer)?.announced.delete(content);
    this.#directory.leave(peer, content);
  }

  /** The server is gone for good: connected hosts are notified, and later attempts fail. */
  vanish(): void {
    this.#hasVanished = true;
    for (const member of this.#members.values()) {
      if (!member.up) continue;
      member.up = false;
      member.host.input({ type: "tracker", tracker: { state: "down" } });
    }
  }

  /** Relays one signaling message, or reports that the peer is unknown. */
  carry(from: SimHost, { to, ...step }: Omit<Introducing, "type">): void {
    const pairs = [from.peer + to, to + from.peer];
    const outOfBand = pairs.some((pair) => this.outOfBand.has(pair));
    if (!this.#members.get(from.peer)?.up && !outOfBand) return;
    const receiver = this.#directory.member(to, step.content);
    if (this.options.isExact && receiver && isOffer(step.signal))
      this.#directory.swarm(step.content)?.dialled(receiver);
    this.#queue.after(2 * this.options.latencyMs, () => {
      const introduced = { ...step, type: "introduced", from: from.peer } as const;
      if (outOfBand || this.#reaches(from.peer, to)) return this.#members.get(to)?.host.input(introduced);
      from.connections.unknown(to, step.dial);
    });
  }

  #reaches(from: PeerId, to: PeerId): boolean {
    return (this.#members.get(from)?.up && this.#members.get(to)?.up) ?? false;
  }
}
