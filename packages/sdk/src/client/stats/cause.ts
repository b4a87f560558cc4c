import type { OriginReason } from "../../engine/io.ts";
import type { FallbackReason } from "../../protocol/signaling/report.ts";

/** What a request itself shows of why it went to the origin. The page's situation may overrule it; see `FallbackClassifier`. */
export type Cause = Extract<
  FallbackReason,
  "alone" | "not-on-peers" | "too-early" | "too-slow" | "too-small" | "not-listed"
>;

/** The cause of each kind of origin request. Undefined: that of the resource's previous request. */
export const CAUSES = {
  small: "too-small",
  "no-peers": "too-early",
  "not-on-peers": "not-on-peers",
  "not-connected-yet": "too-early",
  takeover: "too-slow",
  unmeasured: "too-early",
  deadline: "too-slow",
  "small-range": "not-on-peers",
  "urgent-range": "too-slow",
  "low-bandwidth": "too-slow",
  changed: "not-listed",
  "bad-hashes": "not-listed",
  failed: undefined,
  bypassed: undefined,
} as const satisfies Record<OriginReason, Cause> & Record<string, Cause | undefined>;

/** The engine's reasons for an origin request, and those of requests that bypass it. */
export type TransferReason = keyof typeof CAUSES;

/** True if no number of peers would have saved these bytes. */
export function isUnshareable(cause: Cause): boolean {
  return cause === "too-small" || cause === "not-listed";
}
