import type { ConditionPolicy, Conditions } from "../platform/conditions.ts";
import { MAX_CHUNK_BYTES } from "../protocol/limits.ts";
import type { Account } from "./account.ts";
import type { CheckedOptions } from "./options.ts";
import type { PagePolicy } from "./plugins/policy/page-policy.ts";

/** Whether a page currently exchanges data with peers, and what limits that. */
export interface Sharing {
  /** Whether it downloads from peers. */
  readonly downloads: boolean;
  /** Whether it uploads to peers. */
  readonly uploads: boolean;
  /** The options and policies that switch something off. Empty while nothing runs; `state` and `error` then say why. */
  readonly because: readonly SharingPolicy[];
}

export type SharingPolicy =
  | keyof ConditionPolicy
  | "consent"
  | "upload"
  | "uploadSlots"
  | "maxUploadBytes"
  | "site-policy"
  | "site-group"
  | "control-group"
  | "dry-run";

interface SharingParts {
  readonly conditions: Conditions;
  readonly options: CheckedOptions;
  readonly account: Account;
  readonly policy: PagePolicy;
}

export function sharingOf(parts: SharingParts): Sharing {
  const { conditions, policy } = parts;
  const because = ownLimits(parts);
  const limit = policy.limit ?? policy.uploadLimit;
  if (limit) because.push(limit);
  const downloads = conditions.sharingLimit !== "no-peers" && policy.connects;
  return { downloads, uploads: because.length === 0, because };
}

/** Whether the page uploads, or will once its audience has reached `minViewers`. */
export function maySeed(parts: SharingParts): boolean {
  return parts.policy.seeds && ownLimits(parts).length === 0;
}

function ownLimits({ conditions, options, account }: SharingParts): SharingPolicy[] {
  const because: SharingPolicy[] = [...conditions.because];
  if (!options.upload) because.push("upload");
  if (options.uploadSlots === 0) because.push("uploadSlots");
  const { uploadedBytes = 0 } = account.totals;
  // Not even one more chunk may be sent.
  if (uploadedBytes + MAX_CHUNK_BYTES > options.maxUploadBytes) because.push("maxUploadBytes");
  return because;
}
