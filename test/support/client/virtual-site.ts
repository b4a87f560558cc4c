import type { TestContext } from "node:test";
import { sleep } from "#sdk/platform/timers.ts";
import { Pace } from "../test-origin-pace.ts";
import { serveInMemory } from "./memory-fetch.ts";
import { openSite, type Site } from "./site.ts";
import { useVirtualTime } from "./virtual-time.ts";

/** As `openSite`, in virtual time and without sockets. Peers take no time, and the origin a millisecond. */
export async function openVirtualSite(
  ...[t, more, originOptions]: Parameters<typeof openSite>
): Promise<Site> {
  useVirtualTime(t);
  const pace = new Pace(1, undefined, { now: () => performance.now(), sleep });
  const site = await openSite(t, more, { ...originOptions, paceOf: () => pace });
  serveInMemory(t, site.origin.server);
  return { ...site, origin: { ...site.origin, pace } };
}

/** Opens a site that has a real signaling server in virtual time. Only that server's connections are sockets. */
export function inVirtualTime<Options extends unknown[], Opened extends Pick<Site, "origin">>(
  open: (t: TestContext, ...options: Options) => Promise<Opened>,
): typeof open {
  return async (t, ...options) => {
    useVirtualTime(t, { hasSockets: true });
    const site = await open(t, ...options);
    serveInMemory(t, site.origin.server);
    return site;
  };
}
