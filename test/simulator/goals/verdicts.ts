import { isDifference, runsWith } from "../../support/signaling/verdict-runs.ts";
import type { GoalWorld } from "./goal-world.ts";

const RUNS = 40;
const HOURS = 168;

/** The status page's comparison of visits with and without peers. */
export const VERDICT_GOALS: readonly GoalWorld[] = [
  {
    name: "verdicts",
    about: `equal groups of visits, compared twice an hour for a week; ${RUNS} seeds`,
    cpuSeconds: 65,
    run: () =>
      [
        { sites: 1, controlShare: 0.5 },
        { sites: 3, controlShare: 0.05 },
      ].map((world) => ({
        name: `falseAlarms${world.sites}`,
        value: runsWith(RUNS, { ...world, hours: HOURS }, isDifference) / RUNS,
        goal: "≤ 0.05",
        meaning: `runs with a difference in any view; ${world.sites} sites, control share ${world.controlShare}`,
      })),
  },
];
