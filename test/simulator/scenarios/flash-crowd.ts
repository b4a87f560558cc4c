import { MIB } from "#sdk/base/bytes.ts";
import { minute, second } from "#sdk/base/time.ts";
import type { Deadline } from "#sdk/engine/io.ts";
import type { LinkOptions } from "../link.ts";
import { homeLink, type Visitor, visitor } from "../scenarios.ts";
import { simContent } from "../sim-content.ts";
import { fluidBoundMs } from "../tool/fluid-bound.ts";
import { observedRun } from "../tool/observed-run.ts";
import { percentile } from "../tool/percentile.ts";
import type { Progress, Scenario } from "../tool/scenario.ts";
import { World } from "../world.ts";

const BYTES = 200_000_000;
const JOIN_WITHIN_MS = 10 * second;
/** A video of 2.5 Mbit/s, half of the slowest link, with a startup time of 2.5 s. */
const VIDEO: Deadline = { firstByteMs: 2.5 * second, minBytesPerSecond: 312_500 };
/** The fastest link for every viewer at the same time, so that nobody needs peers. */
const ORIGIN_BYTES_PER_VIEWER = 6_250_000;
/** TCP's window in the steady state: 1.5 MB fill a link of 50 Mbit/s at an RTT of 240 ms. */
const FLOW_WINDOW_BYTES = 4 * MIB;
/** The shares of viewers behind a symmetric NAT, and of dials that fail at random. */
const SYMMETRIC = 0.1;
const DIAL_FAILURES = 0.05;
/** A byte this late would cause rebuffering. */
const STALL_MS = 1 * second;
const UNTIL_MS = 30 * minute;

/** Two worlds of the same viewers and the same origin: with peers, and with a tracker that nobody reaches. */
export function crowdWorlds(
  size: { readonly seed: number; readonly peers: number; readonly bytes: number },
  progress: Progress,
) {
  const together = crowdWorld(size, true, (share, doing) => progress(share * 0.8, `with peers, ${doing}`));
  const alone = crowdWorld(size, false, (share, doing) => progress(0.8 + share * 0.2, `without, ${doing}`));
  const took = (visitors: readonly Visitor[]) =>
    visitors.map(({ consumer }) =>
      consumer.doneAt === undefined ? Number.POSITIVE_INFINITY : consumer.tookMs,
    );
  const [withPeers, without] = [took(together.visitors), took(alone.visitors)];
  const late = together.visitors.filter(({ consumer }) => consumer.worstLateMs > STALL_MS).length;
  const worstLateMs = Math.max(...together.visitors.map(({ consumer }) => consumer.worstLateMs));
  const slower = withPeers.filter((ms, i) => ms > (without[i] ?? 0)).length;
  return {
    together,
    alone,
    withPeers,
    without,
    copies: together.world.origin.bytes / size.bytes,
    slowestOverAlone: percentile(withPeers, 1) / percentile(without, 1),
    lateShare: late / size.peers,
    worstLateMs,
    slowerShare: slower / size.peers,
    unfinished: together.world.wanting.length,
  };
}

export function crowdWorld(
  { seed, peers, bytes }: { readonly seed: number; readonly peers: number; readonly bytes: number },
  meet: boolean,
  progress: Progress,
) {
  const world = new World({
    seed,
    origin: {
      upBytesPerSecond: ORIGIN_BYTES_PER_VIEWER * peers,
      flowWindowBytes: FLOW_WINDOW_BYTES,
    },
    tracker: { up: meet },
    options: { checked: false, dialFailures: DIAL_FAILURES },
  });
  world.stopwatch.running = true;
  const content = simContent(1, [bytes]);
  // Drawn first, so that both worlds have the same viewers, whatever happens in them.
  const homes = Array.from({ length: peers }, () => ({
    link: homeLink(world),
    symmetric: world.random.next() < SYMMETRIC,
    atMs: world.random.next() * JOIN_WITHIN_MS,
  }));
  const visitors: Visitor[] = [];
  const arrived = { count: 0 };
  for (const [i, { link, symmetric, atMs }] of homes.entries()) {
    world.queue.at(atMs, () => {
      const nat = symmetric ? "symmetric" : "open";
      visitors[i] = visitor(world, content, { deadline: VIDEO, link, nat });
      arrived.count++;
    });
  }
  const seen = observedRun(world, {
    untilMs: UNTIL_MS,
    everyMs: 1 * second,
    sentBytes: () => world.origin.bytes,
    share: () => world.usefulBytes / (bytes * peers),
    progress: (share) => progress(share, `${(world.queue.now / second).toFixed(0)} s`),
    more: () => arrived.count < peers,
  });
  const links: LinkOptions[] = homes.map(({ link }) => link);
  const sourceBytesPerSecond = ORIGIN_BYTES_PER_VIEWER * peers;
  return { world, visitors, seen, boundMs: fluidBoundMs({ bytes, sourceBytesPerSecond, peers: links }) };
}

export const flashCrowd: Scenario = {
  name: "flash-crowd",
  about: "200 MB of 2.5 Mbit/s video to 1,000 homes within 10 s, and an origin that could serve each alone",
  peers: 1000,
  run({ seed, peers, progress }) {
    const worlds = crowdWorlds({ seed, peers, bytes: BYTES }, progress);
    const { together, alone } = worlds;
    const finite = (values: readonly number[]) => values.filter((ms) => Number.isFinite(ms));
    return {
      boundMs: together.boundMs,
      metrics: [
        { name: "copies", value: worlds.copies, meaning: "copies that left the origin", goal: "≤ 3" },
        {
          name: "slowestOverAlone",
          value: worlds.slowestOverAlone,
          meaning: "the slowest viewer over the slowest without peers",
          goal: "≤ 1",
        },
        {
          name: "lateShare",
          value: worlds.lateShare,
          meaning: "share of viewers with a byte over 1 s past its deadline",
        },
        { name: "worstLateMs", value: worlds.worstLateMs, meaning: "the worst delay past a deadline, ms" },
        {
          name: "slowerShare",
          value: worlds.slowerShare,
          meaning: "share of viewers that finished later than without peers",
        },
        { name: "originRequests", value: together.world.origin.requests, meaning: "requests to the origin" },
        { name: "unfinished", value: worlds.unfinished, meaning: "viewers that did not finish", goal: "= 0" },
      ],
      completions: [
        { name: "with peers", values: finite(worlds.withPeers) },
        { name: "without", values: finite(worlds.without) },
      ],
      load: [
        { name: "with peers", values: together.seen.load },
        { name: "without", values: alone.seen.load },
      ],
      loadEveryMs: together.seen.everyMs,
      steps: together.world.stopwatch.steps + alone.world.stopwatch.steps,
      stepMs: together.world.stopwatch.stepMs + alone.world.stopwatch.stepMs,
    };
  },
};
