import type { DialId } from "../base/ids.ts";
import { dropOldest } from "../engine/swarm/membership.ts";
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

const MOST_DIALS = 256;

/**
 * Picks the next step of a frame: along its route while that holds, or else to the neighbour that is nearest to its goal
 * or is linked with the nearest. Nobody keeps anything about the frames of others: each has its way back in it.
 */
export class Router {
  readonly #io: NodeIo;
  readonly #connections: OverlayConnections;
  readonly #point: number;
  readonly #onEnd: (frame: Routed) => void;
  /** By which places the other end of each dial has reached us. */
  readonly #routes = new Map<DialId, readonly NodeId[]>();

  /** `onEnd`: a frame goes no further, since it is for us or nobody is nearer. */
  constructor(io: NodeIo, connections: OverlayConnections, onEnd: (frame: Routed) => void) {
    this.#io = io;
    this.#connections = connections;
    this.#point = pointOf(io.nodeId);
    this.#onEnd = onEnd;
  }

  /** A number for a question, which only those on its way know. */
  newRequest(): number {
    return 1 + this.#io.random.below(2 ** 30);
  }

  send(to: NodeId, message: Message, { request = 0, route = [] }: Partial<Envelope> = {}): void {
    this.forward({ handle: 0, request, to, path: [], route, ...message });
  }

  respond(question: Routed, message: Message): void {
    this.send(question.path[0] ?? this.#io.nodeId, message, {
      request: question.request,
      route: returnRoute(question),
    });
  }

  carry({ to, dial, purpose, signal, route = [] }: Carried): void {
    this.send(to, { type: "carry", dial, purpose, signal }, { route: this.#routes.get(dial) ?? route });
  }

  /** Tells the author that its dial is in vain, unless it says just that itself. */
  refuse(frame: Routed<"carry">): void {
    const { dial, purpose, signal } = frame;
    if (signal.byteLength > 0)
      this.respond(frame, { type: "carry", dial, purpose, signal: new Uint8Array() });
  }

  /** Our signals of this dial take the way by which this one came. */
  remember(frame: Routed<"carry">): void {
    this.#routes.set(frame.dial, returnRoute(frame));
    dropOldest(this.#routes, MOST_DIALS);
  }

  /** `tried`: links on which the frame may have been lost. */
  forward(frame: Routed, tried: readonly NodeId[] = []): void {
    const isForUs = frame.to === this.#io.nodeId && frame.type !== "locate";
    const step = isForUs || frame.path.length >= MAX_STEPS ? undefined : this.#step(frame, tried);
    if (step) {
      const { connection, route } = step;
      const retry = () => this.forward(frame, [...tried, connection.nodeId]);
      // A page that is only busy confirms late: no other way leads to it, and it is not given up for that.
      const isLast = connection.nodeId === frame.to || tried.length >= 2;
      this.#connections.pass(connection, { ...frame, route }, isLast ? undefined : retry);
    } else if (!tried.some((nodeId) => this.#connections.all.has(nodeId)) || frame.type === "locate")
      this.#onEnd(frame);
  }

  isNearest(goal: NodeId): boolean {
    return !this.nearest(goal, [], distance(this.#point, pointOf(goal)));
  }

  /** The member by which a frame gets nearest to its goal, if that is nearer than `limit`. */
  nearest(
    goal: NodeId,
    except: readonly NodeId[],
    limit = Number.POSITIVE_INFINITY,
  ): OverlayConnection | undefined {
    const point = pointOf(goal);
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
      // Farther than any distance: a late link serves only an author who has no other.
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
    // An author may be a guest, whose own place counts for nothing.
    const towards = (goal: NodeId) =>
      this.nearest(goal, except, path.length > 0 ? distance(this.#point, pointOf(goal)) : undefined);
    // A guest is found only at the last place of its route.
    const last = route.at(-1);
    const byRoute = last && towards(last);
    if (byRoute) return { connection: byRoute, route };
    const connection = towards(to);
    return connection && { connection, route: [] };
  }
}

/** The places between us and a frame's author. */
export function returnRoute({ path }: Envelope): NodeId[] {
  return path.slice(1).reverse();
}
