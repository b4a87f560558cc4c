import type { SitePolicy } from "@rivulet/sdk/protocol";
import type { SignalingOptions } from "../../config/options.ts";
import { PageOriginList } from "../../config/page-origin.ts";
import type { Logger } from "../../monitoring/logger.ts";
import { WatchedFile } from "../../reloading/watched-file.ts";
import { PolicyTable, type SitePolicies } from "./policy-table.ts";
import { checkPolicies, readPolicyFile } from "./read-policies.ts";

const MAX_LOGGED_SITES = 20;

type PolicyOptions = Pick<SignalingOptions, "policyFile" | "allowOrigins">;

/** The policies in force in this process, from the option `policyFile` or from the program that embeds the server. */
export class Policies {
  readonly #options: PolicyOptions;
  readonly #logger: Logger;
  readonly #file: WatchedFile;
  #table = new PolicyTable();
  #onChange: () => void = () => {};

  constructor(options: PolicyOptions, logger: Logger) {
    this.#options = options;
    this.#logger = logger;
    const load = (bytes: Buffer, path: string) => this.#use(readPolicyFile(bytes, path));
    this.#file = new WatchedFile({ path: options.policyFile, subject: "policy", load, logger });
  }

  /** @throws RivuletError `bad-option` when the file is missing or invalid. */
  static async open(options: PolicyOptions, logger: Logger): Promise<Policies> {
    const policies = new Policies(options, logger);
    await policies.#file.open();
    return policies;
  }

  /** `site` is a `Caller.site`. */
  policyOf(site: string): SitePolicy {
    return this.#table.policyOf(site);
  }

  /** Why the file's present content is not in force; undefined when it is. */
  get problem(): string | undefined {
    return this.#file.problem;
  }

  /** Calls `onChange` after each change, and polls the file, until `close`. */
  watch(onChange: () => void, pollMs?: number): void {
    this.#onChange = onChange;
    this.#file.watch(pollMs);
  }

  close(): void {
    this.#file.close();
    this.#onChange = () => {};
  }

  /** @throws RivuletError `bad-option`; nothing changes then. */
  set(given: SitePolicies): void {
    this.#use(checkPolicies(given));
  }

  /** Puts the file in force, changed or not. False when there is none or it is invalid; the policies then stay. */
  reload(): Promise<boolean> {
    return this.#file.reload();
  }

  #use(policies: SitePolicies): void {
    this.#table = new PolicyTable(policies);
    const named = Object.keys(policies);
    const summary = named.length > MAX_LOGGED_SITES ? { entries: named.length } : { policies };
    this.#logger.info(summary, "A policy is in force.");
    const allowed = new PageOriginList(this.#options.allowOrigins);
    const sites = named.filter((site) => !site.includes("*") && !allowed.has(site));
    if (!allowed.isEmpty && sites.length > 0)
      this.#logger.warn(
        { sites },
        "The policy names sites that --allow-origin refuses; check their spelling.",
      );
    this.#onChange();
  }
}
