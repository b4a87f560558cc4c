import type { Refusal } from "../outgoing.ts";
import { type ClusterPort, type Entry, type ProcessId, SWARM_PREFIX } from "../ports.ts";
import { type SwarmLimits, SwarmTable } from "../swarm-table.ts";
import { type BinaryId, bytesOfHex, hexOf, isBinaryId } from "./messages.ts";
import type { Identity } from "./peers.ts";
import { Swarm, type SwarmMember } from "./swarm.ts";
import { idText } from "./write.ts";

interface Joining {
  readonly infoHash: BinaryId;
  readonly isSeeder: boolean;
  /** How many memberships the whole connection has, with all its peer ids. */
  readonly held: number;
  readonly now: number;
}

type Joined = { readonly swarm: Swarm; readonly member: SwarmMember } | Refusal;

/** Who is in which swarm. */
export class Swarms {
  readonly #limits: SwarmLimits;
  readonly #cluster: ClusterPort;
  readonly #swarms: SwarmTable<BinaryId, Swarm>;
  #members = 0;

  constructor(limits: SwarmLimits, cluster: ClusterPort) {
    this.#limits = limits;
    this.#swarms = new SwarmTable(limits, cluster);
    this.#cluster = cluster;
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
    if (known && swarm && known.isSeeder === isSeeder) return { swarm, member: known };
    const { address } = identity;
    const refusal = known ? undefined : this.#swarms.refusal({ address, held }, swarm?.size);
    if (refusal) return refusal;
    if (known && swarm) swarm.remove(known);
    const member: SwarmMember = {
      peerId: identity.peerId,
      location: { kind: "here", number: identity.number },
      isSeeder,
      announcedAt: now,
      position: 0,
    };
    const joined =
      swarm ?? this.#swarms.open(infoHash, keyOf(infoHash), new Swarm(infoHash, idText(infoHash), address));
    joined.add(member);
    identity.memberships.set(joined.infoHash, member);
    if (!known) this.#members += 1;
    this.#cluster.put(keyOf(infoHash), String(identity.number), entryOf(member));
    return { swarm: joined, member };
  }

  leave(identity: Identity, infoHash: BinaryId): void {
    const member = identity.memberships.get(infoHash);
    const swarm = this.#swarms.get(infoHash);
    if (!member || !swarm) return;
    identity.memberships.delete(infoHash);
    swarm.remove(member);
    this.#members -= 1;
    this.#cluster.gone(keyOf(infoHash), String(identity.number));
    this.#swarms.closeIfEmpty(infoHash, keyOf(infoHash));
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

  /** The members of a swarm that are connected here, as other processes are sent them. */
  entries(infoHash: BinaryId): { readonly peer: string; readonly entry: Entry }[] {
    const here = this.#swarms.get(infoHash)?.here ?? [];
    return here.map((member) => ({ peer: String(member.location.number), entry: entryOf(member) }));
  }

  /** A member of another process has joined or changed. Ignored where nobody here is in the swarm. */
  putElsewhere(infoHash: BinaryId, home: ProcessId, { peerId, number, seeder }: Entry): void {
    const swarm = this.#swarms.get(infoHash);
    const id = typeof peerId === "string" && bytesOfHex(peerId);
    if (!swarm || !isBinaryId(id) || typeof number !== "number" || typeof seeder !== "boolean") return;
    const location = { kind: "elsewhere", home, number } as const;
    const member = { peerId: id, location, isSeeder: seeder, announcedAt: 0, position: 0 };
    const known = swarm.atElsewhere(location);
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

function keyOf(infoHash: BinaryId): string {
  return SWARM_PREFIX.webtorrent + hexOf(infoHash);
}

function entryOf({ peerId, location, isSeeder }: SwarmMember): Entry {
  return { peerId: hexOf(peerId), number: location.number, seeder: isSeeder };
}
