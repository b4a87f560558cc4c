import { medianAndRange, metric } from "../results.ts";
import type { Protocol } from "./load-commands.ts";
import { startLoad } from "./load-process.ts";
import type { Outcome, Row } from "./outcome.ts";
import { NO_LIMITS, startServer, type TestServer } from "./servers.ts";
import type { SignalingBenchOptions } from "./signaling-options.ts";
import { type Subject, subjectsOf } from "./subjects.ts";

const SEED = 5;
/** Messages between two checks that the server is alive. */
const BATCH = 16;
/** The first part fills the server's caches and does not count as growth. */
const WARMUP_PART = 0.1;
/** After this many crashes the server is not started again. */
const MOST_CRASHES = 10;
/** Batch size while looking for the message that crashes the server. */
const SINGLE = 1;

interface Round {
  readonly sent: number;
  readonly crashes: number;
  /** The first message that crashed a server, and its number. */
  readonly fatal: { readonly no: number; readonly text: string; readonly error: string } | undefined;
  readonly closed: number;
  /** Resident memory at the end ÷ that after the warm-up; only for a server that survived. */
  readonly memoryRatio: number | undefined;
}

/** A corpus of malformed messages, half-open sockets, and clients that do not read. */
export async function hostileCase({ servers, sizes }: SignalingBenchOptions): Promise<Outcome> {
  const rows: Row[] = [];
  const fields: Record<string, unknown> = {};
  const doubts: string[] = [];
  const ours: Round[] = [];
  for (const subject of subjectsOf(servers)) {
    const round = await hostileRound(subject, sizes.hostileMessages);
    if (subject.server === "rivulet") ours.push(round);
    else {
      fields.bittorrentTrackerHostileCrashes = round.crashes;
      fields.bittorrentTrackerDiesAtMessage = round.fatal?.no;
    }
    const ratio = round.memoryRatio === undefined ? "–" : medianAndRange([round.memoryRatio]);
    rows.push([subject.name, round.sent, round.crashes, round.closed, ratio]);
    if (round.fatal) {
      const { no, text, error } = round.fatal;
      doubts.push(`hostile, ${subject.name} crashed at message ${no}, ${text.slice(0, 200)}: ${error}`);
    }
  }
  if (ours.length > 0) {
    fields.hostileCrashes = ours.reduce((total, { crashes }) => total + crashes, 0);
    const grown = ours.flatMap(({ memoryRatio }) => memoryRatio ?? []);
    if (grown.length > 0) Object.assign(fields, metric("hostileMemoryRatio", [Math.max(...grown)]));
  }
  return {
    title: "Hostile messages, beside half-open sockets and slow readers",
    head: ["server", "sent", "crashes", "connections closed", "memory ÷ before"],
    rows,
    fields,
    doubts,
  };
}

async function hostileRound({ server: name, protocol }: Subject, count: number): Promise<Round> {
  // Without rate limits, because the server does not parse messages that it refuses for their rate.
  let server = await startServer(name, { flags: NO_LIMITS });
  let before: number | undefined;
  let crashes = 0;
  let closed = 0;
  let at = 0;
  let fatal: Round["fatal"];
  try {
    while (at < count && crashes < MOST_CRASHES) {
      const isWarm = at >= count * WARMUP_PART;
      if (isWarm && before === undefined && crashes === 0) before = (await server.memory()).rssBytes;
      const until = isWarm ? count : Math.round(count * WARMUP_PART);
      // After a crash the same messages are sent one by one, to find the one that causes it.
      const batch = crashes === 0 ? BATCH : SINGLE;
      const result = await send(server, { protocol, from: at, count: until - at, batch });
      closed += result.closed;
      if (result.isAlive) {
        at += result.sent;
        continue;
      }
      crashes += 1;
      await server.ended;
      if (batch === SINGLE && !fatal)
        fatal = { no: at + result.sent, text: result.last.at(-1) ?? "", error: lastWords(server) };
      at += crashes === 1 ? Math.max(0, result.sent - BATCH) : result.sent;
      server = await startServer(name, { flags: NO_LIMITS });
    }
    const after = before === undefined || crashes > 0 ? undefined : (await server.memory()).rssBytes;
    const memoryRatio = after === undefined || before === undefined ? undefined : after / before;
    return { sent: at, crashes, fatal, closed, memoryRatio };
  } finally {
    await server.kill();
  }
}

async function send(
  { port }: TestServer,
  part: {
    readonly protocol: Protocol;
    readonly from: number;
    readonly count: number;
    readonly batch: number;
  },
) {
  const load = startLoad();
  try {
    return await load.run<"hostile">({ type: "hostile", port, seed: SEED, ...part });
  } finally {
    await load.end();
  }
}

/** The error message of a crash, without the stack. */
function lastWords(server: TestServer): string {
  const lines = server.stderr().split("\n");
  return lines.find((line) => /Error/.test(line)) ?? lines.at(-1) ?? "";
}
