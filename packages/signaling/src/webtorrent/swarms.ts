import type { SignalErrorCode } from "@rivulet/sdk/protocol";
import { SwarmBudget, type SwarmBudgetOptions } from "../admission/rate-limits.ts";
import type { SignalingOptions } from "../config/options.ts";
import type { ProcessId } from "../ports.ts";
import type { BinaryId } from "./messages.ts";
import type { Identity } from "./peers.ts";
import { Swarm, type SwarmMember } from "./swarm.ts";
import { idText } from "./write.ts";

type SwarmLimits = SwarmBudgetOptions & Pick<SignalingOptions, "maxMembersPerRoom" | "maxRoomsPerPeer">;

/** What other processes are sent about the members here. */
export interface SwarmNews {
  opened(infoHash: BinaryId): void;
  emptied(infoHash: BinaryId): void;
  put(infoHash: BinaryId, identity: Identity, member: SwarmMember): void;
  gone(infoHash: BinaryId, identity: Identity): void;
}

interface Joining {
  readonly infoHash: BinaryId;
  readonly isSeeder: boolean;
  /** How many memberships the whole connection has, with all its peer ids. */
  readonly held: number;
  readonly now: number;
}

type Joined =
  | { readonly outcome: "joined"; readonly swarm: Swarm; readonly member: SwarmMember }
  | { readonly outcome: "refused"; readonly code: SignalErrorCode; readonly message: string };

/** Who is in which swarm. A swarm exists exactly as long as a member of it is connected to this process. */
export class Swarms {
  readonly #limits: SwarmLimits;
  readonly #news: SwarmNews;
  readonly #budget: SwarmBudget;
  readonly #swarms = new Map<BinaryId, Swarm>();
  #members = 0;

  constructor(limits: SwarmLimits, news: SwarmNews) {
    this.#limits = limits;
    this.#budget = new SwarmBudget(limits);
    this.#news = news;
  }

  get size(): number {
    return this.#swarms.size;
  }

  /** Memberships of peers that are connected here: a peer in two swarms counts twice. */
  get members(): number {
    return this.#members;
  }

  get(infoHash: BinaryId): Swarm | undefined {
    return this.#swarms.get(infoHash);
  }

  /** Joins a swarm, or changes from leecher to seeder and back. The limits are for new members. */
  join(identity: Identity, { infoHash, isSeeder, held, now }: Joining): Joined {
    const known = identity.memberships.get(infoHash);
    const swarm = this.#swarms.get(infoHash);
    if (known) known.announcedAt = now;
    if (known && swarm && known.isSeeder === isSeeder) return { outcome: "joined", swarm, member: known };
    const refusal = known ? undefined : this.#refusal(identity, held, swarm);
    if (refusal) return refusal;
    if (known && swarm) swarm.remove(known);
    const member: SwarmMember = {
      peerId: identity.peerId,
      location: { kind: "here", number: identity.number },
      isSeeder,
      announcedAt: now,
      position: 0,
    };
    const joined = swarm ?? this.#create(infoHash, identity.address);
    joined.add(member);
    identity.memberships.set(joined.infoHash, member);
    if (!known) this.#members += 1;
    this.#news.put(infoHash, identity, member);
    return { outcome: "joined", swarm: joined, member };
  }

  #refusal({ address }: Identity, held: number, swarm: Swarm | undefined): Joined | undefined {
    const { maxMembersPerRoom, maxRoomsPerPeer } = this.#limits;
    if (held >= maxRoomsPerPeer)
      return refused(
        "too-many-rooms",
        `A connection may join at most ${maxRoomsPerPeer} swarms; leave one first.`,
      );
    if (swarm && swarm.size >= maxMembersPerRoom)
      return refused("room-full", `This swarm is full (${maxMembersPerRoom} members); try again later.`);
    const overBudget = swarm ? undefined : this.#budget.refusal(address);
    return overBudget === undefined ? undefined : refused("too-many-rooms", overBudget);
  }

  #create(infoHash: BinaryId, address: string): Swarm {
    const swarm = new Swarm(infoHash, idText(infoHash), address);
    this.#swarms.set(infoHash, swarm);
    this.#budget.opened(address);
    this.#news.opened(infoHash);
    return swarm;
  }

  leave(identity: Identity, infoHash: BinaryId): void {
    const member = identity.memberships.get(infoHash);
    const swarm = this.#swarms.get(infoHash);
    if (!member || !swarm) return;
    identity.memberships.delete(infoHash);
    swarm.remove(member);
    this.#members -= 1;
    this.#news.gone(infoHash, identity);
    if (swarm.localSize > 0) return;
    this.#swarms.delete(infoHash);
    this.#budget.closed(swarm.openedBy);
    this.#news.emptied(infoHash);
  }

  /** Leaves every swarm. */
  forget(identity: Identity): void {
    for (const [infoHash] of identity.memberships.entries) this.leave(identity, infoHash);
  }

  /** Leaves the swarms in which this identity has not announced since that time. */
  expire(identity: Identity, since: number): void {
    for (const [infoHash, { announcedAt }] of identity.memberships.entries)
      if (announcedAt < since) this.leave(identity, infoHash);
  }

  /** A member of another process has joined or changed. Ignored where nobody here is in the swarm. */
  putElsewhere(infoHash: BinaryId, member: SwarmMember): void {
    const swarm = this.#swarms.get(infoHash);
    if (!swarm || member.location.kind === "here") return;
    const known = swarm.atElsewhere(member.location);
    if (known) swarm.remove(known);
    if (known || swarm.size < this.#limits.maxMembersPerRoom) swarm.add(member);
  }

  goneElsewhere(infoHash: BinaryId, home: ProcessId, number: number): void {
    const swarm = this.#swarms.get(infoHash);
    const member = swarm?.atElsewhere({ kind: "elsewhere", home, number });
    if (swarm && member) swarm.remove(member);
  }

  /** Removes all members that were connected to that process. */
  lostProcess(home: ProcessId): void {
    for (const swarm of this.#swarms.values())
      for (const member of swarm.elsewhere)
        if (member.location.kind === "elsewhere" && member.location.home === home) swarm.remove(member);
  }
}

function refused(code: SignalErrorCode, message: string): Joined {
  return { outcome: "refused", code, message };
}
