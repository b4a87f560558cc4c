import { type EventSettings, FULL_ORIGIN_KBIT } from "../audience/event-world.ts";
import { runWorld } from "../audience/jobs.ts";
import type { ShowResult } from "../audience/measure.ts";
import type { Metric } from "../tool/scenario.ts";
import { HD_KBIT } from "../video/playlist.ts";
import type { GoalWorld } from "./goal-world.ts";
import { showMetrics } from "./show-metrics.ts";

function runEvent(viewers: number, settings: EventSettings, hasPeers = true): ShowResult {
  return runWorld({ world: "event", programme: "live", seed: 1, viewers, hasPeers, settings });
}

function keepsBitRate(shared: ShowResult, plain: ShowResult): Metric {
  return {
    name: "kbitOverNone",
    value: shared.meanMbit / plain.meanMbit,
    goal: "≥ 0.99",
    meaning: "mean bit rate ÷ that without Rivulet",
  };
}

/** Live streams with ABR, from their first viewer's first request. */
export const EVENT_GOALS: readonly GoalWorld[] = [
  {
    name: "event",
    about: "200 viewers join within a minute, on an origin for ten",
    cpuSeconds: 100,
    run: () =>
      showMetrics(runEvent(200, { kbit: FULL_ORIGIN_KBIT }), {
        offload: "≥ 0.9",
        topShare: "≥ 0.9",
        stallRatio: "≤ 0.01",
      }),
  },
  {
    name: "event-hd",
    about: "200 viewers of HD video, on a fast origin",
    cpuSeconds: 450,
    run() {
      const settings = { kbit: HD_KBIT, originMbit: 4000 };
      const [shared, plain] = [runEvent(200, settings), runEvent(200, settings, false)];
      return [
        ...showMetrics(shared, { offload: "≥ 0.95", requestRatio: "≤ 0.42", stalls: "= 0" }),
        keepsBitRate(shared, plain),
      ];
    },
  },
  {
    name: "event-mixed",
    about: "200 viewers of HD video in mixed homes, on a fast origin",
    cpuSeconds: 150,
    run: () =>
      showMetrics(runEvent(200, { kbit: HD_KBIT, originMbit: 4000, homes: "mixed" }), {
        offload: "≥ 0.8",
        requestRatio: "≤ 0.6",
      }),
  },
  {
    name: "event-far",
    about: "30 viewers far from each other, on a fast origin",
    cpuSeconds: 35,
    run: () =>
      showMetrics(runEvent(30, { kbit: FULL_ORIGIN_KBIT, homes: "far", originMbit: 200 }), {
        offload: "> 0.15",
        topShare: "≥ 0.8",
        stallRatio: "= 0",
      }),
  },
  {
    name: "evening",
    about: "five viewers of 4 Mbit/s on uneven links and fading Wi-Fi",
    cpuSeconds: 5,
    run() {
      const result = runWorld({ world: "evening", programme: "live", seed: 4, viewers: 5, hasPeers: true });
      return showMetrics(result, { offload: "≥ 0.62", requestRatio: "≤ 0.65" });
    },
  },
];
