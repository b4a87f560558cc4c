import { second } from "#sdk/base/time.ts";
import { measureCatalogue, offloadOf } from "../catalogue/measure.ts";
import { TITLE_CAUSES, type TitleCause } from "../catalogue/title-bytes.ts";
import { catalogueWorld, TITLES } from "../catalogue/world.ts";
import { MBIT } from "../scenarios.ts";
import { percentile } from "../tool/percentile.ts";
import type { Metric, Scenario } from "../tool/scenario.ts";

export const catalogue: Scenario = {
  name: "catalogue",
  about: `a VOD site in its steady state: ${TITLES} titles by Zipf's law, mixed homes, viewers who leave early`,
  peers: 1000,
  run({ seed, peers, settings, progress }) {
    const plan = catalogueWorld({ seed, viewers: peers }, settings);
    const { all, halves, startsMs, uploads, pages } = measureCatalogue(plan, (share) =>
      progress(share, `${TITLES} titles`),
    );
    const spanMs = plan.span.untilMs - plan.span.fromMs;
    const engines = pages.filter(({ hasEngine }) => hasEngine);
    const metrics: Metric[] = [
      { name: "offload", value: offloadOf(all), meaning: "1 − origin egress ÷ bytes loaded by players" },
      {
        name: "requestRatio",
        value: (all.originRequests + all.serviceRequests) / all.loadedSegments,
        meaning: "CDN requests of viewers and of the manifest service ÷ segments loaded by players",
      },
      {
        name: "serviceRatio",
        value: all.serviceRequests / all.loadedSegments,
        meaning: "those of the service alone",
      },
      {
        name: "signedRatio",
        value: (all.originRequests + all.signedServiceRequests) / all.loadedSegments,
        meaning: "the first of these with signed URLs",
      },
      {
        name: "offloadBound",
        value: all.boundBytes / all.loadedBytes,
        meaning: "the share that an online, reachable, uploading viewer had played",
      },
      ...(Object.keys(TITLE_CAUSES) as TitleCause[]).map((cause) => ({
        name: cause,
        value: all[cause] / all.loadedBytes,
        meaning: `from the origin: ${TITLE_CAUSES[cause]}`,
      })),
      ...(["FirstHalf", "SecondHalf"] as const).flatMap((name, at) => {
        const totals = halves[at as 0 | 1];
        return [
          { name: `offload${name}`, value: offloadOf(totals), meaning: "in that half of the time" },
          { name: `bound${name}`, value: totals.boundBytes / totals.loadedBytes, meaning: "its bound" },
        ];
      }),
      {
        name: "offloadTopTitle",
        value: 1 - all.topOriginBytes / all.topLoadedBytes,
        meaning: "of the most popular title",
      },
      { name: "kbit", value: (8 * all.loadedBytes) / all.loadedMs, meaning: "mean bit rate" },
      {
        name: "stalledShare",
        value: all.stalledMs / (peers * spanMs),
        meaning: "time stalled ÷ time watched",
      },
      { name: "firstFrameMs", value: percentile(startsMs, 0.5), meaning: "median" },
      ...Object.entries({ Median: 0.5, P90: 0.9, Busiest: 1 }).map(([name, share]) => ({
        name: `uploadMbit${name}`,
        value: percentile(uploads, share) / MBIT,
        meaning: "Mbit/s, of the viewers who may upload and stay for the measured time",
      })),
      {
        name: "engineShare",
        value: engines.length / pages.length,
        meaning: "open pages that run the engine",
      },
      {
        name: "engineForWatched",
        value: engines.filter(({ hasMetPeer }) => !hasMetPeer).length / pages.length,
        meaning: "open pages that run it only because a peer wanted a watched title",
      },
    ];
    return {
      metrics,
      completed: "First frame shown",
      completions: [{ name: "with peers", values: startsMs }],
      load: [
        {
          name: "with peers",
          values: halves.map((one) => (2 * second * one.originBytes) / spanMs),
        },
      ],
      loadEveryMs: spanMs / 2,
      steps: all.steps,
      stepMs: 0,
    };
  },
};
