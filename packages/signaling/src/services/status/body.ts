import type { ServiceStatus } from "../../monitoring/counts.ts";
import type { AudienceStatus } from "../../monitoring/status.ts";

/** The body of `/status.json`. Its format is public. */
export interface StatusBody extends AudienceStatus {
  /** Why the responding process could not load the policy file; it keeps the last valid one. */
  readonly policyError?: string;
  /** The manifest service of the responding process, if it runs one. */
  readonly service?: ServiceStatus;
}
