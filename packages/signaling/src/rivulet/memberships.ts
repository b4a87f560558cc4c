import type { ContentId, PeerId } from "@rivulet/sdk/protocol";
import { CountMap } from "../maps.ts";
import type { Refusal } from "../outgoing.ts";
import { limitRefusal, type SwarmLimits } from "../swarm-table.ts";

interface Joiner {
  readonly peer: PeerId;
  readonly address: string;
}

/** Counts one kind of this process's members against the limits on swarms. A swarm counts for the address that came first. */
export class Memberships {
  readonly #limits: SwarmLimits;
  readonly #swarms = new Map<ContentId, { readonly openedBy: string; members: number }>();
  readonly #byAddress = new CountMap();
  readonly #byPeer = new CountMap<PeerId>();
  #members = 0;

  constructor(limits: SwarmLimits) {
    this.#limits = limits;
  }

  get swarms(): number {
    return this.#swarms.size;
  }

  get members(): number {
    return this.#members;
  }

  /** `share`: how much of the limits on swarms applies. */
  refusal(content: ContentId, { peer, address }: Joiner, share: number): Refusal | undefined {
    const usage = {
      held: this.#byPeer.of(peer),
      members: this.#swarms.get(content)?.members,
      swarms: this.swarms,
      opened: this.#byAddress.of(address),
    };
    return limitRefusal(this.#limits, usage, share);
  }

  add(content: ContentId, { peer, address }: Joiner): void {
    const swarm = this.#swarms.getOrInsertComputed(content, () => ({ openedBy: address, members: 0 }));
    if (swarm.members++ === 0) this.#byAddress.add(address);
    this.#byPeer.add(peer);
    this.#members += 1;
  }

  remove(content: ContentId, peer: PeerId): void {
    const swarm = this.#swarms.get(content);
    if (!swarm) return;
    this.#byPeer.add(peer, -1);
    this.#members -= 1;
    if (--swarm.members > 0) return;
    this.#swarms.delete(content);
    this.#byAddress.add(swarm.openedBy, -1);
  }
}
