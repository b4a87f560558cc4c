import type { SitePolicy } from "@rivulet/sdk/protocol";
import type { Caller } from "../../admission/permissions.ts";
import type { SignalingServer } from "../../api.ts";
import type { Core } from "../../core.ts";
import { WordCounts } from "../../monitoring/counts.ts";
import { by, metric, type Sample } from "../../monitoring/metrics.ts";
import { WatchedFile } from "../../reloading/watched-file.ts";
import type { Service } from "../../service.ts";
import { GroupTable, type SiteGroup } from "./group-table.ts";
import { readSiteGroupsFile } from "./read-groups.ts";

/** The named site groups in force in this process. See docs/office.md. */
export class SiteGroups implements Service {
  readonly file: WatchedFile;
  readonly #core: Core;
  #table = new GroupTable();

  constructor(core: Core) {
    const { options, runtime } = core;
    const { logger } = runtime;
    this.#core = core;
    const load = (bytes: Buffer, path: string) => {
      const groups = readSiteGroupsFile(bytes, path);
      logger.info({ groups: groups.length }, "A table of site groups is in force.");
      this.use(groups);
    };
    this.file = new WatchedFile({ path: options.siteGroupsFile, subject: "site group table", load, logger });
    core.services.add(this.file);
  }

  use(groups: readonly SiteGroup[]): void {
    this.#table = new GroupTable(groups);
    this.#core.rivulet.enforcer.policiesChanged();
  }

  groupOf(caller: Caller): string | undefined {
    const group = this.#find(caller);
    return group?.downloadFrom ?? group?.name;
  }

  /** By its token's claim, else by its network. */
  #find({ permissions: { siteGroup }, address }: Caller): SiteGroup | undefined {
    return siteGroup === undefined ? this.#table.at(address) : this.#table.named(siteGroup);
  }

  /** A site's policy, with what the caller's group takes away besides. */
  restrict(policy: SitePolicy, caller: Caller): SitePolicy {
    const mode = this.#find(caller)?.mode;
    if (mode === "off" && policy.mode !== "off") return { ...policy, mode, bySiteGroup: "mode" };
    if (mode === "download-only" && policy.uploads)
      return { ...policy, uploads: false, bySiteGroup: "uploads" };
    return policy;
  }

  /** By the network alone: most limits apply before a token is verified, or without one. */
  scaleOf(address: string): number {
    const viewers = this.#table.at(address)?.maxViewersPerAddress ?? 0;
    return Math.max(1, viewers / this.#core.options.maxConnectionsPerAddress);
  }

  metrics(): string[] {
    const { isValid } = this.file;
    return [
      metric("rivulet_site_groups_file_valid", "0 while the site groups' file cannot be used.", isValid),
      metric("rivulet_site_group_peers", "Pages and seeders, by group.", this.#sizes()),
    ];
  }

  api(): Partial<SignalingServer> {
    return { reloadSiteGroups: () => this.file.reload() };
  }

  /** Of the table's groups only: tokens can name any number of others. */
  #sizes(): Sample[] | undefined {
    const sizes = new WordCounts(this.#table.names);
    if (sizes.size === 0) return undefined;
    for (const caller of this.#core.rivulet.sessions.deliverers()) {
      const name = this.#find(caller)?.name ?? "";
      if (sizes.has(name)) sizes.add(name);
    }
    return by("group", sizes);
  }
}
