import { MIB } from "#sdk/base/bytes.ts";
import { minute, second } from "#sdk/base/time.ts";
import { eveningWorld } from "../audience/evening-world.ts";
import { type EventSettings, eventWorld, FULL_ORIGIN_KBIT } from "../audience/event-world.ts";
import { mean, measure } from "../audience/measure.ts";
import { Show } from "../audience/show.ts";
import { type AudienceWorld, type ProgrammeName, withSlowLinks, worldOf } from "../audience/worlds.ts";
import type { ProfileName } from "../internet.ts";
import { channelRound, liveRound, pageRound, vodRound, wasted } from "../internet-rounds.ts";
import { churnWorld } from "../scenarios/churn.ts";
import { crowdWorld } from "../scenarios/flash-crowd.ts";
import { HomeSwarm } from "../scenarios/home-swarm.ts";
import { oneSeeder } from "../scenarios/one-seeder.ts";
import { crowd, DOWNLOAD, homeLink, link, seeder, type Visitor, visitor } from "../scenarios.ts";
import { type SimContent, simContent } from "../sim-content.ts";
import { titleRound } from "../title-round.ts";
import { percentile } from "../tool/percentile.ts";
import { HD_KBIT, SD_KBIT } from "../video/playlist.ts";
import { World } from "../world.ts";
import type { Costs } from "./compare.ts";

/* Small versions of the scenarios. `sentPerUsed` is the bytes that peers sent ÷ those that were needed. */

const HD_CDN = { kbit: HD_KBIT, originMbit: 4000 };

export const TRIALS = {
  channel: (seed) => {
    const { mbit, dropped } = channelRound({ seed, peerRoundTripMs: 100, queueMs: 30, checked: false });
    return { msPerMbit: second / mbit, dropped };
  },
  page: (seed) => page("city", seed),
  "lossy-page": (seed) => page("continent", seed),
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
  "mixed-seeders": mixedSeeders,
  "slow-seeder": slowSeeder,
  "large-pieces": largePieces,
  "slow-origin": slowOrigin,
  "few-visitors": fewVisitors,
  crowd: (seed, scale) => flashCrowd({ seed, peers: 24 * scale, bytes: 8_000_000 }),
  "long-crowd": (seed, scale) => flashCrowd({ seed, peers: 24 * scale, bytes: 50_000_000 }),
  riders: (seed, scale) => freeRiders({ seed, peers: 20 * scale, bytes: 8_000_000 }),
  "long-riders": (seed, scale) => freeRiders({ seed, peers: 20 * scale, bytes: 50_000_000 }),
  churn: (seed, scale) => {
    const { world } = churnWorld({ seed, peers: 16 * scale, bytes: 6_000_000 }, quiet).swarm;
    return downloads(world);
  },
  kraken: (seed, scale) => {
    const size = { pieces: 48, pieceBytes: 4 * MIB, bytesPerSecond: 300e6 };
    const { tookMs, unfinished, seederCopies } = oneSeeder(
      { seed, peers: 40 * scale, progress: quiet },
      size,
    );
    return { ...times(tookMs), unfinished, seederCopies };
  },
  "vod-audience": (seed, scale) => watch(audience("vod", seed, scale)),
  "live-audience": (seed, scale) => watch(audience("live", seed, scale)),
  "slow-viewers": (seed, scale) => watch(withSlowLinks(audience("live", seed, scale))),
  "low-latency": (seed, scale) => watch(withSlowLinks(audience("low-latency", seed, scale))),
  event: (seed) => event(seed, 6, { scripts: "origin" }),
  "lossy-event": (seed) => event(seed, 6, { scripts: "origin", homes: "continent" }),
  "lossy-cdn": (seed) => event(seed, 6, { homes: "continent", originMbit: HD_CDN.originMbit }),
  "starved-event": (seed) => event(seed, 3, { originMbit: 1.2, seconds: 240 }),
  rush: (seed, scale) => event(seed, 200 * scale, { seconds: 50 }),
  evening: (seed) => live(eveningWorld({ seed, viewers: 5, hasPeers: true })),
  "short-evening": (seed) => live(eveningWorld({ seed, viewers: 5, hasPeers: true }, { segmentSeconds: 2 })),
  "hd-ten": (seed) => event(seed, 10, { ...HD_CDN, seconds: 60 }),
  "hd-crowd": (seed, scale) => event(seed, 100 * scale, { ...HD_CDN, seconds: 50 }),
  "hd-mixed": (seed, scale) => event(seed, 100 * scale, { ...HD_CDN, homes: "mixed", seconds: 60 }),
  "short-mixed": (seed, scale) =>
    event(seed, 40 * scale, { ...HD_CDN, homes: "mixed", segmentSeconds: 2, seconds: 50 }),
} satisfies Record<string, (seed: number, scale: number) => Costs>;

export type TrialName = keyof typeof TRIALS;

type Size = Record<"seed" | "peers" | "bytes", number>;

function quiet(): void {}

function page(profile: ProfileName, seed: number): Costs {
  const round = pageRound(profile, { seed, holders: 2 + (seed % 2), checked: false });
  const { images, download, requests } = round;
  return {
    ms: images.ms + download.ms,
    copies: 1 - download.offload,
    requests,
    sentPerUsed: 1 / (1 - round.wasted),
  };
}

function fourViewers(run: typeof vodRound, seed: number): Costs {
  const round = run("continent", { seed, checked: false });
  return { copies: round.copies, stalls: round.stalls, sentPerUsed: 1 / (1 - round.wasted) };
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

function lateMs({ consumers }: World): number {
  return mean(consumers.map(({ worstLateMs }) => Math.max(0, worstLateMs)));
}

/** Five visitors start a file together. One of them leaves, and one stops sending. */
function fewVisitors(seed: number): Costs {
  const world = new World({ seed, options: { checked: false } });
  const content = simContent(1, [10_000_000]);
  crowd(world, content, { count: 5, withinMs: second / 2 });
  world.run(4 * second);
  for (const host of world.hosts.slice(0, 1)) world.leave(host);
  for (const host of world.hosts.slice(1, 2)) world.vanish(host);
  world.settle(2 * minute);
  return { ...downloads(world), copies: world.copies(content), requests: world.origin.requests };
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

/** An unfinished download counts until the end of the run. */
function downloads(world: World, hosts = world.hosts): Costs {
  const consumers = hosts.flatMap((host) => (host.hasLeft ? [] : host.consumers));
  const tookMs = consumers.map(({ doneAt = world.queue.now, startedAt }) => doneAt - startedAt);
  return { ...times(tookMs), sentPerUsed: 1 / (1 - wasted(world)) };
}

function times(tookMs: readonly number[]): Costs {
  return { meanMs: mean(tookMs), p90Ms: percentile(tookMs, 0.9) };
}

function audience(programme: ProgrammeName, seed: number, scale: number): AudienceWorld {
  return worldOf({
    world: "internet",
    programme,
    seed,
    viewers: 20 * scale,
    hasPeers: true,
    settings: { kbit: SD_KBIT },
    measuredMs: 16 * second,
  });
}

function watch(world: AudienceWorld): Costs {
  const show = new Show(world);
  const { offloadFromStart, stalls, startsMs } = measure(show, world.span);
  return {
    originShare: 1 - offloadFromStart,
    stalls,
    startMs: mean(startsMs),
    dials: show.totals.dials,
    sentPerUsed: 1 / (1 - wasted(show.world)),
  };
}

function event(seed: number, viewers: number, settings: EventSettings): Costs {
  return live(eventWorld({ seed, viewers, hasPeers: true }, { kbit: FULL_ORIGIN_KBIT, ...settings }));
}

function live(world: AudienceWorld): Costs {
  const show = new Show(world);
  const { offload, requestRatio, meanMbit, totals } = measure(show, world.span);
  return {
    originShare: 1 - offload,
    requestRatio,
    msPerMbit: second / meanMbit,
    stalledMs: totals.stalledMs,
    downSwitches: mean(show.players.map(({ player }) => player.downSwitches)),
  };
}
