import { ADDRESS_GROUP } from "@rivulet/sdk/protocol";

/** Which site group a peer is in. It is the same in all its swarms, because they share its connections. */
export interface Placement {
  /** It meets only members of this group: a name, or `addressGroupOf` its address. Undefined: those without one. */
  readonly siteGroup?: string | undefined;
  /** It reached nobody at its address, and is not grouped by it again. */
  readonly isStranded?: boolean | undefined;
}

/** No named group has such a name. */
export function addressGroupOf(address: string): string {
  return ADDRESS_GROUP + address;
}

export function isAddressGroup(siteGroup: string | undefined): boolean {
  return siteGroup?.startsWith(ADDRESS_GROUP) ?? false;
}

interface Counted extends Placement {
  readonly address?: string | undefined;
  readonly isSeeder?: boolean | undefined;
  readonly isFull?: boolean | undefined;
  readonly home: unknown;
}

/** The members of one swarm at one address. Seeders join its group, but are no reason for one. */
class Tally {
  members = 0;
  viewers = 0;
  grouped = 0;
  stranded = 0;
  /** Those that are not stranded and accept connections, with seeders. */
  listable = 0;
  /** Those in neither state that are connected to this process. */
  waiting = 0;
}

/** Counts a swarm's members by public address, to find the offices among them. */
export class AddressCensus {
  readonly #tallies = new Map<string, Tally>();

  count({ address, siteGroup, isStranded, isSeeder, isFull, home }: Counted, change: 1 | -1): void {
    if (!address || (siteGroup !== undefined && !isAddressGroup(siteGroup))) return;
    const tally = this.#tallies.get(address) ?? new Tally();
    tally.members += change;
    if (!isSeeder) tally.viewers += change;
    if (!isStranded && !isFull) tally.listable += change;
    if (siteGroup !== undefined) tally.grouped += isSeeder ? 0 : change;
    else if (isStranded) tally.stranded += change;
    else if (home === undefined) tally.waiting += change;
    if (tally.members > 0) this.#tallies.set(address, tally);
    else this.#tallies.delete(address);
  }

  hasGroup(address: string): boolean {
    return (this.#tallies.get(address)?.grouped ?? 0) > 0;
  }

  /** Whether this address has a group with enough viewers to last: half of those that form one, so that it does not flap. */
  keepsGroup(address: string, minMembers: number): boolean {
    const tally = this.#tallies.get(address);
    if (!tally || tally.grouped === 0) return false;
    return tally.viewers - tally.stranded >= Math.min(minMembers, Math.max(2, minMembers / 2));
  }

  /**
   * Whether members here are to be put in the group of this address. An address where half of the members reach nobody
   * is a carrier-grade NAT, or Wi-Fi with client isolation, and stays open.
   */
  isDue(address: string, minMembers: number): boolean {
    const tally = this.#tallies.get(address);
    if (!tally || tally.waiting === 0 || minMembers === 0) return false;
    const others = tally.viewers - tally.stranded;
    if (others <= tally.stranded) return false;
    return this.keepsGroup(address, minMembers) || (others >= minMembers && tally.listable > 0);
  }
}
