import { lastOf } from "../base/compat.ts";
import { dropOldest } from "../base/drop-oldest.ts";
import type { DialId } from "../base/ids.ts";
import {
  type Envelope,
  MAX_STEPS,
  type Message,
  type Purpose,
  type Routed,
} from "../protocol/network-frame.ts";
import type { NodeIo, OverlayConnection, OverlayConnections } from "./connections.ts";
import { distance, pointOf } from "./node-ids.ts";
import type { NodeId } from "./ports.ts";

/** One signal of a dial, for the peer at `to`. */
export interface Carried {
  readonly to: NodeId;
  readonly dial: DialId;
  readonly purpose: Purpose;
  readonly signal: Uint8Array;
  readonly route?: readonly NodeId[];
}

const MAX_DIALS = 256;

/**
 * Picks a frame's next hop: along its source route while that is valid, otherwise greedily to the neighbour that is nearest
 * to the target or connected to the nearest node. Forwarding is stateless, because each frame carries its return path.
 */
export class Router {
  readonly #io: NodeIo;
  readonly #connections: OverlayConnections;
  readonly #point: number;
  readonly #onEnd: (frame: Routed) => void;
  /** The return route to the other end of each dial. */
  readonly #routes = new Map<DialId, readonly NodeId[]>();

  /** `onEnd`: a frame goes no further, since it is for us or nobody is nearer. */
  constructor(io: NodeIo, connections: OverlayConnections, onEnd: (frame: Routed) => void) {
    this.#io = io;
    this.#connections = connections;
    this.#point = pointOf(io.nodeId);
    this.#onEnd = onEnd;
  }

  /** A random request id, which only the nodes on the request's path learn. */
  newRequest(): number {
    return 1 + this.#io.random.below(2 ** 30);
  }

  send(to: NodeId, message: Message, { request = 0, route = [] }: Partial<Envelope> = {}): void {
    this.forward({ handle: 0, request, to, path: [], route, ...message });
  }

  respond(frame: Routed, message: Message): void {
    this.send(frame.path[0] ?? this.#io.nodeId, message, {
      request: frame.request,
      route: returnRoute(frame),
    });
  }

  carry({ to, dial, purpose, signal, route = [] }: Carried): void {
    this.send(to, { type: "carry", dial, purpose, signal }, { route: this.#routes.get(dial) ?? route });
  }

  /** Tells the author that its dial has failed, unless the frame is itself a refusal. */
  refuse(frame: Routed<"carry">): void {
    const { dial, purpose, signal } = frame;
    if (signal.byteLength > 0)
      this.respond(frame, { type: "carry", dial, purpose, signal: new Uint8Array() });
  }

  /** Our signals of this dial take this frame's path in reverse. */
  remember(frame: Routed<"carry">): void {
    this.#routes.set(frame.dial, returnRoute(frame));
    dropOldest(this.#routes, MAX_DIALS);
  }

  /** `tried`: connections on which the frame may have been lost. */
  forward(frame: Routed, tried: readonly NodeId[] = []): void {
    const isForUs = frame.to === this.#io.nodeId && frame.type !== "locate";
    const step = isForUs || frame.path.length >= MAX_STEPS ? undefined : this.#step(frame, tried);
    if (step) {
      const { connection, route } = step;
      const retry = () => this.forward(frame, [...tried, connection.nodeId]);
      // A page that is only busy acknowledges late. No other route leads to it, so the last hop is not retried.
      const isLast = connection.nodeId === frame.to || tried.length >= 2;
      this.#connections.pass(connection, { ...frame, route }, isLast ? undefined : retry);
    } else if (!tried.some((nodeId) => this.#connections.all.has(nodeId)) || frame.type === "locate")
      this.#onEnd(frame);
  }

  isNearest(target: NodeId): boolean {
    return !this.nearest(target, [], distance(this.#point, pointOf(target)));
  }

  /** The member by which a frame gets nearest to its goal, if that is nearer than `limit`. */
  nearest(
    target: NodeId,
    except: readonly NodeId[],
    limit = Number.POSITIVE_INFINITY,
  ): OverlayConnection | undefined {
    const point = pointOf(target);
    const { all } = this.#connections;
    let chosen: OverlayConnection | undefined;
    let least = limit;
    for (const connection of all.values()) {
      if (!connection.isMember) continue;
      let reach = distance(connection.point, point);
      for (let at = 0; at < connection.points.length; at++) {
        const apart = distance(connection.points[at] as number, point);
        if (apart >= reach || apart >= least) continue;
        const nodeId = connection.neighbours[at] as NodeId;
        if (nodeId !== this.#io.nodeId && !all.has(nodeId) && !except.includes(nodeId)) reach = apart;
      }
      // Farther than any distance: a late connection serves only an author who has no other.
      if (connection.isLate) reach += 1;
      if (reach >= least || except.includes(connection.nodeId)) continue;
      chosen = connection;
      least = reach;
    }
    return chosen;
  }

  #step(
    { to, path, route }: Routed,
    tried: readonly NodeId[],
  ): { connection: OverlayConnection; route: readonly NodeId[] } | undefined {
    const except = tried.length > 0 ? [...path, ...tried] : path;
    for (let at = route.length; at >= 0; at--) {
      const connection = this.#connections.all.get(route[at] ?? to);
      if (
        connection?.isReady &&
        (connection.isMember || connection.nodeId === to) &&
        !except.includes(connection.nodeId)
      )
        return { connection, route: route.slice(at + 1) };
    }
    // An author may be a guest, whose own node id counts for nothing.
    const towards = (target: NodeId) =>
      this.nearest(target, except, path.length > 0 ? distance(this.#point, pointOf(target)) : undefined);
    // A guest is found only at the last node of its route.
    const last = lastOf(route);
    const byRoute = last && towards(last);
    if (byRoute) return { connection: byRoute, route };
    const connection = towards(to);
    return connection && { connection, route: [] };
  }
}

/** The nodes between us and a frame's author. */
export function returnRoute({ path }: Envelope): NodeId[] {
  return path.slice(1).reverse();
}
