import { medianAndRange, metric } from "../results.ts";
import { startLoad } from "./load-process.ts";
import { many, type Outcome, type Row, ratios } from "./outcome.ts";
import { NO_LIMITS, startServer } from "./servers.ts";
import type { SignalingBenchOptions, Sizes } from "./signaling-options.ts";
import { errorCount } from "./tally.ts";

const TIMES = 10;
const PER_ADDRESS = 500;
const PATHS = [
  { protocol: "rivulet", path: "/", field: "Rivulet" },
  { protocol: "tracker", path: "/announce", field: "Tracker" },
] as const;

interface Cost {
  /** The server's CPU time per announce. */
  readonly microseconds: number;
  /** For one peer. Resident memory moves by more than 200 peers take. */
  readonly heapBytes: number;
  /** Invalid responses and closed connections. */
  readonly faults: number;
}

/** What an announce and a peer cost in one swarm, and in one that is ten times as large. */
export async function growthCase({ runs, sizes }: SignalingBenchOptions): Promise<Outcome> {
  const rows: Row[] = [];
  const doubts: string[] = [];
  const fields: Record<string, unknown> = {};
  for (const { protocol, path, field } of PATHS) {
    const small = { peers: sizes.swarmPeers, costs: [] as Cost[] };
    const large = { peers: TIMES * sizes.swarmPeers, costs: [] as Cost[] };
    for (let run = 0; run < runs; run++) {
      // Concurrently on one core: a shared machine's speed varies between two runs by more than the effect measured.
      const meet = meetingOf(2);
      await Promise.all(
        [small, large].map(async ({ peers, costs }) =>
          costs.push(await costIn(peers, { protocol, sizes, meet })),
        ),
      );
    }
    for (const { peers, costs } of [small, large]) {
      const times = costs.map(({ microseconds }) => microseconds);
      rows.push([
        `${peers} on ${path}`,
        medianAndRange(times, 1),
        many(costs.map(({ heapBytes }) => heapBytes)),
      ]);
      if (costs.some(({ faults }) => faults > 0))
        doubts.push(`growth, ${peers} on ${path}: there were invalid responses or closed connections.`);
    }
    const growth = (of: keyof Cost) =>
      ratios(
        large.costs.map((cost) => cost[of]),
        small.costs.map((cost) => cost[of]),
      );
    Object.assign(fields, metric(`growthOfTime${field}`, growth("microseconds")));
    Object.assign(fields, metric(`growthOfMemory${field}`, growth("heapBytes")));
  }
  const head = ["peers", "µs per announce", "heap per peer, bytes"];
  return { title: "One swarm, and one ten times as large", head, rows, fields, doubts };
}

/** A barrier: the returned function resolves once it has been called this many times. */
function meetingOf(count: number): () => Promise<void> {
  const waiting: (() => void)[] = [];
  return () =>
    new Promise((resolve) => {
      if (waiting.push(resolve) === count) for (const each of waiting) each();
    });
}

interface Setting {
  readonly protocol: (typeof PATHS)[number]["protocol"];
  readonly sizes: Sizes;
  /** Waits until the other swarm is ready too. */
  readonly meet: () => Promise<void>;
}

async function costIn(count: number, { protocol, sizes, meet }: Setting): Promise<Cost> {
  const { swarmPeers, warmupMs, windowMs } = sizes;
  const server = await startServer("rivulet", { flags: NO_LIMITS });
  const [earlier, measured] = [startLoad(), startLoad()];
  try {
    const crowd = { protocol, port: server.port, perAddress: PER_ADDRESS, announces: true } as const;
    const loop = { type: "loop", serverPid: server.pid, depth: 1 } as const;
    // Another swarm warms up first and stays, so that compiled code does not count as peers' memory.
    await earlier.run<"open">({
      type: "open",
      crowd: { ...crowd, first: 1_000_000, count: swarmPeers, swarmSize: swarmPeers },
    });
    await earlier.run<"loop">({ ...loop, warmupMs: 0, windowMs: warmupMs });
    const before = await server.memory();
    await measured.run<"open">({ type: "open", crowd: { ...crowd, first: 0, count, swarmSize: count } });
    await meet();
    const result = await measured.run<"loop">({ ...loop, warmupMs: 2 * warmupMs, windowMs: windowMs / 2 });
    const after = await server.memory();
    return {
      microseconds: (result.seconds * result.serverBusy * 1e6) / result.replies,
      heapBytes: (after.heapBytes - before.heapBytes) / count,
      faults: errorCount(result) + result.closed,
    };
  } finally {
    await earlier.end();
    await measured.end();
    await server.kill();
  }
}
