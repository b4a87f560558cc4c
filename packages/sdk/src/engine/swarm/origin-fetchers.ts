import { lastOf } from "../../base/compat.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import { identityOf, scramble } from "../../base/rendezvous.ts";
import { second } from "../../base/time.ts";
import type { RosterEntry } from "../../protocol/frames/roster.ts";
import { MAX_ROSTER_ENTRIES } from "../../protocol/limits.ts";

/** The unit of `age` in a roster frame, ms. */
const AGE_UNIT_MS = 250;
/** The age with which a peer withdraws. */
export const WITHDRAWN = 255;

interface Member {
  readonly peer: PeerId;
  readonly rank: number;
  /** Its last known heartbeat. */
  readonly aliveAt: number;
  /** It was not sent to the neighbours yet. */
  fresh: boolean;
  /** The first two neighbours that reported it. A peer may report itself. */
  reporters: readonly PeerId[];
}

/** A member expires this long after its last heartbeat. */
export const ROSTER_EXPIRY_MS = 12 * second;
/** Withdrawals that are remembered, because older gossip may still arrive. */
const MAX_WITHDRAWN = 64;

/**
 * The origin fetchers of one content: the peers that fetch from the origin for the whole swarm. Gossip spreads the
 * candidates with their last heartbeat, and the highest-ranked are active. The rank is a rendezvous hash (Thaler and
 * Ravishankar 1998), so peers that know the same candidates agree.
 *
 * Nothing is authenticated: a peer can enlist itself or invented peers, and grind ids for a high rank. Others then wait
 * until a backup takes over, as for any idle member. Members that only one neighbour reports get at most half of the
 * active set, as soon as another neighbour reports any.
 */
export class OriginFetchers {
  /** Active members. */
  static readonly size = 16;
  /** Tracked members. With more than `size`, all peers agree on who replaces a member that leaves. */
  static readonly listed = MAX_ROSTER_ENTRIES;
  readonly #content: ContentId;
  readonly #self: PeerId;
  readonly #members = new Map<PeerId, Member>();
  readonly #withdrawn = new Map<PeerId, number>();
  /** When each neighbour last reported a member. */
  readonly #neighbours = new Map<PeerId, number>();
  /** There are new members that were not sent to the neighbours yet. */
  fresh = false;
  /** The result of `members` until a member is added or removed. */
  #order: readonly PeerId[] | undefined;
  /** The members when this peer last tried to enlist. While they stay the same, it would fail again. */
  #outrankedBy: readonly PeerId[] | undefined;
  /** When the next member expires. */
  #checkAt = Number.NEGATIVE_INFINITY;

  constructor(parts: { readonly content: ContentId; readonly self: PeerId }) {
    this.#content = parts.content;
    this.#self = parts.self;
  }

  /** The active members, highest rank first. The array is the same until a member is added or removed. */
  members(now: number): readonly PeerId[] {
    this.#expire(now);
    this.#order ??= [...this.#members.values()]
      .sort(byRank)
      .slice(0, OriginFetchers.size)
      .map(({ peer }) => peer);
    return this.#order;
  }

  has(peer: PeerId): boolean {
    return this.#members.has(peer);
  }

  /** Adds this peer, or refreshes its heartbeat. */
  enlist(now: number): void {
    const before = this.#members.get(this.#self);
    if (before) this.#members.set(this.#self, { ...before, aliveAt: now });
    else if (this.members(now) !== this.#outrankedBy) {
      this.#admit(this.#self, now, this.#self, now);
      this.#outrankedBy = this.members(now);
    }
  }

  /** A neighbour sent a roster. */
  receive(entries: readonly RosterEntry[], from: PeerId, now: number): void {
    for (const { peer, age } of entries) {
      if (age < WITHDRAWN) this.seen(peer, now - age * AGE_UNIT_MS, from, now);
      // A peer can withdraw only itself.
      else if (peer === from) this.withdraw(peer, now);
    }
  }

  /** A neighbour reports that a member was alive at `aliveAt`. */
  seen(peer: PeerId, aliveAt: number, from: PeerId, now: number): void {
    if (peer === this.#self || aliveAt <= now - ROSTER_EXPIRY_MS) return;
    this.#neighbours.set(from, now);
    const withdrawnAt = this.#withdrawn.get(peer);
    if (withdrawnAt !== undefined && aliveAt <= withdrawnAt) return;
    const before = this.#members.get(peer);
    if (!before) return this.#admit(peer, aliveAt, from, now);
    const reporters = before.reporters.includes(from)
      ? before.reporters
      : [...before.reporters, from].slice(0, 2);
    this.#members.set(peer, { ...before, aliveAt: Math.max(aliveAt, before.aliveAt), reporters });
  }

  /** A peer has withdrawn itself. */
  withdraw(peer: PeerId, now: number): void {
    this.#withdrawn.delete(peer);
    this.#withdrawn.set(peer, now);
    dropOldest(this.#withdrawn, MAX_WITHDRAWN);
    this.#remove(peer);
  }

  /** Our connection to a peer ended. It stays a member until it expires: only the connection may be gone. */
  lost(peer: PeerId): void {
    this.#neighbours.delete(peer);
  }

  /** The members to send to a neighbour; with `freshOnly` the new ones that it did not report itself. */
  toGossip(to: PeerId, now: number, freshOnly: boolean): RosterEntry[] {
    this.#expire(now);
    const members = [...this.#members.values()].filter(
      ({ peer, reporters, fresh }) => peer !== to && (!freshOnly || (fresh && !reporters.includes(to))),
    );
    return members.map(({ peer, aliveAt }) => ({
      peer,
      // Each hop adds one, so that an entry in a gossip loop still expires.
      age: Math.min(WITHDRAWN - 1, Math.ceil((now - aliveAt) / AGE_UNIT_MS) + (peer === this.#self ? 0 : 1)),
    }));
  }

  /** All new members were sent to the neighbours. */
  sent(): void {
    this.fresh = false;
    for (const member of this.#members.values()) member.fresh = false;
  }

  #admit(peer: PeerId, aliveAt: number, from: PeerId, now: number): void {
    const rank = rosterRank(peer, this.#content);
    const member = { peer, rank, aliveAt, fresh: true, reporters: [from] };
    this.#expire(now);
    const full = this.#members.size >= OriginFetchers.listed;
    const out = full ? this.#lowest(() => true) : undefined;
    if (out && byRank(out, member) < 0) return;
    // A neighbour that reports many peers replaces only those that it alone has reported.
    const alone = ({ reporters }: Member) => peer !== from && reporters.length === 1 && reporters[0] === from;
    const share = [...this.#members.values()].filter(alone).length;
    let victim = out;
    if (this.#hasOtherSource(from, now) && peer !== from && share >= OriginFetchers.size / 2) {
      victim = this.#lowest(alone);
      if (victim && byRank(victim, member) < 0) return;
    }
    if (victim) this.#remove(victim.peer);
    this.#members.set(peer, member);
    this.fresh = true;
    this.#order = undefined;
    this.#checkAt = Math.min(this.#checkAt, aliveAt + ROSTER_EXPIRY_MS);
  }

  /** True when another neighbour has reported members lately. */
  #hasOtherSource(from: PeerId, now: number): boolean {
    for (const [neighbour, at] of this.#neighbours) {
      if (at <= now - ROSTER_EXPIRY_MS) this.#neighbours.delete(neighbour);
      else if (neighbour !== from) return true;
    }
    return false;
  }

  #lowest(of: (member: Member) => boolean): Member | undefined {
    return lastOf([...this.#members.values()].filter(of).sort(byRank));
  }

  #expire(now: number): void {
    if (now < this.#checkAt) return;
    let until = Number.POSITIVE_INFINITY;
    for (const member of this.#members.values()) {
      const expiresAt = member.aliveAt + ROSTER_EXPIRY_MS;
      if (expiresAt <= now) this.#remove(member.peer);
      else until = Math.min(until, expiresAt);
    }
    this.#checkAt = until;
  }

  #remove(peer: PeerId): void {
    if (this.#members.delete(peer)) this.#order = undefined;
  }
}

function byRank(a: { rank: number; peer: PeerId }, b: { rank: number; peer: PeerId }): number {
  return b.rank - a.rank || (a.peer < b.peer ? -1 : 1);
}

/** The same number on every peer. */
export function rosterRank(peer: PeerId, content: ContentId): number {
  return scramble(identityOf(peer, content));
}
