import type { IncomingMessage } from "node:http";
import { minute } from "#sdk/base/time.ts";
import { isProbe } from "#test/support/test-origin-log.ts";
import { Pace } from "#test/support/test-origin-pace.ts";

/** For an origin's `paceOf`: not even the headers come while the test runs. */
export const HELD = new Pace(30 * minute, undefined);

/** The Service Worker serves a file only once the origin has confirmed it by such a request. */
export function isValidation({ method, headers }: Pick<IncomingMessage, "method" | "headers">): boolean {
  return method === "HEAD" || isProbe(headers.range);
}
