import type { AudienceStatus } from "../audience/status.ts";

/** The body of `/status.json`. Its format is public. */
export interface StatusBody extends AudienceStatus {
  /** Why the responding process could not load the policy file; it keeps the last valid one. */
  readonly policyError?: string;
}
