import { MIB } from "#sdk/base/bytes.ts";
import { minute, second } from "#sdk/base/time.ts";
import type { Changes, ProfileName } from "../internet.ts";
import { channelRound, pageRound } from "../internet-rounds.ts";
import { NO_DEADLINE } from "../scenarios/home-swarm.ts";
import { DOWNLOAD, homeLink, link, seeder, visitor } from "../scenarios.ts";
import { type SimContent, simContent } from "../sim-content.ts";
import { World } from "../world.ts";
import type { Costs, Trials } from "./compare.ts";
import { downloads, lateMs, meanOf } from "./costs.ts";

/** A few peers and a file, each in the situation that some rule is for. */
export const FILE_TRIALS = {
  channel: (seed) => {
    const { mbit, dropped } = channelRound({ seed, peerRoundTripMs: 100, queueMs: 30, checked: false });
    return { msPerMbit: second / mbit, dropped };
  },
  page: (seed) => page("city", seed),
  "lossy-page": (seed) => page("continent", seed),
  "slow-peer-page": (seed) => page("city", seed, { upMbit: 1 }),
  "mixed-seeders": meanOf(20, mixedSeeders),
  "slow-seeder": slowSeeder,
  "large-pieces": largePieces,
  "slow-origin": slowOrigin,
  "leaving-sources": leavingSources,
  "paused-readers": pausedReaders,
  "slow-receivers": slowReceivers,
  "few-riders": (seed) => fewRiders(seed, 1),
  "long-few-riders": (seed) => fewRiders(seed, 5),
} satisfies Trials;

function page(profile: ProfileName, seed: number, changes: Changes = {}): Costs {
  const round = pageRound(profile, { ...changes, seed, holders: 2 + (seed % 2), checked: false });
  const { images, download, requests } = round;
  return {
    ms: images.ms + download.ms,
    copies: 1 - download.offload,
    requests,
    sentPerUsed: 1 / (1 - round.wasted),
  };
}

/** One visitor, a fast seeder and two very slow ones, without an origin. */
function mixedSeeders(seed: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const content = { ...simContent(1, [4_000_000]), origin: false };
  for (const upMbit of [10, 0.5, 0.02 * 2 ** (seed % 5)]) seeder(world, content, { link: link(upMbit, 50) });
  world.run(second);
  visitor(world, content, { deadline: DOWNLOAD });
  world.settle(minute);
  return downloads(world);
}

/** Three visitors arrive 10 s apart, each for another file of one seeder with about 100 kbit/s. Each gets ever fewer chunks. */
function slowSeeder(seed: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const content = { ...simContent(1, Array(3).fill(500_000)), origin: false };
  seeder(world, content, { link: link(0.09 + 0.02 * world.random.next(), 50) });
  for (let resource = 0; resource < 3; resource++) {
    world.run(world.queue.now + 10 * second);
    const host = world.join();
    host.add(content);
    host.want(content, { resource, deadline: DOWNLOAD });
  }
  world.settle(5 * minute);
  return downloads(world);
}

/** A visitor waits for the start of a file with pieces of 1 MiB, which four seeders on home links have. */
function largePieces(seed: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const content = { ...simContent(1, [8 * MIB], MIB), origin: false };
  for (let n = 0; n < 4; n++) seeder(world, content, { link: homeLink(world) });
  world.run(second);
  const { consumer } = visitor(world, content, { deadline: DOWNLOAD });
  world.settle(minute);
  return { ...downloads(world), firstByteMs: (consumer.firstByteAt ?? world.queue.now) - consumer.startedAt };
}

/** Ten files in turn, under a fixed deadline. The origin is 300 ms away, and the only seeder is too slow. */
function slowOrigin(seed: number): Costs {
  const world = new World({ seed, origin: { latencyMs: 300 }, options: { checked: false } });
  const content = simContent(1, Array(10).fill(1_000_000));
  seeder(world, content, { link: link(0.5, 50) });
  loadInTurn(world, content);
  return { lateMs: lateMs(world), copies: world.copies(content) };
}

function loadInTurn(world: World, content: SimContent): void {
  world.run(second);
  const host = world.join();
  host.add(content);
  for (let resource = 0; content.geometry.hasResource(resource); resource++) {
    const file = host.want(content, { resource, deadline: DOWNLOAD });
    while (!file.over && world.queue.now < 5 * minute) world.run(world.queue.now + 10);
  }
}

/** Eight visitors with slow uplinks, and two peers that have half of the file each. Those leave when they have sent 1.5 copies. */
function leavingSources(seed: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const sizeBytes = 4_000_000;
  const content = { ...simContent(1, [sizeBytes]), origin: false };
  const pieces = Array.from({ length: content.geometry.pieceCount }, (_, piece) => piece);
  const sources = [0, 1].map((half) => {
    const host = world.join({ link: link(5, 50) });
    host.add(
      content,
      pieces.filter((piece) => piece % 2 === half),
    );
    return host;
  });
  world.run(second);
  for (let n = 0; n < 8; n++) visitor(world, content, { deadline: NO_DEADLINE, link: link(1, 50) });
  const sentBytes = () => sources.reduce((sum, { uploadedBytes }) => sum + uploadedBytes, 0);
  while (sentBytes() < 1.5 * sizeBytes && world.queue.now < minute) world.run(world.queue.now + 100);
  for (const host of sources) world.leave(host);
  world.run(2 * minute);
  return { missingShare: 1 - world.usefulBytes / (8 * sizeBytes) };
}

/** Six visitors start a file together, and three of them stop reading after its first megabyte. */
function pausedReaders(seed: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const content = simContent(1, [20_000_000]);
  const hosts = Array.from(
    { length: 6 },
    (_, n) =>
      visitor(world, content, {
        deadline: DOWNLOAD,
        link: homeLink(world),
        ...(n < 3 && { readsUpTo: MIB }),
      }).host,
  );
  world.run(2 * minute);
  return {
    ...downloads(world, hosts.slice(3)),
    copies: world.copies(content),
    requests: world.origin.requests,
  };
}

/** Half of eight visitors have a downlink of 0.3 Mbit/s, and cannot take what the only seeder suggests. Only the others' times count. */
function slowReceivers(seed: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const content = { ...simContent(1, [6_000_000]), origin: false };
  seeder(world, content, { link: link(5, 50) });
  world.run(second);
  const hosts = Array.from(
    { length: 8 },
    (_, n) =>
      visitor(world, content, { deadline: NO_DEADLINE, link: n % 2 === 0 ? link(0.3, 0.3) : homeLink(world) })
        .host,
  );
  world.run(minute);
  return downloads(
    world,
    hosts.filter((_, n) => n % 2 === 1),
  );
}

/**
 * Half of eight visitors never upload, and the only seeder's uplink is the bottleneck. Only the others' times count.
 * `scale`: of the file and of that uplink.
 */
function fewRiders(seed: number, scale: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const content = { ...simContent(1, [scale * 10_000_000]), origin: false };
  seeder(world, content, { link: link(scale * 3, 50) });
  world.run(second);
  const hosts = Array.from({ length: 8 }, (_, n) => {
    const engine = n % 2 === 1 ? {} : { uploadSlots: 0 };
    return visitor(world, content, { deadline: NO_DEADLINE, link: homeLink(world), engine }).host;
  });
  world.settle(10 * minute);
  return downloads(
    world,
    hosts.filter((_, n) => n % 2 === 1),
  );
}
