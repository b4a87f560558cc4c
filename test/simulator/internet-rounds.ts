import { second } from "#sdk/base/time.ts";
import { FileDeadlines } from "#sdk/client/deadlines.ts";
import { DEFAULTS } from "#sdk/client/options.ts";
import { type Changes, internet, type ProfileName } from "./internet.ts";
import { MBIT, seeder, visitor } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import type { SimHost } from "./sim-host.ts";
import { Broadcast } from "./video/broadcast.ts";
import { LivePlaylist } from "./video/live-playlist.ts";
import { SimPlayer } from "./video/player.ts";
import { type Playlist, Recording } from "./video/playlist.ts";
import type { World } from "./world.ts";

/* The rounds of `npm run bench -- internet`, in virtual time. */

const DOWNLOAD_BYTES = 20_000_000;
const IMAGES = 12;
const IMAGE_BYTES = 300_000;
const SEGMENT_MS = 4 * second;
/** 1.5 Mbit/s, and its container. */
const SEGMENT_BYTES = 12 * 65_536;
const LADDER = { bytesPerSecond: [(SEGMENT_BYTES * second) / SEGMENT_MS], segmentMs: SEGMENT_MS };
const VIEWERS = 4;

/** Of the bytes that peers sent, the share that was not used. */
export function wasted({ hosts }: World): number {
  const received = hosts.reduce((sum, host) => sum + host.peerBytes, 0);
  return received && 1 - hosts.reduce((sum, host) => sum + host.usefulPeerBytes, 0) / received;
}

interface PageRound extends Changes {
  readonly holders: number;
  readonly maxSlowdown?: number;
}

/** A visitor opens a page of twelve images, and then downloads a large file. Some earlier visitors have all of it. */
export function pageRound(
  name: ProfileName,
  { holders, maxSlowdown = DEFAULTS.maxSlowdown, ...changes }: PageRound,
) {
  const world = internet(name, changes);
  const content = simContent(1, [DOWNLOAD_BYTES, ...Array(IMAGES).fill(IMAGE_BYTES)]);
  for (let n = 0; n < holders; n++) seeder(world, content);
  world.run(2 * second);
  const host = world.join();
  host.add(content);
  const deadlines = new FileDeadlines({ maxSlowdown }, host.now);
  const load = (resources: readonly number[], bytes: number) => {
    const before = world.origin.bytes;
    const files = resources.map((resource) =>
      host.want(content, { resource, deadline: deadlines.next(host.now) }),
    );
    while (files.some(({ over }) => !over)) world.run(world.queue.now + 100);
    return {
      ms: Math.max(...files.map(({ tookMs }) => tookMs)),
      offload: 1 - (world.origin.bytes - before) / bytes,
    };
  };
  const images = load(
    Array.from({ length: IMAGES }, (_, n) => n + 1),
    IMAGES * IMAGE_BYTES,
  );
  return {
    images,
    download: load([0], DOWNLOAD_BYTES),
    wasted: wasted(world),
    requests: world.origin.requests,
  };
}

/** What one peer gets of another over 20 Mbit/s, from the first byte on, for 12 s at most. */
export function channelRound(changes: Changes) {
  const world = internet("city", { upMbit: 20, downMbit: 20, ...changes });
  const content = { ...simContent(1, [DOWNLOAD_BYTES]), origin: false };
  const sender = seeder(world, content);
  world.run(second);
  const { host, consumer } = visitor(world, content, {
    deadline: { firstByteMs: 1e6, minBytesPerSecond: 1 },
  });
  while (host.peerBytes === 0) world.run(world.queue.now + 10);
  const startedAt = world.queue.now;
  world.settle(startedAt + 12 * second);
  const ms = (consumer.doneAt ?? world.queue.now) - startedAt;
  return { mbit: (host.peerBytes * second) / ms / MBIT, dropped: sender.link.uplink.dropped };
}

function videoMetrics(world: World, players: readonly SimPlayer[], copies: number) {
  return {
    copies,
    stalls: players.reduce((sum, { totals }) => sum + totals.stalls, 0),
    wasted: wasted(world),
  };
}

function joinInTurn(world: World, playlistOf: (host: SimHost) => Playlist, apartMs: number): SimPlayer[] {
  return Array.from({ length: VIEWERS }, () => {
    const host = world.join();
    const player = new SimPlayer(world.queue, host, playlistOf(host));
    world.run(world.queue.now + apartMs);
    return player;
  });
}

/** A video of 80 s; four viewers join 10 s apart. */
export function vodRound(name: ProfileName, changes: Changes = {}) {
  const world = internet(name, changes);
  const recording = new Recording(LADDER, 20);
  const players = joinInTurn(world, () => recording.playlist(), 10 * second);
  while (players.some(({ hasEnded }) => !hasEnded)) world.run(world.queue.now + second);
  return videoMetrics(world, players, world.copies(recording.content));
}

/** A live stream; four viewers join 2 s apart, and twelve segments count once they have caught up. */
export function liveRound(name: ProfileName, changes: Changes = {}) {
  const world = internet(name, changes);
  const broadcast = new Broadcast(world.queue, { ladder: LADDER, behindMs: 3 * SEGMENT_MS });
  world.run(2.5 * second);
  const players = joinInTurn(world, (host) => new LivePlaylist(world, host, broadcast, "shares"), 2 * second);
  world.run(4 * SEGMENT_MS - 1);
  const first = broadcast.endPiece;
  const unlistedBytes = () => players.reduce((sum, { totals }) => sum + totals.unlistedBytes, 0);
  const before = unlistedBytes();
  broadcast.stopAfter(12);
  while (players.some(({ next }) => next < broadcast.lastEnd)) world.run(world.queue.now + second);
  return videoMetrics(
    world,
    players,
    (world.origin.bytesFrom(first) + unlistedBytes() - before) / (12 * SEGMENT_BYTES),
  );
}
