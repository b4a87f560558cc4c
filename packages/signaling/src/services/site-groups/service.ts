import type { HelloMessage, SitePolicy } from "@rivulet/sdk/protocol";
import type { Caller } from "../../admission/permissions.ts";
import type { LimitScale } from "../../admission/rate-limits.ts";
import type { SignalingOptions } from "../../config/options.ts";
import type { Logger } from "../../monitoring/logger.ts";
import { WatchedFile } from "../../reloading/watched-file.ts";
import { GroupTable, type SiteGroup } from "./group-table.ts";
import { readSiteGroupsFile } from "./read-groups.ts";

/** `released-page`: of a release up to 0.2.0, which may as well be a room or a share. `exempt`: all other programs. */
export type ClientKind = "page" | "seeder" | "released-page" | "exempt";

export function kindOf({ policy, seeder }: HelloMessage, site: string): ClientKind {
  if (policy === undefined) return site === "" ? "exempt" : "released-page";
  if (policy) return "page";
  return seeder ? "seeder" : "exempt";
}

/** The named site groups in force in this process. See docs/office.md. */
export class SiteGroups {
  readonly file: WatchedFile;
  readonly #options: Pick<SignalingOptions, "maxConnectionsPerAddress">;
  #table = new GroupTable();
  onChange: () => void = () => {};

  constructor(
    options: Pick<SignalingOptions, "siteGroupsFile" | "maxConnectionsPerAddress">,
    logger: Logger,
  ) {
    this.#options = options;
    const load = (bytes: Buffer, path: string) => {
      const groups = readSiteGroupsFile(bytes, path);
      logger.info({ groups: groups.length }, "A table of site groups is in force.");
      this.use(groups);
    };
    this.file = new WatchedFile({ path: options.siteGroupsFile, subject: "site group table", load, logger });
  }

  use(groups: readonly SiteGroup[]): void {
    this.#table = new GroupTable(groups);
    this.onChange();
  }

  /** By its token's claim, else by its network. */
  groupOf({ permissions: { siteGroup }, address }: Caller): SiteGroup | undefined {
    return siteGroup === undefined ? this.#table.at(address) : this.#table.named(siteGroup);
  }

  /** A site's policy, with what the caller's group takes away besides. */
  restrict(policy: SitePolicy, caller: Caller): SitePolicy {
    const mode = this.groupOf(caller)?.mode;
    if (mode === "off" && policy.mode !== "off") return { ...policy, mode, bySiteGroup: "mode" };
    if (mode === "download-only" && policy.uploads)
      return { ...policy, uploads: false, bySiteGroup: "uploads" };
    return policy;
  }

  /** By the network alone: most limits apply before a token is verified, or without one. */
  readonly scaleOf: LimitScale = (address) =>
    Math.max(
      1,
      (this.#table.at(address)?.maxViewersPerAddress ?? 0) / this.#options.maxConnectionsPerAddress,
    );

  /** How many of these callers each group of the table has. Tokens can name any number of others. */
  count(callers: Iterable<Caller>): Map<string, number> {
    const counts = new Map(this.#table.names.map((name) => [name, 0]));
    if (counts.size === 0) return counts;
    for (const caller of callers) {
      const name = this.groupOf(caller)?.name ?? "";
      const count = counts.get(name);
      if (count !== undefined) counts.set(name, count + 1);
    }
    return counts;
  }
}
