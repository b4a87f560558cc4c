import { seededRandom } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import { eveningWorld } from "../audience/evening-world.ts";
import { measure } from "../audience/measure.ts";
import { Show } from "../audience/show.ts";
import type { Visit } from "../audience/viewers.ts";
import type { GoalWorld } from "./goal-world.ts";

const SEEDS = 20;
const SPAN = { fromMs: 0, untilMs: 90 * second };
const STAY_MS = { least: 2 * second, most: 24 * second };
const PAUSE_MS = 8 * second;

/** The origin's bytes for two seats of `evening`. Each viewer plays in a rendition of its own choice, and every second one pauses before it leaves. */
function originBytes(seed: number, hasPeers: boolean): number {
  const world = eveningWorld({ seed, viewers: 2, hasPeers });
  const random = seededRandom(seed);
  const visits: Visit[] = [];
  const pauses = new Map<Visit, number>();
  for (const seat of new Set(world.visits.map(({ viewer }) => viewer)))
    for (let joinsAt = random.next() * STAY_MS.least; joinsAt < SPAN.untilMs;) {
      const stopsAt = joinsAt + STAY_MS.least + random.next() * (STAY_MS.most - STAY_MS.least);
      const leavesAt = stopsAt + (visits.length % 2) * PAUSE_MS;
      const viewer = { ...seat, maxRendition: seat.maxRendition - Number(random.next() < 1 / 4) };
      const visit = { viewer, joinsAt, watchedMs: 0, leavesAt, vanishes: false };
      visits.push(visit);
      pauses.set(visit, stopsAt);
      joinsAt = leavesAt;
    }
  const show = new Show({ ...world, visits });
  // The engine is not told of the pause.
  for (const [visit, at] of pauses)
    show.world.queue.at(at, () => show.players.find((one) => one.visit === visit)?.player.stop());
  return measure(show, SPAN).totals.originBytes;
}

export const SHORT_VISIT_GOALS: readonly GoalWorld[] = [
  {
    name: "short-visits",
    about: "two live viewers at a time, who switch, pause and leave within 24 s",
    cpuSeconds: 20,
    run: () => [
      {
        name: "originOverNone",
        value: Math.max(
          ...Array.from({ length: SEEDS }, (_, at) => originBytes(at + 1, true) / originBytes(at + 1, false)),
        ),
        goal: "≤ 1",
        meaning: `origin egress ÷ that without Rivulet, in the worst of ${SEEDS} seeds`,
      },
    ],
  },
];
