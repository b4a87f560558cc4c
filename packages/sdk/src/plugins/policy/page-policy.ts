import { attempt } from "../../base/attempt.ts";
import { Emitter } from "../../base/emitter.ts";
import type { ContentId } from "../../base/ids.ts";
import type { Random } from "../../base/random.ts";
import type { PageStorage } from "../../client/page-storage.ts";
import { CohortAssignment } from "../../client/policy/cohort.ts";
import type { Policy, PolicyReason } from "../../client/policy/sharing.ts";
import { decodeSitePolicy, OPEN_POLICY, type SitePolicy } from "../../protocol/signaling/policy.ts";
import type { VisitGroup } from "../../protocol/signaling/report.ts";
import { Audience } from "./audience.ts";

/** Until the signaling server has sent a policy, that of the visitor's last page holds. */
export class PagePolicy implements Policy {
  /** Call `review` after a change. */
  readonly audience = new Audience();
  readonly #cohort: CohortAssignment;
  readonly #storage: PageStorage | undefined;
  readonly #emitter = new Emitter<{ change: undefined }>();
  #site: SitePolicy;
  #isTooSmall = false;
  #emitted: string;

  /** `storage`: undefined where nothing may outlive the page. */
  constructor(random: Random, storage?: PageStorage, cohort = new CohortAssignment(random, storage)) {
    this.#cohort = cohort;
    this.#storage = storage;
    const stored = storage?.read("site policy");
    this.#site = (stored && attempt(() => decodeSitePolicy(JSON.parse(stored)))) || OPEN_POLICY;
    this.#emitted = this.#summary;
  }

  get site(): SitePolicy {
    return this.#site;
  }

  get group(): VisitGroup {
    return this.#cohort.groupUnder(this.#site);
  }

  get announces(): boolean {
    return this.group !== "off" && this.group !== "control";
  }

  get seeds(): boolean {
    return this.announces && this.group !== "dry-run" && this.#site.uploads;
  }

  get connects(): boolean {
    return this.limit === undefined;
  }

  get limit(): PolicyReason | undefined {
    const { group } = this;
    if (group === "control") return "control-group";
    if (group === "dry-run") return group;
    if (this.#site.bySiteGroup === "mode") return "site-group";
    return group === "off" || this.#isTooSmall ? "site-policy" : undefined;
  }

  get uploadLimit(): PolicyReason | undefined {
    if (this.#site.uploads) return undefined;
    return this.#site.bySiteGroup === "uploads" ? "site-group" : "site-policy";
  }

  get reason(): PolicyReason | undefined {
    if (!this.announces) return this.limit;
    if (!this.audience.hasOthers) return undefined;
    return this.#isTooSmall ? "site-policy" : (this.uploadLimit ?? this.limit);
  }

  admits(swarm?: ContentId): boolean {
    return this.connects && this.#isEnough(swarm ? this.audience.of(swarm) : this.audience.size);
  }

  onChange(listener: () => void): () => void {
    return this.#emitter.on("change", listener);
  }

  /** Takes the signaling server's policy. False if it is the one in force. */
  adopt(site: SitePolicy): boolean {
    this.#storage?.write("site policy", isSame(site, OPEN_POLICY) ? undefined : JSON.stringify(site));
    if (isSame(site, this.#site)) return false;
    this.#site = site;
    return true;
  }

  /** Call after `adopt`, and after a change of `audience`. */
  review(): void {
    // Connections are not closed on a count that a response in flight may correct.
    if (this.#isEnough(this.audience.size)) this.#isTooSmall = false;
    else if (this.audience.isSettled) this.#isTooSmall = true;
    if (this.#summary === this.#emitted) return;
    this.#emitted = this.#summary;
    this.#emitter.emit("change", undefined);
  }

  get #summary(): string {
    return [this.group, this.limit, this.reason, this.uploadLimit, this.admits()].join();
  }

  #isEnough(members: number): boolean {
    return Math.max(1, members) >= this.#site.minViewers;
  }
}

function isSame(a: SitePolicy, b: SitePolicy): boolean {
  return (Object.keys({ ...a, ...b }) as (keyof SitePolicy)[]).every((field) => a[field] === b[field]);
}
