import type { IncomingMessage } from "node:http";
import { Pace } from "../../test/support/test-origin-pace.ts";

export const ORIGIN_LATENCY_MS = 25;
const BYTES_PER_MBIT = 125_000;
/** Each press of "Open another viewer" makes up a host name. */
const MAX_HOSTS = 1000;

/**
 * Gives each viewer this bandwidth to the origin: unlimited, a server on the same machine would beat every peer. All viewers
 * have one address, so they are told apart by the name below `localhost` that they use.
 */
export function pacePerViewer(mbit: number): (request: Pick<IncomingMessage, "headers">) => Pace {
  const paces = new Map<string | undefined, Pace>();
  return ({ headers }) => {
    const host = headers.origin?.replace(/^.*\/\//, "") ?? headers.host;
    const pace = paces.get(host) ?? new Pace(ORIGIN_LATENCY_MS, mbit * BYTES_PER_MBIT);
    if (paces.size >= MAX_HOSTS) paces.clear();
    paces.set(host, pace);
    return pace;
  };
}
