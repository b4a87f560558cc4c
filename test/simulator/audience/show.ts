import { MIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import { DEFAULTS } from "#sdk/client/options.ts";
import { UNPACED_UPLINK } from "#sdk/client/session/session.ts";
import { MBIT } from "../scenarios.ts";
import type { SimHost } from "../sim-host.ts";
import type { OriginOptions } from "../sim-origin.ts";
import type { Site } from "../site.ts";
import { Broadcast, type BroadcastOptions } from "../video/broadcast.ts";
import { LivePlaylist } from "../video/live-playlist.ts";
import { type PlayerOptions, SimPlayer } from "../video/player.ts";
import { type Ladder, type Playlist, Recording, segmentBytes } from "../video/playlist.ts";
import { ServicePlaylist } from "../video/service-playlist.ts";
import { World, type WorldOptions } from "../world.ts";
import { OriginBytes } from "./origin-bytes.ts";
import { DOWN_PER_TRACED_UP, kbitAt, type Trace } from "./traces.ts";
import type { Visit } from "./viewers.ts";

export type Programme =
  | ({ readonly type: "live" } & BroadcastOptions)
  | { readonly type: "vod"; readonly ladder: Ladder; readonly lengthMs: number };

export interface ShowPlan {
  readonly seed: number;
  readonly programme: Programme;
  readonly visits: readonly Visit[];
  /** False: the same audience without Rivulet. */
  readonly hasPeers: boolean;
  readonly sites?: readonly Site[];
  /** Where a live stream's hashes come from. Default: a prepared manifest. */
  readonly hashes?: "service" | "manifest";
  /** Who serves the scripts of the player and of Rivulet. By default they take no time. */
  readonly scripts?: "cdn" | "origin";
  readonly origin?: Partial<OriginOptions>;
  readonly world?: Partial<WorldOptions>;
}

/** Sums over all viewers since the show began. */
export interface ShowTotals {
  readonly originBytes: number;
  readonly originRequests: number;
  readonly peerBytes: number;
  /** Given to a player without a hash check. */
  readonly wrongBytes: number;
  readonly loadedBytes: number;
  readonly loadedSegments: number;
  readonly loadedMs: number;
  readonly topMs: number;
  readonly stalls: number;
  readonly stalledMs: number;
  readonly announces: number;
  readonly dials: number;
  readonly hashRequests: number;
}

/** hls.js's `maxBufferLength`. */
const MAX_BUFFER_MS = 30 * second;
/** The default `maxStoreBytes`. */
const STORE_BYTES = 512 * MIB;
/** A CDN with an edge near every viewer. */
const ORIGIN = { upBytesPerSecond: 100_000 * MBIT, roundTripMs: 20, latencyMs: 5 };
/** Compressed: hls.js, Rivulet's two script tags, and what it loads for a peer. */
export const PLAYER_BYTES = 200_000;
export const TAG_BYTES = 19_000;
export const ENGINE_BYTES = 175_000;
/** Round trips and CPU time until loaded scripts run. Assumed. */
const SCRIPT_START_MS = 400;
const FADED_SHARE = 1 / 10;
/** The signaling server's default. */
const RANDOM_SHARE = 0.3;

/** The network of a show, with the client's and the server's defaults. */
export function showWorld(plan: Pick<ShowPlan, "seed" | "hasPeers" | "hashes" | "origin" | "world">): World {
  return new World({
    seed: plan.seed,
    host: {
      engine: {
        uplinkFreeBytesPerSecond: UNPACED_UPLINK,
        uploadSlots: DEFAULTS.uploadSlots,
        maxUploadRatio: DEFAULTS.maxUploadRatio,
      },
      sharesFiles: plan.hashes === "service",
    },
    origin: { ...ORIGIN, ...plan.origin },
    tracker: { up: plan.hasPeers, randomShare: RANDOM_SHARE, isExact: true },
    // Chromium gives up ICE after 15 s.
    options: { checked: false, iceMs: 250, iceFailureMs: 15 * second, ...plan.world },
  });
}

/** Until scripts from a CDN run. */
export function scriptMs({ link }: SimHost, bytes: number): number {
  return (bytes * second) / link.options.downBytesPerSecond + SCRIPT_START_MS;
}

/** A programme and its audience in a world of their own. */
export class Show {
  readonly world: World;
  readonly players: { readonly visit: Visit; readonly player: SimPlayer }[] = [];
  readonly originBytes: OriginBytes;
  readonly #plan: ShowPlan;
  readonly #source: Broadcast | Recording;

  constructor(plan: ShowPlan) {
    const { programme } = plan;
    this.#plan = plan;
    this.world = showWorld(plan);
    this.originBytes = new OriginBytes(this.world);
    const { queue } = this.world;
    this.#source =
      programme.type === "live"
        ? new Broadcast(queue, programme)
        : new Recording(programme.ladder, Math.ceil(programme.lengthMs / programme.ladder.segmentMs));
    for (const visit of plan.visits) queue.at(visit.joinsAt, () => this.#join(visit));
  }

  get totals(): ShowTotals {
    const { origin, tracker, hosts } = this.world;
    const played = this.players.map(({ player }) => player.totals);
    const sum = <Item>(items: readonly Item[], of: (item: Item) => number) =>
      items.reduce((total, item) => total + of(item), 0);
    return {
      originBytes: origin.bytes,
      originRequests: origin.requests,
      peerBytes: sum(hosts, (host) => host.peerBytes),
      wrongBytes: sum(hosts, (host) => host.wrongBytes),
      loadedBytes: sum(played, (one) => one.loadedBytes),
      loadedSegments: sum(played, (one) => one.loadedSegments),
      loadedMs: sum(played, (one) => one.loadedMs),
      topMs: sum(played, (one) => one.topMs),
      stalls: sum(played, (one) => one.stalls),
      stalledMs: sum(played, (one) => one.stalledMs),
      announces: tracker.announces,
      dials: sum(hosts, (host) => host.connections.dials),
      hashRequests: this.#source instanceof Broadcast ? this.#source.hashRequests : 0,
    };
  }

  /** What has come in over each site's link. */
  get siteBytes(): number[] {
    return this.#plan.sites?.map(({ receivedBytes }) => receivedBytes) ?? [];
  }

  /** The players that are on screen now. */
  get watching(): SimPlayer[] {
    return this.players.flatMap(({ player }) =>
      player.host.hasLeft || player.startMs === undefined ? [] : player,
    );
  }

  /** How far each of them is behind the camera. Empty for a recording. */
  get latenciesMs(): number[] {
    const source = this.#source;
    return source instanceof Broadcast
      ? this.watching.map(({ positionMs }) => source.liveMs - positionMs)
      : [];
  }

  #join(visit: Visit): void {
    const { scripts, hasPeers } = this.#plan;
    const host = this.world.join(visit.viewer.host);
    this.#fade(host, visit);
    if (visit.viewer.trace) this.#follow(host, visit.viewer.trace, 0);
    if (!scripts) return this.#play(visit, host, {});
    const loadEngine = hasPeers ? (then: () => void) => this.#loadScript(host, ENGINE_BYTES, then) : null;
    const bytes = PLAYER_BYTES + (hasPeers ? TAG_BYTES : 0);
    this.#loadScript(host, bytes, () =>
      this.#play(visit, host, {
        loadEngine,
        viewers: () => this.watching.length + 1,
        joinedAt: visit.joinsAt,
      }),
    );
  }

  #fade({ link }: SimHost, { viewer, joinsAt }: Visit): void {
    const scaleAt = (at: number, share: number) =>
      this.world.queue.at(Math.max(joinsAt, at), () => {
        link.uplink.bytesPerSecond = share * link.options.upBytesPerSecond;
        link.downlink.bytesPerSecond = share * link.options.downBytesPerSecond;
      });
    for (const [from, to] of viewer.fades ?? []) {
      if (to <= joinsAt) continue;
      scaleAt(from, FADED_SHARE);
      scaleAt(to, 1);
    }
  }

  #follow(host: SimHost, trace: Trace, at: number): void {
    const { downlink, uplink } = host.link;
    downlink.bytesPerSecond = (kbitAt(trace, at) * MBIT) / 1000;
    uplink.bytesPerSecond = downlink.bytesPerSecond / DOWN_PER_TRACED_UP;
    if (!host.hasLeft) this.world.queue.after(second, () => this.#follow(host, trace, at + 1));
  }

  #loadScript(host: SimHost, bytes: number, then: () => void): void {
    const { queue } = this.world;
    if (this.#plan.scripts === "origin")
      host.fetchPlainly(bytes, () => queue.after(SCRIPT_START_MS, then), true);
    else queue.after(scriptMs(host, bytes), then);
  }

  #play(visit: Visit, host: SimHost, start: Partial<PlayerOptions>): void {
    const { world } = this;
    const { maxRendition, shares, prefetches } = visit.viewer;
    const options = { maxBufferMs: MAX_BUFFER_MS, maxRendition, shares, prefetches, ...start };
    const player = new SimPlayer(world.queue, host, this.#playlistOf(visit, host), options);
    this.players.push({ visit, player });
    this.originBytes.add(player);
    if (!Number.isFinite(visit.leavesAt)) return;
    world.queue.at(visit.leavesAt, () => {
      player.stop();
      if (visit.vanishes) world.vanish(host);
      else world.leave(host);
    });
  }

  #playlistOf({ viewer, watchedMs }: Visit, host: SimHost): Playlist {
    const source = this.#source;
    if (source instanceof Broadcast) {
      if (this.#plan.hashes === "service") return new ServicePlaylist(this.world, host, source);
      const mode = viewer.shares ? "shares" : "downloads";
      return new LivePlaylist(this.world, host, source, this.#plan.hasPeers ? mode : "plain");
    }
    // It has stored what it watched, in the best rendition that its link carries.
    const { ladder, content } = source;
    const fitting =
      ladder.bytesPerSecond.filter((rate) => rate < host.link.options.downBytesPerSecond).length - 1;
    const rendition = Math.max(0, Math.min(viewer.maxRendition, fitting));
    const first = Math.floor(watchedMs / ladder.segmentMs);
    const oldest = Math.max(0, first - Math.floor(STORE_BYTES / segmentBytes(ladder, rendition)));
    const [from, to] = [oldest, first].map(
      (index) => content.geometry.piecesOf(source.resourceOf({ rendition, index })).first,
    ) as [number, number];
    return source.playlist(
      first,
      Array.from({ length: to - from }, (_, at) => from + at),
    );
  }
}
