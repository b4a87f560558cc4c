// Goodput and CPU time between two browsers, against a bare RTCDataChannel.
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { positiveInteger, readArguments, someOf } from "./support/arguments.ts";
import { limitBandwidth } from "./support/bandwidth-limit.ts";
import { bareTransfer, WARM_UP_BYTES } from "./support/bare-channel.ts";
import { type EngineHost, PairStage, SETTLE_MS } from "./support/pair-stage.ts";
import { fieldName, medianAndRange, metric, printTable } from "./support/results.ts";
import { type Cost, costSummary, countCost, describeCost } from "./support/transfer-cost.ts";
import { inTurn } from "./support/turns.ts";

const BYTES = 64_000_000;
const KINDS = ["bare", "rivulet", "inPage"] as const;
const USAGE = `npm run bench -- pair [ROUNDS] [OPTIONS]: five rounds by default.
Options:
  --only NAME,…  compare only rivulet or inPage with the bare channel
  --line MBIT    limit the bandwidth, in a separate network namespace (Linux, as root)`;

interface Round {
  readonly mbPerSecond: number;
  readonly cost: Cost;
}

const { rounds, kinds, lineMbit } = readArguments(() => {
  const options = { only: { type: "string" }, line: { type: "string" } } as const;
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  return {
    rounds: positiveInteger(positionals[0] ?? "5"),
    kinds: someOf(values.only && `bare,${values.only}`, KINDS),
    lineMbit: values.line === undefined ? undefined : positiveInteger(values.line),
  };
}, USAGE);

async function main(): Promise<void> {
  if (lineMbit !== undefined) await limitBandwidth(lineMbit);
  const pair = await PairStage.open(BYTES);
  const results = { bare: [] as Round[], rivulet: [] as Round[], inPage: [] as Round[] };
  try {
    for (let round = 0; round < rounds; round++) {
      for (const kind of inTurn(kinds, round)) {
        const result = await (kind === "bare" ? bareRound(pair) : rivuletRound(pair, kind));
        results[kind].push(result);
        console.log(
          `round ${round + 1}, ${kind}: ${result.mbPerSecond.toFixed(1)} MB/s, ${describeCost(result.cost)}`,
        );
      }
    }
  } finally {
    await pair.close();
  }
  const summary = { bench: "pair", bytes: BYTES, rounds, lineMbit };
  const rows = kinds.map((kind) => {
    const rates = results[kind].map(({ mbPerSecond }) => mbPerSecond);
    const ratios = rates.map((rate, round) => rate / (results.bare[round]?.mbPerSecond ?? 0));
    const costs = results[kind].map(({ cost }) => cost);
    Object.assign(summary, metric(fieldName(kind, "mbPerSecond"), rates), costSummary(kind, costs));
    if (kind !== "bare") Object.assign(summary, metric(fieldName(kind, "goodputRatio"), ratios));
    const ends = [costs.map(({ sending }) => sending), costs.map(({ receiving }) => receiving)];
    return [
      kind,
      medianAndRange(rates, 1),
      medianAndRange(ratios),
      ...ends.map((end) => medianAndRange(end, 0)),
    ];
  });
  printTable(["", "MB/s", "÷ bare", "sender, s/GB", "receiver, s/GB"], rows);
  console.log(JSON.stringify(summary));
}

/** Pieces are kept in memory, as the bare channel writes nothing either. */
async function rivuletRound(pair: PairStage, host: EngineHost): Promise<Round> {
  const { seeder, viewer } = await pair.connect(host, "memory");
  const counted = countCost(pair.sender, pair.receiver);
  const elapsedMs = await pair.fetchFromPeer(viewer);
  const cost = counted(BYTES);
  await viewer.close();
  await seeder.close();
  return { mbPerSecond: BYTES / 1000 / elapsedMs, cost };
}

async function bareRound(pair: PairStage): Promise<Round> {
  const sender = await pair.page(pair.sender);
  const receiver = await pair.page(pair.receiver);
  await pause(SETTLE_MS);
  const counted = countCost(pair.sender, pair.receiver);
  const elapsedMs = await bareTransfer({ sender, receiver, bytes: BYTES });
  const cost = counted(BYTES + WARM_UP_BYTES);
  await sender.close();
  await receiver.close();
  return { mbPerSecond: BYTES / 1000 / elapsedMs, cost };
}

await main();
