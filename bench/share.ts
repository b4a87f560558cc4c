// File sharing: throughput and sender upload against WebTorrent.
import { openShareStage, type ShareStage } from "../test/support/pages/share-stage.ts";
import { limitBandwidth } from "./support/bandwidth-limit.ts";
import { crowdCase } from "./support/share/crowd-case.ts";
import { type Case, type ShareBenchOptions, shareBenchOptions } from "./support/share/options.ts";
import { pairCase } from "./support/share/pair-case.ts";

type Run = (stage: ShareStage, options: ShareBenchOptions) => Promise<Record<string, unknown>>;

const RUNS: Readonly<Record<Case, Run>> = {
  pair: pairCase,
  crowd: crowdCase,
};

async function main(): Promise<void> {
  const options = shareBenchOptions();
  const { lineMbit } = options;
  if (lineMbit !== undefined) await limitBandwidth(lineMbit);
  const stage = await openShareStage();
  const summary: Record<string, unknown> = {};
  try {
    for (const name of options.cases) Object.assign(summary, await RUNS[name](stage, options));
  } finally {
    await stage.close();
  }
  console.log(JSON.stringify({ bench: "share", rounds: options.rounds, lineMbit, ...summary }));
}

await main();
