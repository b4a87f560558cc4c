import { catalogue } from "../scenarios/catalogue.ts";
import { type GoalWorld, noProgress, withGoals } from "./goal-world.ts";

export const CATALOGUE_GOALS: readonly GoalWorld[] = [
  {
    name: "catalogue",
    about: "100 viewers of a VOD site seed the titles that they have watched, from 2 GiB",
    cpuSeconds: 30,
    async run() {
      const settings = { watched: "on", quotaMib: 2048, seconds: 60 } as const;
      const { metrics } = await catalogue.run({ seed: 1, peers: 100, settings, progress: noProgress });
      return withGoals(metrics, { offload: "≥ 0.18", requestRatio: "≤ 1.05", stalledShare: "= 0" });
    },
  },
];
