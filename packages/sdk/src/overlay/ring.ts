import { second } from "../base/time.ts";
import { BanList } from "../engine/swarm/membership.ts";
import { MAX_NEIGHBOURS, type Purpose, type Routed } from "../protocol/network-frame.ts";
import type { Bootstrap } from "./bootstrap.ts";
import type { NodeIo, OverlayConnection, OverlayConnections } from "./connections.ts";
import type { Dials } from "./dials.ts";
import { around, clockwise, distance, nodeIdAt, pointOf, positionOf, type RingPosition } from "./node-ids.ts";
import type { NodeId } from "./ports.ts";
import { type Router, returnRoute } from "./router.ts";

/** Connections to successors, and to predecessors. */
const NEAR = 2;
/** Long-distance connections that a member opens, and those that it accepts. */
const OWN_SHORTCUTS = 2;
const ACCEPTED_SHORTCUTS = 4;
const PAGE_CONNECTIONS = 12;
const SUPER_PEER_CONNECTIONS = 400;
/** A node whose connection ended or failed is not dialled for this time. */
const AVOID_MS = 30 * second;
/** Locating one's own node id finds neighbours that no connection reports, which merges partitioned rings. */
const LOCATE_EVERY_MS = 30 * second;
/** Changes within this time are handled and reported together. */
const PLAN_EVERY_MS = 2 * second;
const SOON_MS = 2 * second;
/** The backoff after failed dials grows to this: behind some NATs no other page is reachable. */
const MAX_BACKOFF_MS = 300 * second;
const FAILURES_BEFORE_BACKOFF = 6;

interface RingParts {
  readonly io: NodeIo;
  readonly connections: OverlayConnections;
  readonly router: Router;
  readonly dials: Dials;
  readonly bootstrap: Bootstrap;
  readonly isSuperPeer: boolean;
}

interface Known extends RingPosition {
  readonly route: readonly NodeId[];
}

/**
 * Decides which connections to keep: successors and predecessors on the ring, and shortcuts with log-uniform distances
 * (Symphony: Manku, Bawa and Raghavan, 2003). A guest keeps only its bootstrap connections.
 */
export class Ring {
  readonly #parts: RingParts;
  readonly #point: number;
  readonly #avoided = new BanList();
  /** True for those that we made. */
  readonly #shortcuts = new Map<NodeId, boolean>();
  #state: "guest" | "locating" | "joining" | "member";
  /** The nodes around our node id, as of the last `locate`. */
  #located: readonly Known[] = [];
  #locating = { request: 0, nextAt: 0 };
  #drawing = { request: 0, nextAt: 0, pauseMs: SOON_MS };
  #failures = 0;
  #backoffUntil = 0;
  #reported = "";
  #planAt = 0;

  constructor(parts: RingParts) {
    this.#parts = parts;
    this.#point = pointOf(parts.io.nodeId);
    this.#state = parts.isSuperPeer ? "member" : "guest";
  }

  get isMember(): boolean {
    return this.#state === "member";
  }

  opened(nodeId: NodeId): void {
    const { dials, connections, isSuperPeer } = this.#parts;
    const dial = dials.all.get(nodeId);
    dials.all.delete(nodeId);
    if (dial) this.#failures = 0;
    if (dial?.purpose === "far") this.#shortcuts.set(nodeId, dial.ours);
    if (connections.all.size >= (isSuperPeer ? SUPER_PEER_CONNECTIONS : PAGE_CONNECTIONS)) this.#makeRoom();
  }

  ended(nodeId: NodeId): void {
    const { io, dials } = this.#parts;
    const now = io.now();
    if (dials.all.get(nodeId)?.ours && ++this.#failures >= FAILURES_BEFORE_BACKOFF)
      this.#backoffUntil =
        now + Math.min(MAX_BACKOFF_MS, second * 2 ** (this.#failures - FAILURES_BEFORE_BACKOFF));
    else if (!dials.all.has(nodeId) && !this.#shortcuts.has(nodeId))
      this.#locating.nextAt = Math.min(this.#locating.nextAt, now + SOON_MS);
    dials.all.delete(nodeId);
    this.#shortcuts.delete(nodeId);
    this.#avoided.add(nodeId, now + AVOID_MS);
  }

  /** Reports whether we are a member, and which members we are connected to. */
  sendNeighbours(connection: OverlayConnection, nodeIds = this.#neighbours(this.#point)): void {
    this.#parts.connections.send(connection, {
      type: "neighbours",
      handle: 0,
      request: 0,
      member: this.isMember,
      nodeIds,
    });
  }

  accepts(nodeId: NodeId, purpose: Purpose): boolean {
    if (this.#state === "guest" || this.#isEngaged(nodeId)) return false;
    if (purpose === "far") return this.#countShortcuts(false) < ACCEPTED_SHORTCUTS;
    // One more than we would dial, since the other may not reach one who stands between us.
    const position = positionOf(nodeId);
    return around(this.#point, [position, ...this.#parts.connections.members], NEAR + 1).includes(position);
  }

  onLocate(frame: Routed<"locate">): void {
    if (frame.path.length > 0)
      this.#parts.router.respond(frame, {
        type: "located",
        hasRoom: this.#countShortcuts(false) < ACCEPTED_SHORTCUTS,
        nodeIds: this.#neighbours(pointOf(frame.to), NEAR + 1),
      });
  }

  onLocated(frame: Routed<"located">): void {
    const {
      request,
      nodeIds,
      path: [from],
    } = frame;
    if (!from || this.#state === "guest") return;
    const route = returnRoute(frame);
    if (request === this.#locating.request) {
      const others = nodeIds.map((nodeId) => ({ ...positionOf(nodeId), route: [...route, from] }));
      this.#located = [{ ...positionOf(from), route }, ...others];
      if (this.#state === "locating") this.#state = "joining";
    } else if (
      request === this.#drawing.request &&
      frame.hasRoom &&
      !this.#isEngaged(from) &&
      !this.#isAvoided(from)
    ) {
      this.#drawing = { request: -1, nextAt: 0, pauseMs: SOON_MS };
      this.#parts.dials.dial(from, "far", route);
    }
  }

  /** `mayJoin`: this peer may work for others. */
  tick(now: number, mayJoin: boolean): void {
    const { connections, isSuperPeer } = this.#parts;
    if (now < this.#planAt || (this.#state === "guest" && !mayJoin)) return;
    const { members } = connections;
    if (!isSuperPeer && (!mayJoin || members.length === 0)) this.#withdraw(members);
    else if (members.length > 0) {
      if (this.#state === "guest") this.#state = "locating";
      this.#locate(now, members);
      if (this.#state !== "locating" && now >= this.#backoffUntil) {
        this.#connectNear(members);
        if (this.isMember) this.#drawShortcut(now, members);
      }
    }
    const nodeIds = this.#neighbours(this.#point);
    const reported = `${this.isMember}${nodeIds}`;
    if (reported !== this.#reported)
      for (const connection of connections.all.values())
        if (connection.isMember || !isSuperPeer) this.sendNeighbours(connection, nodeIds);
    this.#reported = reported;
    if (this.isMember) this.#planAt = now + PLAN_EVERY_MS;
  }

  /** Becomes a guest of the two oldest connections. */
  #withdraw(members: readonly OverlayConnection[]): void {
    if (this.#state === "guest") return;
    const { connections, dials } = this.#parts;
    this.#state = "guest";
    this.#locating.nextAt = 0;
    const kept = members.slice(0, 2).map(({ nodeId }) => nodeId);
    for (const nodeId of [...connections.all.keys(), ...dials.all.keys()])
      if (!kept.includes(nodeId)) connections.disconnect(nodeId, "full");
  }

  #locate(now: number, members: readonly OverlayConnection[]): void {
    const { io, router } = this.#parts;
    if (now < this.#locating.nextAt) return;
    const request = router.newRequest();
    this.#locating = { request, nextAt: now + (this.#state === "locating" ? 2 * SOON_MS : LOCATE_EVERY_MS) };
    const first = members[io.random.below(members.length)] as OverlayConnection;
    router.send(io.nodeId, { type: "locate" }, { request, route: [first.nodeId] });
  }

  #connectNear(members: readonly OverlayConnection[]): void {
    const { io, connections, dials } = this.#parts;
    const known = new Map<NodeId, Known>();
    const near = around(
      this.#point,
      members.filter(({ isLate }) => !isLate),
      NEAR,
    );
    for (const { nodeId, point } of near) known.set(nodeId, { nodeId, point, route: [] });
    const isBetween = between(near);
    const consider = (one: Known) => {
      if (one.nodeId !== io.nodeId && !known.has(one.nodeId) && !this.#isAvoided(one.nodeId))
        known.set(one.nodeId, one);
    };
    for (const { nodeId, neighbours, points } of members)
      points.forEach((point, at) => {
        if (isBetween(point)) consider({ nodeId: neighbours[at] as NodeId, point, route: [nodeId] });
      });
    for (const one of this.#located) consider(one);
    for (const { nodeId, route } of around(this.#point, known.values(), NEAR)) {
      if (connections.all.has(nodeId)) this.#state = "member";
      else if (!this.#isEngaged(nodeId)) dials.dial(nodeId, "near", route);
    }
    // A member learns of nearby nodes from its connections, which know who has left since.
    if (this.isMember) this.#located = [];
  }

  #drawShortcut(now: number, members: readonly OverlayConnection[]): void {
    const { io, router } = this.#parts;
    const { nextAt, pauseMs } = this.#drawing;
    if (now < nextAt || this.#countShortcuts(true) >= OWN_SHORTCUTS) return;
    // The distance to the ring neighbours gives an estimate of the number of members.
    const reaches = around(this.#point, members, NEAR).map(({ point }) => distance(point, this.#point));
    const least = 2 * (reaches.sort((a, b) => a - b)[reaches.length >> 1] ?? 0);
    const length = (least ** io.random.next() / 2) * (io.random.below(2) ? 1 : -1);
    const request = router.newRequest();
    // In a small ring most draws hit a node that is already connected.
    this.#drawing = { request, nextAt: now + pauseMs, pauseMs: Math.min(LOCATE_EVERY_MS, 1.5 * pauseMs) };
    router.send(nodeIdAt(this.#point + length), { type: "locate" }, { request });
  }

  /** Closes the oldest of the least valuable connections. */
  #makeRoom(): void {
    const { connections } = this.#parts;
    const near = around(this.#point, connections.members, NEAR);
    // A guest has no other way in, and a member has.
    const worth = (connection: OverlayConnection) =>
      near.includes(connection)
        ? 3
        : this.#shortcuts.has(connection.nodeId)
          ? 2
          : Number(!connection.isMember);
    const least = [...connections.all.values()].reduce((one, other) =>
      worth(other) < worth(one) ? other : one,
    );
    connections.disconnect(least.nodeId, "full");
  }

  #neighbours(point: number, count = MAX_NEIGHBOURS / 2): NodeId[] {
    if (!this.isMember) return [];
    const members = this.#parts.connections.members.filter(({ isLate }) => !isLate);
    return around(point, members, count).map(({ nodeId }) => nodeId);
  }

  #countShortcuts(ours: boolean): number {
    const dialled = [...this.#parts.dials.all.values()].filter(
      (dial) => dial.purpose === "far" && dial.ours === ours,
    );
    return dialled.length + [...this.#shortcuts.values()].filter((isOurs) => isOurs === ours).length;
  }

  #isEngaged(nodeId: NodeId): boolean {
    const { io, connections, dials, bootstrap } = this.#parts;
    return (
      nodeId === io.nodeId ||
      connections.all.has(nodeId) ||
      dials.all.has(nodeId) ||
      bootstrap.isDialling(nodeId)
    );
  }

  #isAvoided(nodeId: NodeId): boolean {
    return this.#avoided.has(nodeId, this.#parts.io.now());
  }
}

/** Whether a point lies within the span of the ring neighbours, as `around` gives them. */
function between(near: readonly RingPosition[]): (point: number) => boolean {
  const [ahead, behind] = [near[NEAR - 1], near[NEAR]];
  if (!ahead || !behind || near.length < 2 * NEAR) return () => true;
  const width = clockwise(behind.point, ahead.point);
  return (point) => clockwise(behind.point, point) < width;
}
