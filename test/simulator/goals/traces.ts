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
  readonly goals?: Readonly<Record<string, Goal>>;
}

const WORLDS: readonly TracedWorld[] = [
  { name: "slow-links", about: "slow links", settings: { links: "slow", kbit: SLOW_KBIT } },
  {
    name: "only-slow-links",
    about: "slow links, and nobody else",
    settings: { links: "slow", kbit: SLOW_KBIT },
    steadyShare: 0,
    // The first viewers take their links for a full origin, and try peers once.
    goals: { extraStalledSeconds: "≤ 10" },
  },
  {
    name: "bursty-links",
    about: "bursty links",
    settings: { links: "bursty" },
    goals: { offload: "≥ 0.35" },
  },
  {
    name: "step-live",
    about: "links that become fast",
    settings: { links: "step" },
    goals: { offload: "≥ 0.45" },
  },
  {
    name: "step-vod",
    about: "links that become fast, on demand",
    settings: { links: "step", video: "vod" },
    goals: { offload: "≥ 0.6" },
  },
];

/** Playback on uneven links, beside the plain player's. */
export const TRACE_GOALS: readonly GoalWorld[] = WORLDS.map(({ name, about, settings, goals, ...world }) => ({
  name,
  about: `viewers on ${about}`,
  cpuSeconds: 40,
  run() {
    const run = (hasPeers: boolean) =>
      SEEDS.map((seed) => runTraces({ seed, viewers: 12, hasPeers, ...world }, settings));
    return withGoals(tracedMetrics(run(true), run(false)), {
      extraStalledSeconds: "≤ 5",
      kbitOverNone: "≥ 0.97",
      ...goals,
    });
  },
}));
