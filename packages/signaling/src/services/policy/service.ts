import type { SitePolicy } from "@rivulet/sdk/protocol";
import type { Caller } from "../../admission/permissions.ts";
import type { SignalingServer, SitePolicies } from "../../api.ts";
import { PageOriginList, siteOf } from "../../config/page-origin.ts";
import type { Core } from "../../core.ts";
import { metric } from "../../monitoring/metrics.ts";
import type { StatusBody } from "../../monitoring/status.ts";
import { WatchedFile } from "../../reloading/watched-file.ts";
import type { Service } from "../../service.ts";
import { PolicyTable } from "./policy-table.ts";
import { checkPolicies, readPolicyFile } from "./read-policies.ts";

const MAX_LOGGED_SITES = 20;

/** The policies in force in this process, from the option `policyFile` or from the program that embeds the server. */
export class Policies implements Service {
  readonly file: WatchedFile;
  readonly #core: Core;
  #table = new PolicyTable();

  constructor(core: Core) {
    const { options, runtime } = core;
    this.#core = core;
    const load = (bytes: Buffer, path: string) => this.#use(readPolicyFile(bytes, path));
    this.file = new WatchedFile({
      path: options.policyFile,
      subject: "policy",
      load,
      logger: runtime.logger,
    });
    core.services.add(this.file);
  }

  restrict(_open: SitePolicy, { site }: Caller): SitePolicy {
    return this.#table.policyOf(site);
  }

  metrics(): string[] {
    return [
      metric("rivulet_policy_file_valid", "0 while the policy file cannot be used.", this.file.isValid),
    ];
  }

  status(): Partial<StatusBody> {
    return this.file.problem ? { policyError: this.file.problem } : {};
  }

  api(): Pick<SignalingServer, "reloadPolicy" | "setPolicies" | "policyOf"> {
    return {
      reloadPolicy: () => this.file.reload(),
      setPolicies: (given) => this.#use(checkPolicies(given)),
      policyOf: (origin) => this.#table.policyOf(siteOf(origin)),
    };
  }

  #use(policies: SitePolicies): void {
    const { options, runtime, rivulet } = this.#core;
    this.#table = new PolicyTable(policies);
    const named = Object.keys(policies);
    const summary = named.length > MAX_LOGGED_SITES ? { entries: named.length } : { policies };
    runtime.logger.info(summary, "A policy is in force.");
    const allowed = new PageOriginList(options.allowOrigins);
    const sites = named.filter((site) => !site.includes("*") && !allowed.has(site));
    if (!allowed.isEmpty && sites.length > 0)
      runtime.logger.warn(
        { sites },
        "The policy names sites that --allow-origin refuses; check their spelling.",
      );
    rivulet.enforcer.policiesChanged();
  }
}
