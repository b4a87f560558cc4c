import type { ContentId } from "../../base/ids.ts";
import type { ConditionPolicy } from "../../platform/conditions.ts";
import type { VisitGroup } from "../../protocol/signaling/report.ts";
import type { CheckedOptions } from "../options.ts";
import type { Account } from "../stats/account.ts";
import type { PageConditions } from "./page-conditions.ts";
import type { Switches } from "./switches.ts";
import { uploadLimits } from "./upload-limits.ts";

/** Whether a page currently exchanges data with peers, and what limits that. */
export interface Sharing {
  /** Whether it downloads from peers. */
  readonly downloads: boolean;
  /** Whether it uploads to peers. */
  readonly uploads: boolean;
  /** The options and policies that limit either. Empty while nothing runs; `state` and `error` then say why. */
  readonly because: readonly SharingPolicy[];
}

/** See docs/privacy.md#sharing-restrictions. */
export type SharingPolicy =
  | keyof ConditionPolicy
  | "consent"
  | "cpu"
  | "bandwidth"
  | "peers"
  | "upload"
  | "uploadSlots"
  | "maxUploadBytes"
  | "maxUploadRatio"
  | "site-policy"
  | "site-group"
  | "control-group"
  | "dry-run";

export type PolicyReason = "site-policy" | "site-group" | "control-group" | "dry-run";

/** What the site's policy means for this visit. It only restricts: the options and the visitor's conditions apply besides. */
export interface Policy {
  readonly group: VisitGroup;
  readonly audience: { readonly size: number; readonly hasOthers: boolean };
  /** Whether the page joins its swarms at the signaling server. */
  readonly announces: boolean;
  /** Whether the page offers its pieces, if only to an audience that is still to come. */
  readonly seeds: boolean;
  /** Whether the page may have peer connections. */
  readonly connects: boolean;
  /** Why it may have none. */
  readonly limit: PolicyReason | undefined;
  /** Why it may not upload. */
  readonly uploadLimit: PolicyReason | undefined;
  /** Why bytes come from the origin, if the policy is the cause. It is not for a page that is alone anyway. */
  readonly reason: PolicyReason | undefined;
  /** Whether the page may meet peers in a swarm, or without one: in any. A swarm of unknown size counts as too small. */
  admits(swarm?: ContentId): boolean;
  /** Calls the listener when any of the above has changed. Returns a function that removes it. */
  onChange(listener: () => void): () => void;
}

interface SharingParts {
  readonly conditions: PageConditions;
  readonly options: CheckedOptions;
  readonly switches: Switches;
  readonly account: Account;
  readonly policy: Policy;
}

export function sharingOf(parts: SharingParts, isAtUploadRatio: boolean): Sharing {
  const { conditions, policy } = parts;
  const because = ownLimits(parts);
  if (isAtUploadRatio) because.push("maxUploadRatio");
  const limit = policy.limit ?? policy.uploadLimit;
  if (limit) because.push(limit);
  const downloads = conditions.sharingLimit !== "no-peers" && !conditions.isBandwidthLow && policy.connects;
  const uploads = because.length === 0;
  if (conditions.cpuLimit === "slow-uploads") because.push("cpu");
  return { downloads, uploads, because };
}

/** Whether the page uploads, or will once it has loaded more or its audience has reached `minViewers`. */
export function maySeed(parts: SharingParts): boolean {
  return parts.policy.seeds && ownLimits(parts).length === 0;
}

function ownLimits({ conditions, options, switches, account }: SharingParts): SharingPolicy[] {
  const because: SharingPolicy[] = uploadLimits(
    { ...options, upload: switches.upload },
    {
      device: conditions,
      isBandwidthLow: conditions.isBandwidthLow,
      isCpuBusy: conditions.cpuLimit === "no-uploads" || conditions.cpuLimit === "no-peers",
      uploadedBytes: account.totals.uploadedBytes,
    },
  );
  return switches.peers ? because : ["peers", ...because];
}
