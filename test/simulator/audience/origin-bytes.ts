import { KIB } from "#sdk/base/bytes.ts";
import { canConnect } from "../nat.ts";
import type { SimHost } from "../sim-host.ts";
import type { SimPlayer } from "../video/player.ts";
import type { World } from "../world.ts";
import { UplinkLoads } from "./uplink-loads.ts";

/** Why the origin sent a byte. The first cause that applies counts. */
export const CAUSES = {
  firstCopy: "the one copy that the audience needs",
  firstSegments: "a viewer's first segments, before it has caught up with its playlist",
  noHashes: "the viewer has no bandwidth to spare, or the hashes came too late",
  unreachable: "no viewer that uploads can be reached",
  noRendition: "no connected peer uploads that rendition",
  fullUplinks: "the uplinks of those that do are full",
  missedDeadline: "an idle uplink, and a missed deadline",
} as const;

export type Cause = keyof typeof CAUSES;

const UNIT_BYTES = 64 * KIB;

/** Attributes each byte of a segment that leaves the origin. It only observes. */
export class OriginBytes {
  readonly byCause = Object.fromEntries(Object.keys(CAUSES).map((cause) => [cause, 0])) as Record<
    Cause,
    number
  >;
  readonly #world: World;
  readonly #players = new Map<SimHost, SimPlayer>();
  /** The bytes that were sent of each unit of each segment. */
  readonly #copied = new Map<string, number>();
  readonly #uplinks: UplinkLoads;

  constructor(world: World) {
    this.#world = world;
    world.origin.onSent = (host, offset, bytes) => this.#sent(host, offset, bytes);
    this.#uplinks = new UplinkLoads(world);
  }

  add(player: SimPlayer): void {
    this.#players.set(player.host, player);
  }

  #sent(host: SimHost, offset: number, bytes: number): void {
    const player = this.#players.get(host);
    if (!player) return;
    const unit = `${player.rendition} ${player.next} ${Math.floor(offset / UNIT_BYTES)}`;
    const copiedBytes = this.#copied.get(unit) ?? 0;
    const isFirst = offset % UNIT_BYTES >= copiedBytes;
    if (isFirst) this.#copied.set(unit, (offset % UNIT_BYTES) + bytes);
    this.byCause[isFirst ? "firstCopy" : this.#causeOf(player)] += bytes;
  }

  #causeOf({ host, rendition, isJoining, isListed }: SimPlayer): Cause {
    if (isJoining) return "firstSegments";
    if (!isListed) return "noHashes";
    const uploads = (other: SimHost) => other !== host && !other.hasLeft && this.#players.get(other)?.uploads;
    const sources = host.connections.open.filter(
      (other) => uploads(other) && this.#players.get(other)?.rendition === rendition,
    );
    if (sources.some((other) => !this.#uplinks.isFull(other))) return "missedDeadline";
    if (sources.length > 0) return "fullUplinks";
    const { hosts, options } = this.#world;
    const isReachable = hosts.some(
      (other) => uploads(other) && canConnect(host, other, options.pairFailures),
    );
    return isReachable ? "noRendition" : "unreachable";
  }
}
