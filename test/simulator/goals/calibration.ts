import { mean } from "../audience/measure.ts";
import { liveRound, vodRound } from "../internet-rounds.ts";
import type { Metric } from "../tool/scenario.ts";
import type { GoalWorld } from "./goal-world.ts";

/** Copies that four Chromium viewers cost in `npm run bench -- internet vod,live`. */
const IN_BROWSERS = [
  { programme: "vod", round: vodRound, copies: { city: 1.16, continent: 1.97, far: 3.06 } },
  { programme: "live", round: liveRound, copies: { city: 1, continent: 1.21, far: 3.14 } },
];
const PROFILES = ["city", "continent", "far"] as const;
/** Under packet loss, seeds differ by up to a quarter. */
const SEEDS = Array.from({ length: 24 }, (_, at) => at + 1);

/** These hold the simulator to what browsers have measured. */
export const CALIBRATION_GOALS: readonly GoalWorld[] = IN_BROWSERS.map(({ programme, round, copies }) => ({
  name: `calibration-${programme}`,
  about: `four viewers of ${programme} video cost as many copies as four browsers; means of ${SEEDS.length} seeds`,
  cpuSeconds: 50,
  run: () =>
    PROFILES.map(
      (profile): Metric => ({
        name: `${profile}OverBrowsers`,
        value: mean(SEEDS.map((seed) => round(profile, { seed }).copies)) / copies[profile],
        goal: "0.85 to 1.15",
        meaning: `simulated copies ÷ the browsers' ${copies[profile]}`,
      }),
    ),
}));
