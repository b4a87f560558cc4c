import { minute, second } from "#sdk/base/time.ts";
import { ASSUMPTIONS, announcesPerSecond } from "../../../bench/support/capacity/assumptions.ts";
import { runWorld } from "../audience/jobs.ts";
import { mean, measure } from "../audience/measure.ts";
import { Show } from "../audience/show.ts";
import { withSlowLinks, worldOf } from "../audience/worlds.ts";
import { siteCopies } from "../scenarios/office.ts";
import { SD_KBIT } from "../video/playlist.ts";
import type { GoalWorld } from "./goal-world.ts";
import { showMetrics } from "./show-metrics.ts";

const USUAL = {
  world: "internet",
  programme: "live",
  seed: 1,
  viewers: 100,
  hasPeers: true,
  settings: { kbit: SD_KBIT },
  measuredMs: 16 * second,
} as const;

const HUNDRED_VIEWERS = [
  { name: "ideal-vod", world: "ideal", programme: "vod", offload: "≥ 0.98", cpuSeconds: 30 },
  { name: "ideal-live", world: "ideal", programme: "live", offload: "≥ 0.95", cpuSeconds: 30 },
  { name: "audience-vod", world: "internet", programme: "vod", offload: "≥ 0.75", cpuSeconds: 30 },
  { name: "audience-live", world: "internet", programme: "live", offload: "≥ 0.8", cpuSeconds: 30 },
  { name: "low-latency", world: "internet", programme: "low-latency", offload: "≥ 0.6", cpuSeconds: 30 },
] as const;

/** Audiences in a steady state. */
export const AUDIENCE_GOALS: readonly GoalWorld[] = [
  ...HUNDRED_VIEWERS.map(({ name, world, programme, offload, cpuSeconds }) => ({
    name,
    about: `100 viewers of ${programme} video in the ${world} world`,
    cpuSeconds,
    run: () => showMetrics(runWorld({ ...USUAL, world, programme }), { offload, stalls: "= 0" }),
  })),
  {
    name: "audience-small",
    about: "20 viewers of live video in the internet world",
    cpuSeconds: 5,
    run: () => showMetrics(runWorld({ ...USUAL, viewers: 20 }), { offload: "> 0.55", stalls: "= 0" }),
  },
  {
    name: "few-large",
    about: "14 live viewers on good links: an audience that is just large enough to split each segment",
    cpuSeconds: 5,
    run: () =>
      showMetrics(runWorld({ ...USUAL, world: "few", viewers: 14, settings: { seconds: 16 } }), {
        requestRatio: "≤ 1",
        stalls: "= 0",
      }),
  },
  {
    name: "office",
    about: "150 viewers behind a link that carries ten streams",
    cpuSeconds: 300,
    run() {
      const office = { ...USUAL, world: "office", viewers: 150 } as const;
      // Single seeds have 1.0 to 1.6 copies, and any change to the engine draws them anew.
      const shared = [1, 2, 3, 4].map((seed) => runWorld({ ...office, seed, measuredMs: 32 * second }));
      const plain = runWorld({ ...office, hasPeers: false });
      return [
        {
          name: "copies",
          value: mean(shared.flatMap((one) => siteCopies(one, office))),
          goal: "≤ 1.4",
          meaning: "streams over the link, once all have joined; mean of four seeds",
        },
        {
          name: "stalls",
          value: Math.max(...shared.map(({ stalls }) => stalls)),
          goal: "= 0",
          meaning: "of all viewers together, in the worst seed",
        },
        {
          name: "stalledShareNone",
          value: plain.stalledShare,
          goal: "> 0.5",
          meaning: "viewers who stall without peers",
        },
      ];
    },
  },
  {
    name: "first-frame",
    about: "300 viewers join within 8 s, with slow links among them",
    cpuSeconds: 30,
    run() {
      const startMs = (hasPeers: boolean) => {
        const world = worldOf({ ...USUAL, programme: "vod", seed: 3, viewers: 300, hasPeers });
        return mean(measure(new Show(world), { fromMs: 0, untilMs: 11 * second }).startsMs);
      };
      return [
        {
          name: "startOverNone",
          value: startMs(true) / startMs(false),
          goal: "0.99 to 1.01",
          meaning: "mean time to first frame ÷ that without peers",
        },
      ];
    },
  },
  {
    name: "low-latency-slow-links",
    about: "100 viewers of low-latency video, a few with uplinks of 0.3 to 1.8 Mbit/s",
    cpuSeconds: 30,
    run() {
      const world = worldOf({ ...USUAL, programme: "low-latency", seed: 3, measuredMs: 4 * second });
      return showMetrics(measure(new Show(withSlowLinks(world)), world.span), { stalls: "= 0" });
    },
  },
  {
    name: "signaling-load",
    about: "100 live viewers dial and announce as often as the capacity bench assumes",
    cpuSeconds: 250,
    run() {
      const span = { fromMs: minute, untilMs: 5 * minute };
      const world = worldOf({ ...USUAL, measuredMs: span.untilMs - 24 * second });
      const { totals, viewerMs } = measure(new Show(world), span);
      const perMinute = (count: number) => (count * minute) / viewerMs;
      const dials = (60 * ASSUMPTIONS.dialsPerViewing) / ASSUMPTIONS.viewingSeconds;
      const announces = 60 * announcesPerSecond(ASSUMPTIONS);
      return [
        {
          name: "extraDials",
          value: perMinute(totals.dials) - dials,
          goal: "-0.4 to 0.4",
          meaning: `per viewer and minute, beyond the assumed ${dials.toFixed(2)}`,
        },
        {
          name: "extraAnnounces",
          value: perMinute(totals.announces) - announces,
          goal: "-0.2 to 0.2",
          meaning: `per viewer and minute, beyond the assumed ${announces.toFixed(2)}`,
        },
      ];
    },
  },
];
