// Main-thread load while 100 MB arrive: long tasks, CPU time and dropped frames, against plain fetch.
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Page } from "puppeteer-core";
import { Pace } from "../test/support/test-origin-pace.ts";
import { positiveInteger, readArguments, someOf } from "./support/arguments.ts";
import { PairStage, readFile, SETTLE_MS } from "./support/pair-stage.ts";
import { fieldName, medianAndRange, metric, printTable, sum } from "./support/results.ts";
import { type ThreadLoad, watchThread } from "./support/thread-watch.ts";
import { inTurn } from "./support/turns.ts";

const BYTES = 100_000_000;
/** Plain `fetch` gets 100 Mbit/s. Without a limit it would be done before an animation has many frames. */
const PLAIN_PACE = new Pace(0, 12_500_000);
const KINDS = ["plain", "rivulet", "inPage"] as const;
type Kind = (typeof KINDS)[number];
const USAGE = `npm run bench -- main-thread [ROUNDS] [--only NAME,…]: by default three rounds of ${KINDS.join(", ")}.`;

interface Round {
  readonly receiving: ThreadLoad;
  /** Undefined where the origin sends. */
  readonly sending: ThreadLoad | undefined;
  readonly mbPerSecond: number;
}

const { rounds, kinds } = readArguments(() => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { only: { type: "string" } },
  });
  return { rounds: positiveInteger(positionals[0] ?? "3"), kinds: someOf(values.only, KINDS) };
}, USAGE);

async function main(): Promise<void> {
  let isPlain = false;
  const pair = await PairStage.open(BYTES, { paceOf: () => (isPlain ? PLAIN_PACE : undefined) });
  const results = new Map(kinds.map((kind) => [kind, { still: [] as Round[], animated: [] as Round[] }]));
  try {
    for (let round = 0; round < rounds; round++) {
      for (const [kind, { still, animated }] of inTurn([...results], round)) {
        isPlain = kind === "plain";
        // An animation costs CPU time itself, so CPU time is measured without one.
        still.push(await measure(pair, kind, false));
        animated.push(await measure(pair, kind, true));
        console.log(
          `round ${round + 1}, ${kind}: ${describe(still.at(-1))}; animated: ${describe(animated.at(-1))}`,
        );
      }
    }
  } finally {
    await pair.close();
  }
  const summary = { bench: "main-thread", bytes: BYTES, rounds };
  const rows = [...results].map(([kind, { still, animated }]) => {
    const all = [...still, ...animated];
    const longTasks = sum(
      all.map(({ receiving, sending }) => receiving.longTasks + (sending?.longTasks ?? 0)),
    );
    const series = {
      threadPercent: still.map(({ receiving }) => 100 * receiving.share),
      threadMs: still.map(({ receiving }) => receiving.threadMs),
      sendingThreadPercent: still.flatMap(({ sending }) => (sending ? [100 * sending.share] : [])),
      droppedFramesPercent: animated.map(({ receiving }) => 100 * (receiving.droppedShare ?? Number.NaN)),
      mbPerSecond: still.map(({ mbPerSecond }) => mbPerSecond),
    };
    Object.assign(summary, { [fieldName(kind, "longTasks")]: longTasks });
    for (const [name, values] of Object.entries(series))
      Object.assign(summary, metric(fieldName(kind, name), values));
    return [kind, longTasks, ...Object.values(series).map((values) => medianAndRange(values, 1))];
  });
  printTable(["", "long tasks", "thread, %", "thread, ms", "sender's, %", "dropped frames, %", "MB/s"], rows);
  console.log(JSON.stringify(summary));
}

async function measure(pair: PairStage, kind: Kind, animates: boolean): Promise<Round> {
  const { seeder, viewer } = kind === "plain" ? await plainPage(pair) : await pair.connect(kind, "indexeddb");
  const sent = seeder && (await watchThread(seeder, false));
  const received = await watchThread(viewer, animates);
  const elapsedMs = seeder
    ? await pair.fetchFromPeer(viewer)
    : (await readFile(viewer, "video.bin")).elapsedMs;
  const round = {
    receiving: await received(),
    sending: await sent?.(),
    mbPerSecond: BYTES / 1000 / elapsedMs,
  };
  await viewer.close();
  await seeder?.close();
  return round;
}

async function plainPage(pair: PairStage): Promise<{ seeder?: Page; viewer: Page }> {
  const viewer = await pair.page(pair.receiver);
  await pause(SETTLE_MS);
  return { viewer };
}

function describe(round: Round | undefined): string {
  if (!round) return "";
  const { longTasks, share, droppedShare } = round.receiving;
  const load =
    droppedShare === undefined
      ? `${(100 * share).toFixed(1)} % of the thread`
      : `${(100 * droppedShare).toFixed(1)} % of frames dropped`;
  return `${round.mbPerSecond.toFixed(1)} MB/s, ${longTasks} long tasks, ${load}`;
}

await main();
