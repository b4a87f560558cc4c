import { second } from "#sdk/base/time.ts";
import { eveningWorld } from "../audience/evening-world.ts";
import { eventWorld, FULL_ORIGIN_KBIT } from "../audience/event-world.ts";
import { mean, measure, type ShowResult, type Span } from "../audience/measure.ts";
import { Show, type ShowPlan } from "../audience/show.ts";
import { addSpell, type Spell } from "../audience/spell.ts";
import type { Goal } from "../tool/goal.ts";
import type { Metric } from "../tool/scenario.ts";
import type { GoalWorld } from "./goal-world.ts";

const RECOVERY_MS = 20 * second;
const MEASURED_MS = 40 * second;

interface Trial {
  readonly seeds: number;
  readonly during: Span;
  readonly kinds: readonly Spell["kind"][];
  readonly goals: Readonly<Record<"lostOffload" | "bitRate" | "stalls", Goal>>;
  planOf(seed: number, seconds: number): ShowPlan;
}

/** Means over the seeds, beside those without a spell. */
function spellMetrics({ seeds, during, kinds, goals, planOf }: Trial): Metric[] {
  const fromMs = during.untilMs + RECOVERY_MS;
  const span = { fromMs, untilMs: fromMs + MEASURED_MS };
  const run = (kind?: Spell["kind"]) => {
    const results = Array.from({ length: seeds }, (_, at) => {
      const seed = at + 1;
      const show = new Show(planOf(seed, span.untilMs / second));
      if (kind) addSpell(show, { ...during, kind }, seed);
      return measure(show, span);
    });
    const meanOf = (of: (result: ShowResult) => number) => mean(results.map(of));
    return {
      offload: meanOf((one) => one.offload),
      mbit: meanOf((one) => one.meanMbit),
      stalls: meanOf((one) => one.stalls),
    };
  };
  const calm = run();
  return kinds.flatMap((kind) => {
    const { offload, mbit, stalls } = run(kind);
    return [
      {
        name: `${kind} lostOffload`,
        value: calm.offload - offload,
        goal: goals.lostOffload,
        meaning: `from 20 s after the spell; ${calm.offload.toFixed(3)} without it`,
      },
      {
        name: `${kind} bitRate`,
        value: mbit / calm.mbit,
        goal: goals.bitRate,
        meaning: "in that time ÷ that without it",
      },
      {
        name: `${kind} stalls`,
        value: stalls - calm.stalls,
        goal: goals.stalls,
        meaning: "of all viewers in a whole run, beyond those without it",
      },
    ];
  });
}

/** As in the browser benchmark, at 3/8 of its rates. The first viewers stay, because a newcomer would hide their state. */
function stayingEvening(seed: number, seconds: number): ShowPlan {
  const world = eveningWorld(
    { seed, viewers: 5, hasPeers: true },
    { kbit: [300, 750, 1500], upMbit: 7.5, seconds },
  );
  const first = world.visits.filter(({ viewer }, at) => viewer !== world.visits[at - 1]?.viewer);
  return { ...world, visits: first.map((visit) => ({ ...visit, leavesAt: Number.POSITIVE_INFINITY })) };
}

/** What a bad time leaves behind. */
export const SPELL_GOALS: readonly GoalWorld[] = [
  {
    name: "spell",
    about: "the five viewers of evening, after 30 s of slow peers or starved pages",
    cpuSeconds: 240,
    run: () =>
      spellMetrics({
        // A mean of few seeds varies by more than the goals allow.
        seeds: 24,
        during: { fromMs: 20 * second, untilMs: 50 * second },
        kinds: ["slow-peers", "starved", "starved-hd"],
        goals: { lostOffload: "≤ 0.05", bitRate: "≥ 0.99", stalls: "≤ 0.7" },
        planOf: stayingEvening,
      }),
  },
  {
    name: "spell-full-origin",
    about: "six viewers on an origin for two, whom 20 s of the same scatter over the renditions",
    cpuSeconds: 70,
    run: () =>
      spellMetrics({
        seeds: 6,
        during: { fromMs: 50 * second, untilMs: 70 * second },
        kinds: ["slow-peers", "starved"],
        goals: { lostOffload: "≤ 0.17", bitRate: "≥ 0.7", stalls: "≤ 5" },
        planOf: (seed, seconds) =>
          eventWorld(
            { seed, viewers: 6, hasPeers: true },
            { kbit: FULL_ORIGIN_KBIT, originMbit: 3, seconds },
          ),
      }),
  },
];
