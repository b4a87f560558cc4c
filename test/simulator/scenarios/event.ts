import { CONTAINER } from "../audience/event-world.ts";
import { runWorlds } from "../audience/jobs.ts";
import type { ShowResult } from "../audience/measure.ts";
import { scenarioResult } from "../audience/report.ts";
import { percentile } from "../tool/percentile.ts";
import type { Scenario } from "../tool/scenario.ts";

const UNLIMITED_MBIT = 100_000;

export const event: Scenario = {
  name: "event",
  about: "a live stream with ABR from its first second, on an origin for a twentieth of the audience",
  peers: 1000,
  async run({ seed, peers, event, progress }) {
    const world = { world: "event", programme: "live", seed, viewers: peers, event } as const;
    const [shared, plain, unlimited] = await runWorlds(
      [
        { ...world, hasPeers: true },
        { ...world, hasPeers: false },
        { ...world, hasPeers: false, event: { ...event, originMbit: UNLIMITED_MBIT } },
      ],
      progress,
    );
    const both = (name: string, meaning: string, of: (result: ShowResult) => number, goal?: string) => [
      { name, meaning, value: of(shared), ...(goal && { goal }) },
      { name: `${name}None`, meaning: "the same without Rivulet", value: of(plain) },
    ];
    const metrics = [
      {
        name: "offload",
        value: shared.offloadFromStart,
        goal: "≥ 0.9",
        meaning: "1 − segment bytes from the origin ÷ bytes loaded by players",
      },
      ...both("topShare", "video loaded in the best rendition, by duration", (one) => one.topShare, "≥ 0.9"),
      ...both(
        "stalledShare",
        "time stalled ÷ time watched",
        (one) => one.stallRatio,
        `≤ ${(unlimited.stallRatio + 0.01).toFixed(3)}`,
      ),
      {
        name: "stalledShareUnlimited",
        value: unlimited.stallRatio,
        meaning: "without Rivulet, on an unlimited origin",
      },
      ...both("kbit", "mean video bit rate", (one) => (1000 * one.meanMbit) / CONTAINER),
      ...both("startMs", "median time to first frame", (one) => percentile(one.startsMs, 0.5)),
    ];
    return scenarioResult(metrics, { "with peers": shared, without: plain });
  },
};
