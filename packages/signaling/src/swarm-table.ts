import type { SignalingOptions } from "./config/options.ts";
import { CountMap } from "./maps.ts";
import type { Refusal } from "./outgoing.ts";
import type { ClusterPort } from "./ports.ts";

export type SwarmLimits = Pick<
  SignalingOptions,
  "maxRooms" | "maxRoomsPerAddress" | "maxMembersPerRoom" | "maxRoomsPerPeer"
>;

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

  /**
   * Why a client that is in `held` swarms cannot join one of this size, or open one if that is undefined. `share`: how
   * much of the limits on swarms applies.
   */
  refusal(client: { address: string; held: number }, size?: number, share = 1): Refusal | undefined {
    const { maxRooms, maxRoomsPerAddress, maxMembersPerRoom, maxRoomsPerPeer } = this.#limits;
    const tooMany = (message: string): Refusal => ({ code: "too-many-rooms", message });
    if (client.held >= maxRoomsPerPeer * share)
      return tooMany(`A connection may join at most ${maxRoomsPerPeer} swarms; leave one first.`);
    if (size !== undefined) {
      const message = `This swarm is full (${maxMembersPerRoom} members); try again later.`;
      return size < maxMembersPerRoom ? undefined : { code: "room-full", message };
    }
    if (this.size >= maxRooms * share)
      return tooMany(`The server has reached its limit of ${maxRooms} swarms; try again later.`);
    if (this.#byAddress.of(client.address) < maxRoomsPerAddress * share) return undefined;
    return tooMany(
      `Your address has reached its limit of ${maxRoomsPerAddress} created swarms; leave one first.`,
    );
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
