import { median } from "../../../test/support/median.ts";
import { RedisServer } from "../../../test/support/redis-server.ts";
import { medianAndRange, metric, rounded } from "../results.ts";
import { SERVER_CORE } from "./children.ts";
import type { WatchResult } from "./load-commands.ts";
import { startLoad } from "./load-process.ts";
import type { Outcome } from "./outcome.ts";
import { NO_LIMITS, startServer, type TestServer } from "./servers.ts";
import type { SignalingBenchOptions } from "./signaling-options.ts";
import { errorCount } from "./tally.ts";

const PROCESSES = 3;
/** Every swarm has members at every process, few enough that a response lists a good part of them. */
const SWARM = 30;
const PER_ADDRESS = 500;
/** Announces of each peer, so that a member that is still listed is seen within a moment. */
const ANNOUNCE_EACH_MS = 400;
/** By then the traffic that joining causes is over. */
const KILL_AFTER_MS = 4000;
const WINDOW_MS = 16_000;
/** A peer that was listed neither before nor after says nothing about being forgotten. */
const LISTED_AT_LEAST = 10;

/** Three processes share their swarms over Redis; one is killed while everybody announces. */
export async function clusterCase({ runs, servers, sizes }: SignalingBenchOptions): Promise<Outcome> {
  const head = ["process killed", "listed until, ms", "p99 before", "p99 after", "disturbed"];
  const title = `${PROCESSES} processes over Redis with ${sizes.clusterPeers} peers each, one killed`;
  if (!servers.includes("rivulet")) return { title, head, rows: [], fields: {}, doubts: [] };
  const results: WatchResult[] = [];
  for (let run = 0; run < runs; run++) results.push(await clusterRound(sizes.clusterPeers));
  const p99 = (side: "before" | "after") => results.map((result) => result[side].p99Ms);
  return {
    title,
    head,
    rows: [
      [
        "rivulet, /",
        medianAndRange(results.map(({ goneMs }) => goneMs)),
        medianAndRange(p99("before")),
        medianAndRange(p99("after")),
        Math.max(...results.map(disturbed)),
      ],
    ],
    fields: {
      ...metric(
        "clusterGoneMs",
        results.map(({ goneMs }) => goneMs),
      ),
      clusterDisturbed: Math.max(...results.map(disturbed)),
      clusterP99MsBefore: rounded(median(p99("before"))),
      clusterP99MsAfter: rounded(median(p99("after"))),
    },
    doubts: results.flatMap((result) => [
      ...(result.listedBefore < LISTED_AT_LEAST
        ? [`cluster: other processes' members were listed only ${result.listedBefore} times before the kill.`]
        : []),
      ...(disturbed(result) > 0 ? [`cluster: ${JSON.stringify(result)}`] : []),
    ]),
  };
}

/** Errors of the clients of the processes that were not killed. */
function disturbed({ before, after, unanswered }: WatchResult): number {
  return errorCount(before) + errorCount(after) + before.closed + after.closed + unanswered;
}

async function clusterRound(peersEach: number): Promise<WatchResult> {
  const redis = await RedisServer.start({ core: SERVER_CORE });
  const load = startLoad();
  const servers: TestServer[] = [];
  try {
    for (let no = 0; no < PROCESSES; no++)
      servers.push(await startServer("rivulet", { flags: [...NO_LIMITS, "--redis-url", redis.url] }));
    const swarms = Math.ceil((PROCESSES * peersEach) / SWARM);
    const shape = { swarmSize: SWARM, swarms, perAddress: PER_ADDRESS, protocol: "rivulet" } as const;
    for (const [no, { port }] of servers.entries())
      await load.run<"open">({
        type: "open",
        crowd: { ...shape, port, first: no * peersEach, count: peersEach },
      });
    return await load.run<"watch">({
      type: "watch",
      everyMs: ANNOUNCE_EACH_MS,
      windowMs: WINDOW_MS,
      doomed: { first: (PROCESSES - 1) * peersEach, count: peersEach },
      killPid: servers.at(-1)?.pid ?? 0,
      killAfterMs: KILL_AFTER_MS,
    });
  } finally {
    await load.end();
    for (const server of servers) await server.kill();
    await redis.dispose();
  }
}
