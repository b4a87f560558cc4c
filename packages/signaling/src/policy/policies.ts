import { readFile, stat } from "node:fs/promises";
import { MIB } from "@rivulet/sdk/content";
import { type SitePolicy, second } from "@rivulet/sdk/protocol";
import { badOption } from "../config/option-names.ts";
import type { SignalingOptions } from "../config/options.ts";
import { PageOriginList } from "../config/page-origin.ts";
import type { Logger } from "../monitoring/logger.ts";
import { PolicyTable, type SitePolicies } from "./policy-table.ts";
import { checkPolicies, readPolicyFile } from "./read-policies.ts";

const POLL_MS = 2 * second;
const MAX_FILE_BYTES = MIB;
const MAX_LOGGED_SITES = 20;

type PolicyOptions = Pick<SignalingOptions, "policyFile" | "allowOrigins">;

/** The policies in force in this process, from the option `policyFile` or from the program that embeds the server. */
export class Policies {
  readonly #options: PolicyOptions;
  readonly #logger: Logger;
  #table = new PolicyTable();
  #onChange: () => void = () => {};
  /** The file as it was last read. Times and inodes miss edits on network drives and within one tick of the clock. */
  #bytes: Buffer | undefined;
  #problem: string | undefined;
  /** Reads follow each other, so that an older version never replaces a newer one. */
  #reading: Promise<unknown> = Promise.resolve();
  #poll: NodeJS.Timeout | undefined;

  constructor(options: PolicyOptions, logger: Logger) {
    this.#options = options;
    this.#logger = logger;
  }

  /** @throws RivuletError `bad-option` when the file is missing or invalid. */
  static async open(options: PolicyOptions, logger: Logger): Promise<Policies> {
    const policies = new Policies(options, logger);
    const { policyFile } = options;
    if (policyFile !== undefined) policies.#load(await bytesOf(policyFile), policyFile);
    return policies;
  }

  /** `site` is a `Caller.site`. */
  policyOf(site: string): SitePolicy {
    return this.#table.policyOf(site);
  }

  /** Why the file's present content is not in force; undefined when it is. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Calls `onChange` after each change, and polls the file, until `close`. */
  watch(onChange: () => void, pollMs = POLL_MS): void {
    this.#onChange = onChange;
    if (this.#options.policyFile !== undefined) this.#pollAfter(pollMs);
  }

  close(): void {
    clearTimeout(this.#poll);
    this.#poll = undefined;
    this.#onChange = () => {};
  }

  /** @throws RivuletError `bad-option`; nothing changes then. */
  set(given: SitePolicies): void {
    this.#use(checkPolicies(given));
  }

  /** Puts the file in force, changed or not. False when there is none or it is invalid; the policies then stay. */
  reload(): Promise<boolean> {
    return this.#read("always");
  }

  #pollAfter(pollMs: number): void {
    this.#poll = setTimeout(async () => {
      await this.#read("if-changed");
      if (this.#poll) this.#pollAfter(pollMs);
    }, pollMs).unref();
  }

  #read(when: "always" | "if-changed"): Promise<boolean> {
    const { policyFile } = this.#options;
    if (policyFile === undefined) return Promise.resolve(false);
    const result = this.#reading.then(async () => {
      const known = when === "always" ? undefined : this.#bytes;
      try {
        this.#bytes = undefined;
        const bytes = await bytesOf(policyFile);
        this.#bytes = bytes;
        if (!known?.equals(bytes)) this.#load(bytes, policyFile);
      } catch (error) {
        this.#fail(error instanceof Error ? error.message : String(error));
      }
      return this.#problem === undefined;
    });
    this.#reading = result;
    return result;
  }

  #load(bytes: Buffer, path: string): void {
    const policies = readPolicyFile(bytes, path);
    this.#bytes = bytes;
    this.#problem = undefined;
    this.#use(policies);
  }

  #fail(problem: string): void {
    if (problem !== this.#problem)
      this.#logger.error({ problem }, "The policy file cannot be used; the previous policy stays in force.");
    this.#problem = problem;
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

/** Opens the path each time, and so follows renames and symbolic links. */
async function bytesOf(path: string): Promise<Buffer> {
  try {
    const file = await stat(path);
    // Reading a pipe may never end.
    if (!file.isFile()) throw new Error("it is not a regular file");
    if (file.size > MAX_FILE_BYTES) throw new Error("it is larger than 1 MiB");
    return await readFile(path);
  } catch (cause) {
    // Without the system call and its path, so that one fault has one message.
    const why = (cause instanceof Error ? cause.message : String(cause)).replace(/, \w+ '.*'$/s, "");
    throw badOption(`The policy file ${path} cannot be read: ${why}.`, { cause });
  }
}
