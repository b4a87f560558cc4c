import type { SignalingOptions } from "./config/options.ts";
import { CountMap } from "./maps.ts";
import type { Refusal } from "./outgoing.ts";
import type { ClusterPort } from "./ports.ts";

export type SwarmLimits = Pick<
  SignalingOptions,
  "maxRooms" | "maxRoomsPerAddress" | "maxMembersPerRoom" | "maxRoomsPerPeer"
>;

/** What counts against the limits when a client wants to join a swarm. */
interface Usage {
  /** The swarms that the client is in. */
  readonly held: number;
  /** Those of the swarm; undefined if the client would open it. */
  readonly members: number | undefined;
  readonly swarms: number;
  /** The swarms that the client's address has opened. */
  readonly opened: number;
}

/** `share`: how much of the limits on swarms applies. */
export function limitRefusal(limits: SwarmLimits, usage: Usage, share = 1): Refusal | undefined {
  const { maxRooms, maxRoomsPerAddress, maxMembersPerRoom, maxRoomsPerPeer } = limits;
  const tooMany = (message: string): Refusal => ({ code: "too-many-rooms", message });
  if (usage.held >= maxRoomsPerPeer * share)
    return tooMany(`A connection may join at most ${maxRoomsPerPeer} swarms; leave one first.`);
  if (usage.members !== undefined) {
    const message = `This swarm is full (${maxMembersPerRoom} members); try again later.`;
    return usage.members < maxMembersPerRoom ? undefined : { code: "room-full", message };
  }
  if (usage.swarms >= maxRooms * share)
    return tooMany(`The server has reached its limit of ${maxRooms} swarms; try again later.`);
  if (usage.opened < maxRoomsPerAddress * share) return undefined;
  return tooMany(
    `Your address has reached its limit of ${maxRoomsPerAddress} created swarms; leave one first.`,
  );
}

/**
 * The swarms of one protocol. A swarm exists exactly as long as a member of it is connected to this process. It counts
 * for the address that opened it, so that no address can take them all.
 */
export class SwarmTable<Id, Swarm extends { openedBy: string; localSize: number }> extends Map<Id, Swarm> {
  readonly #limits: SwarmLimits;
  readonly #cluster: ClusterPort;
  readonly #byAddress = new CountMap();

  constructor(limits: SwarmLimits, cluster: ClusterPort) {
    super();
    this.#limits = limits;
    this.#cluster = cluster;
  }

  /** Why a client that is in `held` swarms cannot join one with so many members, or open one if that is undefined. */
  refusal({ address, held }: { address: string; held: number }, members?: number): Refusal | undefined {
    return limitRefusal(this.#limits, {
      held,
      members,
      swarms: this.size,
      opened: this.#byAddress.of(address),
    });
  }

  /** `key`: the swarm's name in the cluster. */
  open(id: Id, key: string, swarm: Swarm): Swarm {
    this.set(id, swarm);
    this.#byAddress.add(swarm.openedBy);
    this.#cluster.opened(key);
    return swarm;
  }

  closeIfEmpty(id: Id, key: string): void {
    const swarm = this.get(id);
    if (swarm?.localSize !== 0) return;
    this.delete(id);
    this.#byAddress.add(swarm.openedBy, -1);
    this.#cluster.emptied(key);
  }
}
