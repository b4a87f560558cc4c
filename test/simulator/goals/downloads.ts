import { MIB } from "#sdk/base/bytes.ts";
import { minute, second } from "#sdk/base/time.ts";
import { mean } from "../audience/measure.ts";
import { crowdWorlds } from "../scenarios/flash-crowd.ts";
import { freeRiderWorlds } from "../scenarios/free-riders.ts";
import { manyBlobs } from "../scenarios/many-blobs.ts";
import { type OneSeederResult, oneSeeder } from "../scenarios/one-seeder.ts";
import { poisonWorlds } from "../scenarios/poison.ts";
import { crowd, DOWNLOAD, metrics } from "../scenarios.ts";
import { simContent } from "../sim-content.ts";
import type { Goal } from "../tool/goal.ts";
import { percentile } from "../tool/percentile.ts";
import type { Metric } from "../tool/scenario.ts";
import { World } from "../world.ts";
import { type GoalWorld, noProgress, withGoals } from "./goal-world.ts";

function unfinished(value: number): Metric {
  return { name: "unfinished", value, goal: "= 0", meaning: "downloads that did not finish" };
}

function overBound({ tookMs, boundMs }: OneSeederResult, percent: number, goal: Goal): Metric {
  return {
    name: `p${percent}OverBound`,
    value: percentile(tookMs, percent / 100) / boundMs,
    goal,
    meaning: "completion time ÷ the fluid bound",
  };
}

function checkedCrowd(): Metric[] {
  const [visitors, video] = [60, simContent(1, [20_000_000])];
  const world = new World({ seed: 1 });
  crowd(world, video, { count: visitors, withinMs: 5 * second, deadline: DOWNLOAD });
  world.settle(120 * second);
  const { copies, peerWaste, originWaste } = metrics(world, video);
  const { consumers } = world;
  const waitsMs = consumers.map(({ firstByteAt = Number.NaN, startedAt }) => firstByteAt - startedAt);
  return [
    unfinished(visitors - consumers.filter(({ doneAt }) => doneAt !== undefined).length),
    // Once gossip has spread the origin fetchers, they fetch for all. Until then each peer knows only 8 to 12 others.
    { name: "copies", value: copies, goal: "< 6", meaning: "that left the origin" },
    { name: "wastedCopies", value: originWaste * copies, goal: "< 0.6", meaning: "of them were not needed" },
    { name: "peerWaste", value: peerWaste, goal: "< 0.12", meaning: "of the peers' bytes were not needed" },
    {
      name: "firstByteMs",
      value: Math.max(...waitsMs),
      goal: "< 3500",
      meaning: "the longest wait; its deadline is 2,500",
    },
  ];
}

/** Its first seconds weigh more than in the scenario: a viewer waits up to 2.5 of 32 s for peers. */
function flashCrowd(): Metric[] {
  const worlds = crowdWorlds({ seed: 1, peers: 40, bytes: 20_000_000 }, noProgress);
  return [
    unfinished(worlds.unfinished),
    { name: "copies", value: worlds.copies, goal: "≤ 2", meaning: "that left the origin" },
    {
      name: "slowestOverAlone",
      value: worlds.slowestOverAlone,
      goal: "≤ 1.25",
      meaning: "the slowest viewer ÷ the slowest without peers",
    },
  ];
}

/** Newcomers' credit weighs five times as much as in the scenario's 50 MB. Single seeds give 1.07 to 1.38. */
function freeRiders(): Metric[] {
  const [peers, contributors] = [40, 28];
  const worlds = [1, 2, 3, 4, 5, 6].map((seed) =>
    freeRiderWorlds({ seed, peers, bytes: 10_000_000, untilMs: 3 * minute }, noProgress),
  );
  const mixed = worlds.map(({ withRiders }) => withRiders);
  return [
    unfinished(mixed.reduce((sum, { contributorsMs }) => sum + contributors - contributorsMs.length, 0)),
    {
      name: "contributorsP90OverNone",
      value: mean(worlds.map(({ contributorsP90OverNone }) => contributorsP90OverNone)),
      goal: "≤ 1.25",
      meaning: "contributors' p90 ÷ that without free riders",
    },
    {
      name: "ridersP50OverContributors",
      value: mean(mixed.map((one) => percentile(one.othersMs, 0.5) / percentile(one.contributorsMs, 0.5))),
      goal: "≥ 1.2",
      meaning: "free riders' median ÷ contributors'",
    },
  ];
}

function poison(): Metric[] {
  const [peers, honest] = [30, 24];
  const worlds = poisonWorlds({ seed: 1, peers, bytes: 10_000_000, untilMs: 3 * minute }, noProgress);
  return [
    unfinished(honest - worlds.poisoned.honestMs.length),
    { name: "wrongBytes", value: worlds.wrongBytesDelivered, goal: "= 0", meaning: "delivered to a page" },
    { name: "bans", value: worlds.bans, goal: "> 0", meaning: "of one peer by another" },
    { name: "honestBans", value: worlds.honestBans, goal: "= 0", meaning: "of an honest peer" },
    {
      name: "p90OverNone",
      value: worlds.p90OverNone,
      goal: "≤ 1.3",
      meaning: "honest homes' p90 ÷ that without poison",
    },
  ];
}

/** It pays for its start and its last pieces from an eighth of the time that the scenario has. */
function kraken(): Metric[] {
  const size = { pieces: 96, pieceBytes: 4 * MIB, bytesPerSecond: 300e6 };
  const result = oneSeeder({ seed: 1, peers: 24, progress: noProgress }, size);
  return [
    unfinished(result.unfinished),
    overBound(result, 50, "0.99 to 1.25"),
    overBound(result, 99, "≤ 1.5"),
  ];
}

function datacenter(): Metric[] {
  const size = { pieces: 500, pieceBytes: 5_000_000, bytesPerSecond: 5e9 };
  const result = oneSeeder({ seed: 1, peers: 24, progress: noProgress }, size);
  return [unfinished(result.unfinished), overBound(result, 100, "0.99 to 1.5")];
}

function blobs(): Metric[] {
  const result = manyBlobs.run({ seed: 2, peers: 180, progress: noProgress });
  return withGoals(result.metrics, {
    downloads: "= 240",
    hostsWithSeveral: "≥ 40",
    unfinished: "= 0",
    allSeconds: `${Math.ceil(Number(result.boundMs)) / second} to 30`,
  });
}

/** Swarms that download files. */
export const DOWNLOAD_GOALS: readonly GoalWorld[] = [
  {
    name: "crowd",
    about: "20 MB to 60 homes within 5 s, with the invariants checked",
    cpuSeconds: 50,
    run: checkedCrowd,
  },
  { name: "flash-crowd", about: "20 MB of video to 40 homes within 10 s", cpuSeconds: 10, run: flashCrowd },
  {
    name: "free-riders",
    about: "10 MB among 40 homes, of which 30 % never upload; means of six seeds",
    cpuSeconds: 40,
    run: freeRiders,
  },
  {
    name: "poison",
    about: "10 MB among 30 homes, of which 20 % send corrupt data",
    cpuSeconds: 8,
    run: poison,
  },
  { name: "kraken", about: "96 × 4 MB from one seeder to 24 hosts of 300 MB/s", cpuSeconds: 3, run: kraken },
  {
    name: "datacenter",
    about: "500 × 5 MB from one seeder to 24 nodes of 5 GB/s",
    cpuSeconds: 5,
    run: datacenter,
  },
  { name: "many-blobs", about: "240 downloads of many blobs by 180 hosts", cpuSeconds: 20, run: blobs },
];
