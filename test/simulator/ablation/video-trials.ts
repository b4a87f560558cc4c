import { second } from "#sdk/base/time.ts";
import { DISTANT, eveningWorld } from "../audience/evening-world.ts";
import { type EventSettings, eventWorld, FULL_ORIGIN_KBIT } from "../audience/event-world.ts";
import { mean, measure } from "../audience/measure.ts";
import { Show } from "../audience/show.ts";
import { addSpell } from "../audience/spell.ts";
import { runTraces, type TracesRun } from "../audience/traces-world.ts";
import {
  type AudienceWorld,
  type ProgrammeName,
  type WorldName,
  withSlowLinks,
  worldOf,
} from "../audience/worlds.ts";
import { liveRound, vodRound, wasted } from "../internet-rounds.ts";
import { titleRound } from "../title-round.ts";
import { HD_KBIT, SD_KBIT } from "../video/playlist.ts";
import type { Costs, Trials } from "./compare.ts";

const HD_CDN = { kbit: HD_KBIT, originMbit: 4000 };

/** Audiences of a video. */
export const VIDEO_TRIALS = {
  vod: (seed) => fourViewers(vodRound, seed),
  live: (seed) => fourViewers(liveRound, seed),
  together: (seed) => {
    const { copies, stalls } = titleRound({
      seed,
      contents: "manifest",
      viewers: 4,
      apartMs: 1,
      segments: 6,
    });
    return { copies, stalls };
  },
  "vod-audience": (seed, scale) => watch(audience("vod", seed, { viewers: 20 * scale })),
  "first-frame": (seed) => {
    const show = new Show(audience("vod", seed, { viewers: 300 }));
    return { startMs: mean(measure(show, { fromMs: 0, untilMs: 11 * second }).startsMs) };
  },
  "long-vod": (seed) => watch(audience("vod", seed, { measuredMs: 80 * second })),
  "live-audience": (seed, scale) => watch(audience("live", seed, { viewers: 20 * scale })),
  "strict-nat": (seed) => watch(audience("live", seed, { viewers: 30, pairs: 0.3 })),
  "low-latency": (seed, scale) =>
    watch(withSlowLinks(audience("low-latency", seed, { viewers: 20 * scale }))),
  "low-latency-crowd": (seed) =>
    watch(withSlowLinks(audience("low-latency", seed, { viewers: 100, measuredMs: 4 * second }))),
  // Blocking playlist reloads make all request each part at the same moment.
  "few-parts": (seed) => {
    const { programme } = audience("low-latency", seed, { settings: { kbit: [1500] } });
    return live({ ...audience("live", seed, { world: "few", viewers: 4, settings: {} }), programme });
  },
  "live-traces": (seed) => onTraces({ seed, viewers: 6 }, { links: "bursty", seconds: 60 }),
  "tight-links": tightLinks,
  evening: (seed) => live(eveningWorld({ seed, viewers: 5, hasPeers: true })),
  "distant-evening": (seed) => live(eveningWorld({ seed, viewers: 5, hasPeers: true }, DISTANT)),
  "short-evening": (seed) => live(eveningWorld({ seed, viewers: 5, hasPeers: true }, { segmentSeconds: 2 })),
  "lossy-cdn": (seed) => event(seed, 6, { homes: "continent", originMbit: HD_CDN.originMbit }),
  "hd-mixed": (seed, scale) => event(seed, 100 * scale, { ...HD_CDN, homes: "mixed", seconds: 60 }),

  // The origin is full.
  event: (seed) => event(seed, 6, { scripts: "origin" }),
  "starved-event": (seed) => event(seed, 3, { originMbit: 1.2, seconds: 240 }),
  "spell-event": spellEvent,
  switching: (seed) => event(seed, 20, { hashes: "manifest", seconds: 60 }),
  "small-rush": (seed) => event(seed, 50, { seconds: 35 }),
  // With one rendition, ABR cannot relieve the origin.
  "dense-rush": (seed) => event(seed, 100, { seconds: 70, originMbit: 7.5, kbit: [600] }),
  rush: (seed, scale) => event(seed, 200 * scale, { seconds: 50 }),
} satisfies Trials;

function fourViewers(run: typeof vodRound, seed: number): Costs {
  const round = run("continent", { seed, checked: false });
  return { copies: round.copies, stalls: round.stalls, sentPerUsed: 1 / (1 - round.wasted) };
}

function audience(programme: ProgrammeName, seed: number, changes: Partial<WorldName>): AudienceWorld {
  const settings = { kbit: SD_KBIT };
  return worldOf({
    world: "internet",
    programme,
    seed,
    viewers: 20,
    hasPeers: true,
    settings,
    measuredMs: 16 * second,
    ...changes,
  });
}

function watch(world: AudienceWorld): Costs {
  const show = new Show(world);
  const { offloadFromStart, stalls, startsMs, steps } = measure(show, world.span);
  return {
    originShare: 1 - offloadFromStart,
    stalls,
    startMs: mean(startsMs),
    dials: show.totals.dials,
    steps,
    sentPerUsed: 1 / (1 - wasted(show.world)),
  };
}

function event(seed: number, viewers: number, settings: EventSettings): Costs {
  return live(eventWorld({ seed, viewers, hasPeers: true }, { kbit: FULL_ORIGIN_KBIT, ...settings }));
}

function live(world: AudienceWorld, show = new Show(world)): Costs {
  const { offload, requestRatio, meanMbit, totals } = measure(show, world.span);
  return {
    originShare: 1 - offload,
    requestRatio,
    msPerMbit: second / meanMbit,
    stalledMs: totals.stalledMs,
    downSwitches: mean(show.players.map(({ player }) => player.downSwitches)),
  };
}

/** Six viewers on an origin for two, from 20 s after a spell of slow peers on. */
function spellEvent(seed: number): Costs {
  const plan = eventWorld({ seed, viewers: 6, hasPeers: true }, { kbit: FULL_ORIGIN_KBIT, seconds: 150 });
  const show = new Show(plan);
  addSpell(show, { kind: "slow-peers", fromMs: 50 * second, untilMs: 70 * second }, seed);
  return live({ ...plan, span: { ...plan.span, fromMs: 90 * second } }, show);
}

/** A large audience whose downlinks have just the headroom for peers, and now and then less than half of that. */
function tightLinks(seed: number): Costs {
  const seconds = 80;
  const traces = [11, 13, 17, 19].map((period) =>
    Array.from({ length: seconds }, (_, at) => (at % period < period - 4 ? 1700 : 700)),
  );
  return onTraces({ seed, viewers: 24, steadyShare: 0.15 }, { traces, kbit: [200, 600], seconds });
}

function onTraces(run: Omit<TracesRun, "hasPeers">, settings: EventSettings): Costs {
  const { stalledSeconds, kbit, offload } = runTraces({ ...run, hasPeers: true }, settings);
  return { stalledSeconds, msPerMbit: 1e6 / kbit, originShare: 1 - offload };
}
