import { seededRandom } from "#sdk/base/random.ts";
import { minute, second } from "#sdk/base/time.ts";
import { CONDITIONS, home } from "../internet.ts";
import { HD_KBIT } from "../video/playlist.ts";
import { CONTAINER, type EventSettings, liveProgramme } from "./event-world.ts";
import { mean, measure, type ShowResult } from "./measure.ts";
import { Show } from "./show.ts";
import { DOWN_PER_TRACED_UP, generateTrace, TRACE_KINDS, type Trace } from "./traces.ts";
import type { Visit } from "./viewers.ts";

/** They join first, on links of 50 Mbit/s down and 10 up. */
const STEADY_SHARE = 1 / 3;
const APART_MS = 1.5 * second;

export interface TracesRun {
  readonly seed: number;
  readonly viewers: number;
  readonly hasPeers: boolean;
  readonly steadyShare?: number;
}

/** Sums over the viewers on traces. */
export interface TracedResult {
  readonly stalls: number;
  readonly stalledSeconds: number;
  readonly kbit: number;
  readonly offload: number;
  readonly peerBytes: number;
  /** The rendition of each segment, for each of them. */
  readonly renditions: readonly (readonly number[])[];
  readonly all: ShowResult;
}

/** Viewers whose downlinks follow traces, beside some on steady links. Their origin is a CDN. */
export function runTraces(
  { seed, viewers, hasPeers, steadyShare = STEADY_SHARE }: TracesRun,
  { traces, links, video = "live", kbit = HD_KBIT, segmentSeconds, seconds = 150 }: EventSettings = {},
): TracedResult {
  const random = seededRandom(seed);
  const draw = (seat: number): Trace | undefined =>
    traces?.[random.below(traces.length)] ??
    generateTrace(links ?? TRACE_KINDS[seat % TRACE_KINDS.length] ?? "slow", random);
  const visits = Array.from({ length: viewers }, (_, seat): Visit => {
    const trace = seat < steadyShare * viewers ? undefined : draw(seat);
    const downMbit = trace ? mean(trace) / 1000 : CONDITIONS.city.downMbit;
    const link = home("city", { downMbit, upMbit: downMbit / DOWN_PER_TRACED_UP });
    const viewer = { host: { link }, maxRendition: kbit.length - 1, shares: true, trace };
    const joinsAt = seat * APART_MS + random.below(second);
    return { viewer, joinsAt, watchedMs: 0, leavesAt: Number.POSITIVE_INFINITY, vanishes: false };
  });
  const live = liveProgramme(kbit, segmentSeconds);
  const show = new Show({
    seed,
    hasPeers,
    ...(video === "vod"
      ? { programme: { type: "vod", ladder: live.ladder, lengthMs: 60 * minute } }
      : { programme: live, hashes: "service" }),
    scripts: "cdn",
    visits,
    origin: { roundTripMs: CONDITIONS.city.originRoundTripMs },
  });
  const all = measure(show, { fromMs: 0, untilMs: seconds * second });
  const players = show.players
    .filter(({ visit }) => visit.viewer.trace)
    .sort((a, b) => a.visit.joinsAt - b.visit.joinsAt)
    .map(({ player }) => player);
  const sum = (of: (player: (typeof players)[number]) => number) =>
    players.reduce((total, player) => total + of(player), 0);
  const loadedBytes = sum(({ totals }) => totals.loadedBytes);
  return {
    stalls: sum(({ totals }) => totals.stalls),
    stalledSeconds: sum(({ totals }) => totals.stalledMs) / second,
    kbit: (8 * loadedBytes) / sum(({ totals }) => totals.loadedMs) / CONTAINER,
    offload: 1 - sum(({ host }) => host.originBytes) / loadedBytes,
    peerBytes: sum(({ host }) => host.peerBytes),
    renditions: players.map(({ renditions }) => renditions),
    all,
  };
}
