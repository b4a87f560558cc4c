import { mean } from "../audience/measure.ts";
import { scenarioResult } from "../audience/report.ts";
import { runTraces, type TracedResult } from "../audience/traces-world.ts";
import type { Metric, Scenario } from "../tool/scenario.ts";

export const traces: Scenario = {
  name: "traces",
  about:
    "viewers on slow, bursty or stepping downlinks, generated or recorded, beside a third on steady ones",
  peers: 12,
  run({ seed, peers, settings, progress }) {
    const run = (hasPeers: boolean) => runTraces({ seed, viewers: peers, hasPeers }, settings);
    const plain = run(false);
    progress(0.2, "with peers");
    const shared = run(true);
    return scenarioResult(tracedMetrics([shared], [plain]), { "with peers": shared.all, without: plain.all });
  },
};

/** Of the same seeds with Rivulet and without. */
export function tracedMetrics(shared: readonly TracedResult[], plain: readonly TracedResult[]): Metric[] {
  const meanOf = (runs: typeof shared, name: "stalls" | "stalledSeconds" | "kbit" | "offload") =>
    mean(runs.map((run) => run[name]));
  const sumOf: typeof meanOf = (runs, name) => runs.length * meanOf(runs, name);
  const stalledSecondsNone = sumOf(plain, "stalledSeconds");
  return [
    { name: "stalls", value: sumOf(shared, "stalls"), meaning: "of the viewers on traces together" },
    { name: "stallsNone", value: sumOf(plain, "stalls"), meaning: "the same without Rivulet" },
    { name: "stalledSeconds", value: sumOf(shared, "stalledSeconds"), meaning: "how long those lasted" },
    { name: "stalledSecondsNone", value: stalledSecondsNone, meaning: "the same without Rivulet" },
    {
      name: "extraStalledSeconds",
      value: sumOf(shared, "stalledSeconds") - 1.1 * stalledSecondsNone,
      goal: "≤ 5",
      meaning: "beyond 1.1 × the time without Rivulet",
    },
    { name: "kbit", value: meanOf(shared, "kbit"), meaning: "their mean video bit rate" },
    { name: "kbitNone", value: meanOf(plain, "kbit"), meaning: "the same without Rivulet" },
    {
      name: "kbitOverNone",
      value: meanOf(shared, "kbit") / meanOf(plain, "kbit"),
      goal: "≥ 0.97",
      meaning: "÷ that without Rivulet",
    },
    { name: "offload", value: meanOf(shared, "offload"), meaning: "of their bytes" },
  ];
}
