import { type Random, seededRandom } from "#sdk/base/random.ts";
import { minute, second } from "#sdk/base/time.ts";
import { CONDITIONS, home } from "../internet.ts";
import { type EventSettings, liveProgramme } from "./event-world.ts";
import type { Span } from "./measure.ts";
import type { ShowPlan } from "./show.ts";
import type { Viewer, Visit } from "./viewers.ts";

const KBIT = [800, 2000, 4000];
/** Each five seats have these uplinks, Mbit/s, and the last two do not upload. */
const UPLINKS = [20, 10, 5, 5, 5];
const UPLOADERS = 3;
const APART_MS = 4 * second;
/** The first viewer of each further seat stays this much longer. */
const STAGGER_MS = 5 * second;
/** Nobody leaves this close to the end. */
const LAST_MS = 20 * second;
/** To open a page, and to load it. Assumed. */
const OPENING_MS = { least: 200, most: 1200 };
const GOOD_MS = { least: 3 * second, most: 9 * second };
const FADE_MS = { least: 200, most: 1 * second };

/** As `npm run bench -- internet evening --scale 0.625 --rtt 80 --loss 0.3`. */
export const DISTANT: EventSettings = {
  kbit: [500, 1250, 2500],
  upMbit: 12.5,
  roundTripMs: 80,
  lossPercent: 0.3,
};

/** A small live audience on uneven lines with fading Wi-Fi, whose viewers change each minute. Its origin is a CDN. */
export function eveningWorld(
  { seed, viewers, hasPeers }: Pick<ShowPlan, "seed" | "hasPeers"> & { readonly viewers: number },
  {
    kbit = KBIT,
    segmentSeconds,
    seconds = 120,
    upMbit,
    fades = "on",
    roundTripMs,
    lossPercent = 0,
  }: EventSettings = {},
): ShowPlan & { readonly span: Span } {
  const random = seededRandom(seed);
  const untilMs = seconds * second;
  const scale = upMbit === undefined ? 1 : upMbit / Math.max(...UPLINKS);
  const { originRoundTripMs } = CONDITIONS.city;
  const peerRoundTripMs = roundTripMs ?? CONDITIONS.city.peerRoundTripMs;
  const visits: Visit[] = [];
  for (let seat = 0; seat < viewers; seat++) {
    const place = seat % UPLINKS.length;
    // Drawn in any case, so that a seed has the same visits without them.
    const intervals = fadeIntervals(random, untilMs);
    const viewer: Viewer = {
      host: {
        link: home("city", {
          upMbit: scale * (UPLINKS[place] as number),
          peerRoundTripMs,
          loss: lossPercent / 100,
        }),
      },
      maxRendition: kbit.length - 1,
      shares: place < UPLOADERS,
      prefetches: true,
      fades: fades === "on" ? intervals : [],
    };
    for (let at = place * APART_MS, stayMs = minute + place * STAGGER_MS; at < untilMs; stayMs = minute) {
      const joinsAt = at + between(random, OPENING_MS);
      at = untilMs - joinsAt < stayMs + LAST_MS ? Number.POSITIVE_INFINITY : joinsAt + stayMs;
      visits.push({ viewer, joinsAt, watchedMs: 0, leavesAt: at, vanishes: false });
    }
  }
  return {
    seed,
    hasPeers,
    hashes: "service",
    scripts: "cdn",
    programme: liveProgramme(kbit, segmentSeconds),
    visits,
    origin: { roundTripMs: originRoundTripMs },
    world: { iceMs: 100 + 5 * peerRoundTripMs },
    span: { fromMs: 0, untilMs },
  };
}

function fadeIntervals(random: Random, untilMs: number): [number, number][] {
  const intervals: [number, number][] = [];
  for (let from = between(random, GOOD_MS); from < untilMs;) {
    const to = from + between(random, FADE_MS);
    intervals.push([from, to]);
    from = to + between(random, GOOD_MS);
  }
  return intervals;
}

function between(random: Random, { least, most }: Record<"least" | "most", number>): number {
  return least + random.next() * (most - least);
}
