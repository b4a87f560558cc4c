import { setTimeout as sleep } from "node:timers/promises";
import { startSignalingServer } from "@rivulet/signaling";
import type { Coturn } from "../../../test/support/coturn.ts";
import type { BrowserName } from "../browsers.ts";
import { type Network, SERVER_ADDRESS } from "../internet/network.ts";
import { openBrowser } from "./browser.ts";
import type { Case } from "./cases.ts";
import { closeServerPorts, ROUTERS } from "./routers.ts";
import type { PageState, ReportingSite } from "./site.ts";

const STUN_PORTS = [3478, 3479] as const;
/** Past a dial's timeout and its diagnosis. */
const DIAGNOSED_MS = 22_000;
/** Past the NAT probe's timeout, and a second try. */
const PROBED_MS = 7_000;
const START_MS = 40_000;

interface Stage {
  readonly network: Network;
  readonly site: ReportingSite;
  readonly coturn: Coturn;
  readonly browser: BrowserName;
}

export interface Outcome extends Pick<Case, "kinds" | "outcome" | "allocations"> {
  readonly connectMs: number | undefined;
}

/** One visitor waits. Another arrives, and then opens a second page. */
export async function natRound(name: string, given: Case, stage: Stage): Promise<Outcome> {
  const { network, site, coturn, browser } = stage;
  const { routers, ports, hasTurn } = given;
  closeServerPorts(ports === "unset" ? [] : STUN_PORTS.slice(ports));
  const server = await startSignalingServer({
    ...{ host: SERVER_ADDRESS, port: 0, logLevel: "error", stunPort: STUN_PORTS[0] },
    ...(ports !== "unset" && { stunAltPort: STUN_PORTS[1] }),
    ...(hasTurn && { turnUrls: [coturn.url("tcp")], turnSecret: coturn.secret, turnWithoutTokens: true }),
  });
  const url = (page: string) => site.url(`${name}-${page}`, server.url);
  const until = async (page: string, isDone: (state: PageState) => boolean): Promise<PageState> => {
    for (const end = Date.now() + START_MS + DIAGNOSED_MS; Date.now() < end; await sleep(50)) {
      const state = site.states.get(`${name}-${page}`);
      if (state?.error) throw new Error(`${name}: ${state.error}`);
      if (state && isDone(state)) return state;
    }
    throw new Error(
      `${name}: the ${page} page is stuck: ${JSON.stringify(site.states.get(`${name}-${page}`))}`,
    );
  };
  const counts = [coturn.allocations];

  const closeWaiting = await openBrowser(browser, network.addHome(ROUTERS[routers[0]]), url("waiting"));
  await until("waiting", ({ isLoaded }) => isLoaded);
  const closeArriving = await openBrowser(browser, network.addHome(ROUTERS[routers[1]]), url("first"));
  await until("first", ({ nat, peers, ageMs }) =>
    peers > 0 ? nat !== undefined || ageMs > PROBED_MS : nat === "symmetric" || ageMs > DIAGNOSED_MS,
  );
  const probedAt = Date.now() + PROBED_MS;
  const waiting = await until("waiting", ({ nat }) => nat !== undefined || Date.now() > probedAt);
  const first = await until("first", () => true);
  counts.push(coturn.allocations);
  site.next.set(`${name}-first`, url("next"));
  const next = await until("next", ({ peers, ageMs }) => peers > 0 || ageMs > PROBED_MS);
  counts.push(coturn.allocations);

  await Promise.all([closeWaiting(), closeArriving()]);
  await server.close();
  const [before = 0, between = 0, after = 0] = counts;
  return {
    kinds: [waiting.nat ?? "unknown", first.nat ?? "unknown"],
    outcome: next.peers > 0 ? "connected" : next.offers > 0 ? "failed" : "not dialled",
    ...(hasTurn && { allocations: [between - before, after - between] }),
    connectMs: next.connectMs,
  };
}
