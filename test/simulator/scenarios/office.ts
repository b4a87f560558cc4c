import { second } from "#sdk/base/time.ts";
import { runWorlds } from "../audience/jobs.ts";
import { mean, type ShowResult } from "../audience/measure.ts";
import { scenarioResult } from "../audience/report.ts";
import { SITE_VIEWERS, streamBytesPerSecond, type WorldName } from "../audience/worlds.ts";
import type { Metric, Scenario } from "../tool/scenario.ts";

/** For each site, what came in over its link ÷ one stream in the best rendition. */
export function siteCopies({ siteBytes, spanMs }: ShowResult, world: WorldName): number[] {
  return siteBytes.map((bytes) => (bytes * second) / spanMs / streamBytesPerSecond(world));
}

export const office: Scenario = {
  name: "office",
  about: `a live stream in sites of ${SITE_VIEWERS} viewers, each behind a link that carries ten streams`,
  peers: 10 * SITE_VIEWERS,
  async run({ seed, peers, settings, progress }) {
    const world = {
      world: "office",
      programme: "live",
      seed,
      viewers: peers,
      settings,
      hasPeers: true,
    } as const;
    const [shared, plain] = await runWorlds([world, { ...world, hasPeers: false }], progress);
    const copies = siteCopies(shared, world);
    const metrics: Metric[] = [
      {
        name: "copiesPerSite",
        value: mean(copies),
        goal: "≤ 1.5",
        meaning: "streams over a site's link, once all have joined",
      },
      { name: "copiesWorstSite", value: Math.max(...copies), meaning: "the same for the worst site" },
      {
        name: "offloadFromStart",
        value: shared.offloadFromStart,
        meaning: "including the two minutes of joining",
      },
      { name: "stalls", value: shared.stalls, goal: "= 0", meaning: "of all viewers together" },
      {
        name: "stalledShareNone",
        value: plain.stalledShare,
        goal: "> 0.5",
        meaning: "viewers who stall without peers",
      },
      { name: "meanMbit", value: shared.meanMbit, meaning: "the bit rate played" },
      { name: "meanMbitNone", value: plain.meanMbit, meaning: "the same without peers" },
    ];
    return scenarioResult(metrics, { "with peers": shared, without: plain });
  },
};
