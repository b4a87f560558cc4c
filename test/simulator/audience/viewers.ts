import type { Random } from "#sdk/base/random.ts";
import { minute } from "#sdk/base/time.ts";
import type { HostOptions } from "../host-options.ts";
import type { Nat } from "../nat.ts";
import { link } from "../scenarios.ts";
import type { PlayerOptions } from "../video/player.ts";
import type { Trace } from "./traces.ts";

/* Who watches. README.md gives the source of each number. */

export interface Viewer extends Pick<PlayerOptions, "maxRendition" | "shares" | "prefetches"> {
  readonly host: Partial<HostOptions>;
  /** The intervals in which its Wi-Fi has a tenth of its rate, ms. */
  readonly fades?: readonly (readonly [number, number])[];
  /** Its downlink follows this from when it joins, and starts over at the end. */
  readonly trace?: Trace | undefined;
}

/** A viewer's stay in the simulated time. */
export interface Visit {
  readonly viewer: Viewer;
  readonly joinsAt: number;
  /** How long it has watched before the simulation began. */
  readonly watchedMs: number;
  readonly leavesAt: number;
  /** It goes offline instead of closing the page. */
  readonly vanishes: boolean;
}

const NATS: readonly (readonly [Nat, number])[] = [
  ["open", 0.25],
  ["port-restricted", 0.58],
  ["symmetric", 0.12],
  ["blocked", 0.05],
];
/** How many renditions below the best one a screen needs. */
const SCREENS = [
  [0, 0.6],
  [1, 0.25],
  [2, 0.15],
] as const;
const PHONES = 0.6;
const ABROAD = 0.1;
/** Log-normal, with a tenth below 3 Mbit/s. Downlinks are larger by the ratio of the medians. */
const UPLINK = { medianMbit: 20, sigma: 1.48, minMbit: 0.3, maxMbit: 1000 };
const DOWN_PER_UP = 98 / 20;
const MAX_LOSS = { phone: 0.005, other: 0.001 };

/** A viewer somewhere on the internet. */
export function internetViewer(random: Random, topRendition = 2): Viewer {
  const isPhone = random.next() < PHONES;
  const upMbit = Math.max(UPLINK.minMbit, logNormal(random, UPLINK.medianMbit, UPLINK.sigma));
  const [up, down] = [upMbit, DOWN_PER_UP * upMbit].map((mbit) => Math.min(UPLINK.maxMbit, mbit)) as [
    number,
    number,
  ];
  // To the network core, one way: a round trip between two viewers is twice the sum of theirs.
  const latencyMs = random.next() < ABROAD ? 45 + 17.5 * random.next() : 5 + 10 * random.next();
  const packets = { queueMs: 100, loss: random.next() * (isPhone ? MAX_LOSS.phone : MAX_LOSS.other) };
  return {
    host: { link: { ...link(up, down, latencyMs), packets }, nat: draw(random, NATS) },
    maxRendition: Math.max(0, topRendition - draw(random, SCREENS)),
    shares: !isPhone || random.next() < 1 / 2,
  };
}

/** Everybody joins within `joinMs`, and stays. */
export function stayingVisits(random: Random, viewers: readonly Viewer[], joinMs: number): Visit[] {
  return viewers.map((viewer) => ({
    viewer,
    joinsAt: random.next() * joinMs,
    watchedMs: 0,
    leavesAt: Number.POSITIVE_INFINITY,
    vanishes: false,
  }));
}

const VIEWING = { medianMs: 4 * minute, sigma: 1.8 };
const VANISHING = 1 / 5;

export function drawViewingMs(random: Random, programmeMs: number): number {
  return Math.min(programmeMs, logNormal(random, VIEWING.medianMs, VIEWING.sigma));
}

/**
 * A steady audience of a programme. Those who are watching when the simulation begins connect within `joinMs`; long
 * viewings are overrepresented among them, as in any snapshot. Each who leaves is replaced by a newcomer.
 */
export function changingVisits(
  random: Random,
  audience: {
    readonly viewers: number;
    readonly topRendition: number;
    readonly programmeMs: number;
    readonly joinMs: number;
    readonly untilMs: number;
  },
): Visit[] {
  const { programmeMs } = audience;
  const viewingMs = () => drawViewingMs(random, programmeMs);
  const visits: Visit[] = [];
  for (let seat = 0; seat < audience.viewers; seat++) {
    let totalMs = viewingMs();
    while (random.next() > totalMs / programmeMs) totalMs = viewingMs();
    let watchedMs = random.next() * totalMs;
    for (let joinsAt = random.next() * audience.joinMs; joinsAt < audience.untilMs;) {
      const leavesAt = joinsAt + totalMs - watchedMs;
      visits.push({
        viewer: internetViewer(random, audience.topRendition),
        joinsAt,
        watchedMs,
        leavesAt,
        vanishes: random.next() < VANISHING,
      });
      [joinsAt, watchedMs, totalMs] = [leavesAt, 0, viewingMs()];
    }
  }
  return visits;
}

/** Box–Muller. */
function logNormal(random: Random, median: number, sigma: number): number {
  const normal = Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());
  return median * Math.exp(sigma * normal);
}

export function draw<Value>(random: Random, shares: readonly (readonly [Value, number])[]): Value {
  let left = random.next();
  for (const [value, share] of shares) {
    left -= share;
    if (left < 0) return value;
  }
  return (shares[0] as readonly [Value, number])[0];
}
