import { isDeepStrictEqual } from "node:util";
import { OPEN_POLICY, type SitePolicy } from "@rivulet/sdk/protocol";
import type { SitePolicies } from "../../api.ts";
import { PageOriginList } from "../../config/page-origin.ts";

/** What an operator sets for a site. */
export type PolicyFields = Omit<SitePolicy, "bySiteGroup">;

export const ALL_SITES = "*";

/** Each field of a site's policy comes from the most specific entry that has it: the origin, the longest pattern, `*`. */
export class PolicyTable {
  readonly #entries: ReadonlyMap<string, Partial<PolicyFields>>;
  /** The least specific first. */
  readonly #patterns: readonly (readonly [sites: PageOriginList, fields: Partial<PolicyFields>])[];

  /** `policies` has been checked, and its origins are normalized. */
  constructor(policies: SitePolicies = {}) {
    this.#entries = new Map(Object.entries(policies));
    this.#patterns = [...this.#entries]
      .filter(([site]) => site !== ALL_SITES && site.includes("*"))
      .sort(([a], [b]) => a.length - b.length)
      .map(([site, fields]) => [new PageOriginList([site]), fields]);
  }

  /** `OPEN_POLICY` itself for a site without restrictions. */
  policyOf(site: string): SitePolicy {
    if (this.#entries.size === 0) return OPEN_POLICY;
    const policy = { ...OPEN_POLICY, ...this.#entries.get(ALL_SITES) };
    for (const [sites, fields] of this.#patterns) if (sites.has(site)) Object.assign(policy, fields);
    Object.assign(policy, this.#entries.get(site));
    return isDeepStrictEqual(policy, OPEN_POLICY) ? OPEN_POLICY : policy;
  }
}
