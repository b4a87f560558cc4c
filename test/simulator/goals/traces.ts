import type { EventSettings } from "../audience/event-world.ts";
import { runTraces } from "../audience/traces-world.ts";
import { tracedMetrics } from "../scenarios/traces.ts";
import type { Goal } from "../tool/goal.ts";
import { type GoalWorld, withGoals } from "./goal-world.ts";

const SEEDS = [1, 2, 3];
const SLOW_KBIT = [300, 750, 1200, 1850, 2850, 4300];

interface TracedWorld {
  readonly name: string;
  readonly about: string;
  readonly settings: EventSettings;
  readonly steadyShare?: number;
  readonly offload?: Goal;
}

const WORLDS: readonly TracedWorld[] = [
  { name: "slow-links", about: "slow links", settings: { links: "slow", kbit: SLOW_KBIT } },
  {
    name: "only-slow-links",
    about: "slow links, and nobody else",
    settings: { links: "slow", kbit: SLOW_KBIT },
    steadyShare: 0,
  },
  { name: "bursty-links", about: "bursty links", settings: { links: "bursty" }, offload: "≥ 0.15" },
  { name: "step-live", about: "links that become fast", settings: { links: "step" }, offload: "≥ 0.3" },
  {
    name: "step-vod",
    about: "links that become fast, on demand",
    settings: { links: "step", video: "vod" },
    offload: "≥ 0.5",
  },
];

/** Playback on uneven links, beside the plain player's. */
export const TRACE_GOALS: readonly GoalWorld[] = WORLDS.map(
  ({ name, about, settings, offload, ...world }) => ({
    name,
    about: `viewers on ${about}`,
    cpuSeconds: 40,
    run() {
      const run = (hasPeers: boolean) =>
        SEEDS.map((seed) => runTraces({ seed, viewers: 12, hasPeers, ...world }, settings));
      return withGoals(tracedMetrics(run(true), run(false)), {
        extraStalledSeconds: "≤ 5",
        kbitOverNone: "≥ 0.97",
        ...(offload && { offload }),
      });
    },
  }),
);
