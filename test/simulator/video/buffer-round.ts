import { seededRandom } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import { mean } from "../audience/measure.ts";
import { home } from "../internet.ts";
import { MBIT } from "../scenarios.ts";
import type { SimHost } from "../sim-host.ts";
import { World } from "../world.ts";
import { Broadcast } from "./broadcast.ts";
import { SimPlayer } from "./player.ts";
import { type Playlist, Recording } from "./playlist.ts";
import { ServicePlaylist } from "./service-playlist.ts";

const FATES = ["stays", "pauses", "falls silent", "only promises", "leaves", "vanishes"] as const;
/** The peers have this head start. */
const JOINS_AT = 20 * second;
const WATCHED_MS = 100 * second;
const SAMPLE_MS = second / 4;
const PAUSE_MS = 12 * second;

export interface BufferPlan {
  readonly seed: number;
  readonly isLive: boolean;
  readonly mbit: number;
  readonly segmentMs: number;
  readonly targetMs: number;
  /** A live player's distance from the live edge. Default: hls.js's three. */
  readonly segmentsBehind?: number;
  /** The viewer's downlink, as a multiple of the bit rate. */
  readonly downlink: number;
  /** `uplink`: likewise. `afterMs`: from the viewer's arrival until the peer's fate. */
  readonly peers: readonly {
    readonly uplink: number;
    readonly fate: (typeof FATES)[number];
    readonly afterMs: number;
  }[];
}

export function randomBufferPlan(seed: number, isLive: boolean): BufferPlan {
  const random = seededRandom(seed);
  const pick = <Item>(items: readonly Item[]) => items[random.below(items.length)] as Item;
  return {
    seed,
    isLive,
    mbit: pick([1.5, 5]),
    segmentMs: pick([2, 4, 6]) * second,
    targetMs: pick([10, 18, 30, 60]) * second,
    downlink: pick([1.5, 2, 4, 10]),
    peers: Array.from({ length: pick([1, 1, 2, 3]) }, () => ({
      uplink: pick([0.1, 0.33, 0.7, 1, 1.5, 4]),
      fate: pick(FATES),
      afterMs: random.below(30 * second),
    })),
  };
}

/** One viewer's buffer beside peers that are slow or fail, or without Rivulet. */
export function bufferRound(plan: BufferPlan, hasRivulet: boolean) {
  const { seed, isLive, mbit, segmentMs, targetMs, downlink, segmentsBehind = 3 } = plan;
  const world = new World({ seed, host: { sharesFiles: isLive }, options: { checked: false } });
  const { queue } = world;
  const ladder = { bytesPerSecond: [mbit * MBIT], segmentMs };
  const recording = new Recording(ladder, Math.ceil((4 * WATCHED_MS) / segmentMs));
  const broadcast = isLive && new Broadcast(queue, { ladder, behindMs: segmentsBehind * segmentMs });
  const playlistOf = (host: SimHost): Playlist =>
    broadcast ? new ServicePlaylist(world, host, broadcast) : recording.playlist();

  for (const { uplink, fate, afterMs } of hasRivulet ? plan.peers : []) {
    const host = world.join({ link: home("city", { upMbit: uplink * mbit, downMbit: 100 }) });
    const player = new SimPlayer(queue, host, playlistOf(host));
    queue.at(JOINS_AT + afterMs, () => {
      host.silent = fate === "pauses" || fate === "falls silent";
      host.onlyPromises = fate === "only promises";
      if (fate === "pauses") queue.after(PAUSE_MS, () => Object.assign(host, { silent: false }));
      if (fate === "leaves") world.leave(host);
      if (fate === "vanishes") world.vanish(host);
      if (host.hasLeft) player.stop();
    });
  }
  // Live peers then learn of each segment first.
  world.run(Math.ceil(JOINS_AT / segmentMs) * segmentMs + segmentMs / 4);
  const host = world.join({ link: home("city", { downMbit: downlink * mbit }) });
  const options = { maxBufferMs: targetMs, ...(!hasRivulet && { loadEngine: null }) };
  const player = new SimPlayer(queue, host, playlistOf(host), options);
  const buffersMs = Array.from({ length: WATCHED_MS / SAMPLE_MS }, () => {
    world.run(queue.now + SAMPLE_MS);
    return player.bufferMs;
  });
  const filled = buffersMs.findIndex((ms) => ms >= Math.min(20 * second, (2 / 3) * targetMs));
  return {
    /** Until it has 20 s or two thirds of its target. */
    filledAfterMs: filled < 0 ? Number.POSITIVE_INFINITY : filled * SAMPLE_MS,
    meanBufferMs: mean(buffersMs),
    stalledMs: player.totals.stalledMs,
    /** What peers have sent, as a multiple of the bit rate. */
    fromPeers: (host.peerBytes * second) / WATCHED_MS / (mbit * MBIT),
  };
}
