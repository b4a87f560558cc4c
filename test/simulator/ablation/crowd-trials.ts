import { MIB } from "#sdk/base/bytes.ts";
import { minute, second } from "#sdk/base/time.ts";
import { crowdWorld } from "../scenarios/flash-crowd.ts";
import { HomeSwarm } from "../scenarios/home-swarm.ts";
import { oneSeeder } from "../scenarios/one-seeder.ts";
import { crowd, DOWNLOAD, seeder, type Visitor, visitor } from "../scenarios.ts";
import { simContent } from "../sim-content.ts";
import { World } from "../world.ts";
import type { Costs, Trials } from "./compare.ts";
import { downloads, lateMs, times } from "./costs.ts";

type Size = Record<"seed" | "peers" | "bytes", number>;

/** Swarms that download a file. Most are small versions of the scenarios. */
export const CROWD_TRIALS = {
  crowd: (seed, scale) => flashCrowd({ seed, peers: 24 * scale, bytes: 8_000_000 }),
  "long-crowd": (seed, scale) => flashCrowd({ seed, peers: 24 * scale, bytes: 50_000_000 }),
  riders: (seed, scale) => freeRiders({ seed, peers: 20 * scale, bytes: 8_000_000 }),
  "long-riders": (seed, scale) => freeRiders({ seed, peers: 20 * scale, bytes: 50_000_000 }),
  kraken: (seed, scale) => kraken(seed, 40 * scale),
  "large-kraken": (seed) => kraken(seed, 240),
  "idle-visitors": idleVisitors,
  "sudden-crowd": suddenCrowd,
} satisfies Trials;

function quiet(): void {}

function kraken(seed: number, peers: number): Costs {
  const size = { pieces: 48, pieceBytes: 4 * MIB, bytesPerSecond: 300e6 };
  const { tookMs, unfinished, seederCopies } = oneSeeder({ seed, peers, progress: quiet }, size);
  return { ...times(tookMs), unfinished, seederCopies };
}

function flashCrowd(size: Size): Costs {
  const { world } = crowdWorld(size, true, quiet);
  return { ...downloads(world), copies: world.origin.bytes / size.bytes, lateMs: lateMs(world) };
}

/** Three homes in ten never upload. Only the others' times count. */
function freeRiders(size: Size): Costs {
  const swarm = new HomeSwarm(size);
  const contributors: Visitor[] = [];
  for (const [home, atMs] of swarm.arrivals().entries())
    if (home % 10 < 3) swarm.visit(atMs, { home, engine: { uploadSlots: 0 } });
    else swarm.visit(atMs, { home }, (one) => contributors.push(one));
  swarm.run(quiet, { from: 0, to: 1, name: "" });
  return downloads(
    swarm.world,
    contributors.map(({ host }) => host),
  );
}

/** Thirty visitors have the page open, and have loaded nothing. One wants the file, which two seeders have. */
function idleVisitors(seed: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const content = simContent(1, [4_000_000]);
  for (let n = 0; n < 30; n++) world.join().add(content);
  world.run(10 * second);
  for (let n = 0; n < 2; n++) seeder(world, content);
  world.run(12 * second);
  visitor(world, content, { deadline: DOWNLOAD });
  world.settle(minute);
  return { ...downloads(world), copies: world.copies(content) };
}

/** Forty visitors within two seconds: far more than each can connect to. */
function suddenCrowd(seed: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const content = simContent(1, [4_000_000]);
  crowd(world, content, { count: 40, withinMs: 2 * second });
  world.settle(2 * minute);
  return { ...downloads(world), copies: world.copies(content) };
}
