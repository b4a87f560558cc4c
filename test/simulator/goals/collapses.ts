import { second } from "#sdk/base/time.ts";
import { eventWorld, FULL_ORIGIN_KBIT } from "../audience/event-world.ts";
import { measure } from "../audience/measure.ts";
import { Show } from "../audience/show.ts";
import { type AudienceWorld, worldOf } from "../audience/worlds.ts";
import { MBIT } from "../scenarios.ts";
import type { Metric } from "../tool/scenario.ts";
import { SD_KBIT } from "../video/playlist.ts";
import type { GoalWorld } from "./goal-world.ts";

const SEEDS = 10;
const HUNDRED = { viewers: 100, hasPeers: true };

function worstStalls(worldFor: (seed: number) => AudienceWorld): Metric[] {
  const ratios = Array.from({ length: SEEDS }, (_, at) => {
    const world = worldFor(at + 1);
    return measure(new Show(world), world.span).stallRatio;
  });
  const value = Math.max(...ratios);
  const meaning = `time stalled ÷ time watched, in seed ${ratios.indexOf(value) + 1}, the worst of ${SEEDS}`;
  return [{ name: "stallRatio", value, goal: "< 0.01", meaning }];
}

/** On a full origin, each fallback delays the copy that all others wait for. An audience then collapses in some seeds only. */
export const COLLAPSE_GOALS: readonly GoalWorld[] = [
  {
    name: "no-collapse",
    about: "100 viewers on an origin for five",
    cpuSeconds: 350,
    run: () => worstStalls((seed) => eventWorld({ ...HUNDRED, seed }, { kbit: FULL_ORIGIN_KBIT })),
  },
  {
    name: "no-collapse-low-latency",
    about: "100 viewers of low-latency video on an origin of 110 Mbit/s",
    cpuSeconds: 270,
    run: () =>
      worstStalls((seed) => ({
        ...worldOf({
          ...HUNDRED,
          world: "internet",
          programme: "low-latency",
          seed,
          settings: { kbit: SD_KBIT },
          measuredMs: 16 * second,
        }),
        origin: { upBytesPerSecond: 110 * MBIT, packets: { queueMs: 100, loss: 0 } },
      })),
  },
];
