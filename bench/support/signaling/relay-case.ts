import { median } from "../../../test/support/median.ts";
import { metric } from "../results.ts";
import { doubtsOf } from "./announce-case.ts";
import type { LoopResult } from "./load-commands.ts";
import { startLoad } from "./load-process.ts";
import { many, type Outcome, percent, ratios } from "./outcome.ts";
import { NO_LIMITS, type ServerName, startServer } from "./servers.ts";
import type { SignalingBenchOptions } from "./signaling-options.ts";

const SWARM = 100;
const PER_ADDRESS = 500;
/** Messages in flight for each connection. */
const DEPTH = 1;
const CONTESTANTS: readonly ServerName[] = ["rivulet", "echo"];

/** Relayed `introduce` messages per second, against a bare `ws` echo server. */
export async function relayCase({ runs, sizes, servers }: SignalingBenchOptions): Promise<Outcome> {
  const contestants = CONTESTANTS.filter((name) => servers.includes(name));
  const results = new Map<ServerName, LoopResult[]>(contestants.map((name) => [name, []]));
  const doubts: string[] = [];
  for (let run = 0; run < runs; run++)
    for (const name of contestants) {
      const result = await relayRound(name, sizes);
      results.get(name)?.push(result);
      doubts.push(...doubtsOf(`relay, ${name}`, result));
    }
  const rates = (name: ServerName) => (results.get(name) ?? []).map((of) => of.relayed / of.seconds);
  /** Per second of the server's CPU time, which does not depend on other programs on its core. */
  const busyRates = (name: ServerName) =>
    (results.get(name) ?? []).map((of) => of.relayed / of.seconds / of.serverBusy);
  return {
    title: `Messages of 1 kB relayed between pairs, ${sizes.relays} connections`,
    head: ["server", "messages/s", "per CPU second", "server", "load"],
    rows: [...results].map(([name, of]) => [
      name,
      many(rates(name)),
      many(busyRates(name)),
      percent(median(of.map(({ serverBusy }) => serverBusy))),
      percent(median(of.map(({ loadBusy }) => loadBusy))),
    ]),
    fields: {
      ...metric("relayRatio", ratios(rates("rivulet"), rates("echo"))),
      ...metric("relayBusyRatio", ratios(busyRates("rivulet"), busyRates("echo"))),
      ...metric("relayedPerSecond", rates("rivulet")),
      ...metric("echoedPerSecond", rates("echo")),
    },
    doubts,
  };
}

async function relayRound(
  name: ServerName,
  { relays, warmupMs, windowMs }: SignalingBenchOptions["sizes"],
): Promise<LoopResult> {
  const server = await startServer(name, { flags: NO_LIMITS });
  const load = startLoad();
  try {
    const protocol = name === "echo" ? "bare" : "rivulet";
    const shape = { swarmSize: SWARM, perAddress: PER_ADDRESS };
    await load.run<"open">({
      type: "open",
      crowd: { protocol, count: relays, first: 0, port: server.port, ...shape },
    });
    return await load.run<"loop">({ type: "loop", warmupMs, windowMs, serverPid: server.pid, depth: DEPTH });
  } finally {
    await load.end();
    await server.kill();
  }
}
