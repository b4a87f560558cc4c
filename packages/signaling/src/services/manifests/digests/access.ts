import { minute, second } from "@rivulet/sdk/protocol";
import type { CommonParts } from "../origin/common-parts.ts";

/** The next broadcast may begin at any time, so a stream is served unchecked for no longer than this. */
export const RECHECK_MS = second / 2;
/** How long the origin's consent to one live segment holds for the next ones. */
const ADMISSION_MS = 2 * minute;
/** A ticket ends at random between these times after that consent, so that those who joined together do not return together. */
const TICKET_MS = { least: 3 * minute, most: 4.5 * minute };

/**
 * Why a viewer may have hashes without a new request to the origin.
 *
 * - `same-url`: the origin has served this very URL. `maxAgeMs` is that of the lookup's `Terms`.
 * - `unchanged-map`: likewise for a VOD segment that no player waits for, while the origin map has the same bytes.
 * - `same-signature`: it has served two other files with this signature, and a probe would cost a whole segment.
 * - `admission`, `ticket`: it has served one of a live track's newest segments. `jitter` is between 0 and 1.
 */
export type Grounds = (
  | { readonly by: "same-url"; readonly maxAgeMs: number }
  | { readonly by: "unchanged-map" | "same-signature" | "admission" }
  | { readonly by: "ticket"; readonly jitter: number }
) & {
  /** When the origin accepted that request. */
  readonly acceptedAtMs: number | undefined;
  /** When the viewer's signature and token expire, in ms since the epoch. */
  readonly expiries?: readonly (number | undefined)[];
};

/** How much longer the origin's consent holds. At 0 or below, the origin has to be asked. */
export function consentLeftMs(
  grounds: Grounds,
  { clock, options }: Pick<CommonParts, "clock" | "options">,
): number {
  const { acceptedAtMs = Number.NEGATIVE_INFINITY, expiries = [] } = grounds;
  return Math.min(
    acceptedAtMs + lifetimeMs(grounds, options.manifestMaxAgeMs) - clock.now(),
    ...expiries.map((expiresAt = Number.POSITIVE_INFINITY) => expiresAt - Date.now()),
  );
}

function lifetimeMs(grounds: Grounds, manifestMaxAgeMs: number): number {
  switch (grounds.by) {
    case "same-url":
      return grounds.maxAgeMs;
    case "unchanged-map":
    case "same-signature":
      return manifestMaxAgeMs;
    case "admission":
      return ADMISSION_MS;
    case "ticket":
      return TICKET_MS.least + grounds.jitter * (TICKET_MS.most - TICKET_MS.least);
  }
}
