import { addressBytes, plainAddress } from "../../admission/client-address.ts";

export const GROUP_MODES = ["on", "download-only", "off"] as const;

export interface SiteGroup {
  readonly name: string;
  readonly networks: readonly Network[];
  readonly mode: (typeof GROUP_MODES)[number];
  /** The group whose members it downloads from, in place of its own seeders. */
  readonly downloadFrom: string | undefined;
  /** How many viewers each of its addresses may have. */
  readonly maxViewersPerAddress: number;
}

export const GROUP_DEFAULTS: Omit<SiteGroup, "name"> = {
  networks: [],
  mode: "on",
  downloadFrom: undefined,
  maxViewersPerAddress: 2000,
};

/** A network's prefix as `bitsOf` writes it, so that an address in it starts with this string. */
export type Network = string;

/** The family, 4 or 6, and then one digit for each bit. Undefined for a string that is no address. */
export function bitsOf(address: string): string | undefined {
  const plain = plainAddress(address);
  if (plain === undefined) return undefined;
  const bytes = addressBytes(plain);
  return (bytes.length === 4 ? "4" : "6") + bytes.map((byte) => byte.toString(2).padStart(8, "0")).join("");
}

/** Named site groups, and the networks that belong to them. */
export class GroupTable {
  readonly #byName: ReadonlyMap<string, SiteGroup>;
  readonly #byNetwork: ReadonlyMap<Network, SiteGroup>;
  /** Of the networks' strings, the longest first. */
  readonly #lengths: readonly number[];

  constructor(groups: readonly SiteGroup[] = []) {
    this.#byName = new Map(groups.map((group) => [group.name, group]));
    this.#byNetwork = new Map(groups.flatMap((group) => group.networks.map((network) => [network, group])));
    this.#lengths = [...new Set([...this.#byNetwork.keys()].map(({ length }) => length))].sort(
      (a, b) => b - a,
    );
  }

  get names(): string[] {
    return [...this.#byName.keys()];
  }

  /** A token may name a group that is not in the table. */
  named(name: string): SiteGroup {
    return this.#byName.get(name) ?? { ...GROUP_DEFAULTS, name };
  }

  /** The group with the longest prefix of this `addressKey`. */
  at(address: string): SiteGroup | undefined {
    const bits = this.#lengths.length === 0 ? undefined : bitsOf(address.replace("/64", ""));
    if (bits === undefined) return undefined;
    for (const length of this.#lengths) {
      const group = this.#byNetwork.get(bits.slice(0, length));
      if (group) return group;
    }
    return undefined;
  }
}
