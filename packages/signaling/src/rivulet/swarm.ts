import type { NatKind, PeerId, Playing, Random, Title } from "@rivulet/sdk/protocol";
import { CountMap } from "../maps.ts";
import type { ProcessId } from "../ports.ts";
import { RandomSet, randomOrder } from "../random-set.ts";
import { AddressCensus, type Placement } from "./address-groups.ts";
import type { Gate } from "./gate.ts";
import { OriginCensus } from "./origin-census.ts";
import { ReplicatedSample } from "./replicated-sample.ts";

/** One peer in one swarm. */
export interface Member extends Placement {
  readonly peer: PeerId;
  /** The process that it is connected to; undefined: this one. */
  readonly home: ProcessId | undefined;
  /** It is connected here, and other processes are not told of it; see `ReplicatedSample`. */
  isLocalOnly?: boolean;
  /** Members of one group are near each other: a region, or a network. */
  readonly group: string;
  /** Its public address, as an `addressKey`. Undefined for one that is never grouped by it. */
  readonly address?: string | undefined;
  readonly isSuperPeer: boolean;
  /** It is a `rivulet seed`. */
  readonly isSeeder?: boolean | undefined;
  /** It offers a title that it has watched, and dials nobody. It is listed, but is no part of the audience. */
  readonly isPassive?: boolean;
  /** Set in a guarded swarm, for a member that is connected here. */
  readonly title?: Title;
  /** When it joined, ms. */
  readonly since: number;
  readonly complete: boolean;
  /** Undefined when the peer did not say. */
  readonly have: PieceCoverage | undefined;
  /** How many more connections it accepts, without those offered since; undefined when it did not say. */
  free: number | undefined;
  /** It announced no free connection. Unlike `free`, this holds until its next announce, so it can be counted. */
  readonly isFull?: boolean;
  readonly nat?: NatKind | undefined;
  readonly playing?: Playing | undefined;
  /** See `AnnounceMessage.slowOrigin`. */
  readonly blamesOrigin?: boolean | undefined;
  /** What its site's policy restricts; undefined: nothing. */
  readonly gate?: Gate | undefined;
  /** How many peers it last asked for, if it is connected here. */
  readonly want?: number;
  /** Its standing when it was last sent `peers`, if it is connected here. */
  told?: Standing | undefined;
  /** For the swarm's `RandomSet`. */
  position: number;
  /** For that of its `group`. */
  positionInGroup: number;
}

/** The gate for whose `minViewers` the member counts. */
export function audienceGateOf({ gate, isPassive }: Member): Gate | undefined {
  return isPassive ? undefined : gate;
}

/**
 * Only `open` members meet. `few`: below `minViewers`. A barred member is `alone` or `barred`, because a dry run
 * reports whether there would have been a peer.
 */
export type Standing = "open" | "few" | "alone" | "barred";

/**
 * The members of one swarm, which can be drawn at random from all, or from one group of nearby ones. Members of a site
 * group are drawn only from that group's own `Swarm`; see `within`.
 */
export class Swarm {
  /** The address whose peer joined first. */
  readonly openedBy: string;
  readonly #members = new Map<string, Member>();
  /** Each drawable member is in one of these three. Most of a large audience is full, and must not slow the search for the rest. */
  readonly #incomplete = new RandomSet<Member>();
  readonly #complete = new RandomSet<Member>();
  readonly #full = new RandomSet<Member>();
  readonly #groups = new Map<string, RandomSet<Member, "positionInGroup">>();
  /** By the site of their `audienceGateOf`. */
  #viewers: CountMap | undefined;
  #siteGroups: Map<string, Swarm> | undefined;
  /** In a site group's swarm: the one that it is a part of, and its own seeders. */
  readonly #part: { readonly whole: Swarm; readonly seeders: Set<Member> } | undefined;
  readonly addresses = new AddressCensus();
  readonly origin = new OriginCensus();
  readonly sample = new ReplicatedSample();
  /** The members here that last asked for peers and got none, and that nobody has been told of since. */
  readonly waiting = new Set<PeerId>();
  #localSize = 0;
  #remotePassive = 0;

  constructor(openedBy: string, whole?: Swarm) {
    this.openedBy = openedBy;
    this.#part = whole && { whole, seeders: new Set() };
  }

  /** The swarm from which this member's peers are drawn. */
  within({ siteGroup }: Member): Swarm {
    return (siteGroup !== undefined && this.#siteGroups?.get(siteGroup)) || this;
  }

  /** The seeders of a site group's swarm. */
  get seeders(): Iterable<Member> {
    return this.#part?.seeders ?? [];
  }

  get size(): number {
    return this.#members.size;
  }

  /** Members that are connected to this process. */
  get localSize(): number {
    return this.#localSize;
  }

  /** Members at other processes: the passive ones if this one is passive, and otherwise the rest. */
  remoteSizeLike({ isPassive }: Member): number {
    return isPassive ? this.#remotePassive : this.size - this.#localSize - this.#remotePassive;
  }

  get members(): Member[] {
    return [...this.#members.values()];
  }

  /** `peer` may be any string. */
  get(peer: string): Member | undefined {
    return this.#members.get(peer);
  }

  /** Members that are not barred. Only these are drawn, so a small share of a large audience still finds each other. */
  get drawableSize(): number {
    return this.openSize + this.#full.size;
  }

  get hasGates(): boolean {
    return this.#viewers !== undefined && this.#viewers.size > 0;
  }

  /** The pages of a gate's site, in all processes. Seeders, passive members and other sites' pages are no audience to hide in. */
  viewersOf(gate: Gate): number {
    return this.#part ? this.#part.whole.viewersOf(gate) : (this.#viewers?.get(gate.site) ?? 0);
  }

  standingOf({ gate }: Member): Standing {
    if (!gate) return "open";
    if (this.viewersOf(gate) < gate.minViewers) return "few";
    if (!gate.isBarred) return "open";
    return this.size > 1 ? "barred" : "alone";
  }

  /** Whether the member may be listed and introduced. */
  isOpenTo(member: Member): boolean {
    return this.standingOf(member) === "open";
  }

  /** Whether the two may be introduced. */
  mayMeet(a: Member, b: Member): boolean {
    // The other's process could not relay an SDP answer to a member that it does not know.
    if (a.home !== b.home && (a.isLocalOnly || b.isLocalOnly)) return false;
    return a.siteGroup === b.siteGroup && this.isOpenTo(a) && this.isOpenTo(b);
  }

  /** The `members` that a member is sent: less than its `minViewers` exactly when that keeps it from peers. */
  sizeFor(member: Member): number {
    const { gate } = member;
    const { drawableSize } = this.within(member);
    if (!gate) return drawableSize;
    if (this.standingOf(member) === "few") return this.viewersOf(gate);
    if (gate.isBarred) return this.size;
    return Math.max(drawableSize, this.#siteGroups?.size ? gate.minViewers : this.viewersOf(gate));
  }

  /** Drawable members that accept a connection. */
  get openSize(): number {
    return this.#incomplete.size + this.#complete.size;
  }

  /** Those of them that still lack something. */
  get incompleteSize(): number {
    return this.#incomplete.size;
  }

  /** Of those that accept a connection, the incomplete members come first, then the complete ones; undefined beyond the last. */
  at(position: number): Member | undefined {
    const complete = position - this.#incomplete.size;
    return complete < 0 ? this.#incomplete.items[position] : this.#complete.items[complete];
  }

  /** Members of one group in random order, each drawn when it is asked for. */
  *drawnFrom(group: string, random: Random): Generator<Member> {
    const members = this.#groups.get(group)?.items ?? [];
    for (const position of randomOrder(members.length, random)) {
      const member = members[position];
      if (member) yield member;
    }
  }

  put(member: Member): void {
    const finding = findingOf(member);
    const isFirst = this.#members.get(member.peer)?.blamesOrigin === undefined;
    this.remove(member.peer);
    if (isFirst && finding !== undefined) this.origin.found(finding, member.since);
    this.#members.set(member.peer, member);
    this.#count(member, 1);
    if (member.gate?.isBarred) return;
    if (!this.#part && member.siteGroup !== undefined) {
      this.#siteGroups ??= new Map();
      this.#siteGroups
        .getOrInsertComputed(member.siteGroup, () => new Swarm(this.openedBy, this))
        .put(member);
      return;
    }
    if (member.isSeeder) this.#part?.seeders.add(member);
    this.#setOf(member).add(member);
    this.#groups.getOrInsertComputed(member.group, () => new RandomSet("positionInGroup")).add(member);
  }

  /** The member was sent an offer, which takes one of its free connections. */
  dialled(member: Member): void {
    if (!member.free) return;
    const part = this.within(member);
    if (member.free === 1 && part.#setOf(member).delete(member)) part.#full.add(member);
    member.free -= 1;
  }

  remove(peer: PeerId): boolean {
    const member = this.#members.get(peer);
    if (!member) return false;
    this.#members.delete(peer);
    this.waiting.delete(peer);
    this.#count(member, -1);
    const part = this.within(member);
    if (part !== this) {
      part.remove(peer);
      if (part.size === 0) this.#siteGroups?.delete(member.siteGroup ?? "");
      return true;
    }
    this.#part?.seeders.delete(member);
    this.#setOf(member).delete(member);
    const group = this.#groups.get(member.group);
    group?.delete(member);
    if (group?.size === 0) this.#groups.delete(member.group);
    return true;
  }

  #count(member: Member, change: 1 | -1): void {
    if (this.#part) return;
    if (member.home === undefined) this.#localSize += change;
    else if (member.isPassive) this.#remotePassive += change;
    if (!member.isPassive) this.addresses.count(member, change);
    this.origin.count(findingOf(member), change);
    this.sample.count(member, change);
    const gate = audienceGateOf(member);
    if (!gate) return;
    this.#viewers ??= new CountMap();
    this.#viewers.add(gate.site, change);
  }

  #setOf({ complete, free }: Member): RandomSet<Member> {
    if (free === 0) return this.#full;
    return complete ? this.#complete : this.#incomplete;
  }
}

/** What a peer has, in 64 bits: bit i is set when it has at least one piece of the i-th 64th of the content. */
export interface PieceCoverage {
  readonly high: number;
  readonly low: number;
}

const DIGITS = /^[0-9a-f]{16}$/;

/** Reads 16 hex digits; undefined for anything else. */
export function parseCoverage(hex: string | undefined): PieceCoverage | undefined {
  if (hex === undefined || !DIGITS.test(hex)) return undefined;
  return { high: Number.parseInt(hex.slice(0, 8), 16) | 0, low: Number.parseInt(hex.slice(8), 16) | 0 };
}

export function formatCoverage({ high, low }: PieceCoverage): string {
  return [high, low].map((half) => (half >>> 0).toString(16).padStart(8, "0")).join("");
}

/** The share of what `asker` lacks that the other peer has, 0 to 1. 0 when `asker` lacks nothing. */
export function gain(asker: PieceCoverage, other: PieceCoverage): number {
  const lacking = ones(~asker.high) + ones(~asker.low);
  if (lacking === 0) return 0;
  return (ones(other.high & ~asker.high) + ones(other.low & ~asker.low)) / lacking;
}

/** Set bits of a 32-bit number, counted in parallel (Warren, Hacker's Delight, 5-1). */
function ones(bits: number): number {
  const pairs = bits - ((bits >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

/** A site group's shared link says nothing about the origin. */
function findingOf({ isPassive, siteGroup, blamesOrigin }: Member): boolean | undefined {
  return isPassive || siteGroup !== undefined ? undefined : blamesOrigin;
}
