import type { DialId } from "../base/ids.ts";
import { dropOldest } from "../engine/swarm/membership.ts";
import {
  type Envelope,
  MAX_STEPS,
  type Message,
  type Purpose,
  type Routed,
} from "../protocol/network-frame.ts";
import type { Link, Links, Wire } from "./connections.ts";
import { distance, pointOf } from "./node-ids.ts";
import type { Place } from "./ports.ts";

/** One signal of a dial, for the peer at `to`. */
export interface Carried {
  readonly to: Place;
  readonly dial: DialId;
  readonly purpose: Purpose;
  readonly signal: Uint8Array;
  readonly route?: readonly Place[];
}

const MOST_DIALS = 256;

/**
 * Picks the next step of a frame: along its route while that holds, or else to the neighbour that is nearest to its goal
 * or is linked with the nearest. Nobody keeps anything about the frames of others: each has its way back in it.
 */
export class Router {
  readonly #wire: Wire;
  readonly #links: Links;
  readonly #point: number;
  readonly #onEnd: (frame: Routed) => void;
  /** By which places the other end of each dial has reached us. */
  readonly #routes = new Map<DialId, readonly Place[]>();

  /** `onEnd`: a frame goes no further, since it is for us or nobody is nearer. */
  constructor(wire: Wire, links: Links, onEnd: (frame: Routed) => void) {
    this.#wire = wire;
    this.#links = links;
    this.#point = pointOf(wire.place);
    this.#onEnd = onEnd;
  }

  /** A number for a question, which only those on its way know. */
  newRequest(): number {
    return 1 + this.#wire.random.below(2 ** 30);
  }

  send(to: Place, message: Message, { request = 0, route = [] }: Partial<Envelope> = {}): void {
    this.forward({ handle: 0, request, to, path: [], route, ...message });
  }

  answer(question: Routed, message: Message): void {
    this.send(question.path[0] ?? this.#wire.place, message, {
      request: question.request,
      route: wayBack(question),
    });
  }

  carry({ to, dial, purpose, signal, route = [] }: Carried): void {
    this.send(to, { type: "carry", dial, purpose, signal }, { route: this.#routes.get(dial) ?? route });
  }

  /** Tells the author that its dial is in vain, unless it says just that itself. */
  refuse(frame: Routed<"carry">): void {
    const { dial, purpose, signal } = frame;
    if (signal.byteLength > 0) this.answer(frame, { type: "carry", dial, purpose, signal: new Uint8Array() });
  }

  /** Our signals of this dial take the way by which this one came. */
  remember(frame: Routed<"carry">): void {
    this.#routes.set(frame.dial, wayBack(frame));
    dropOldest(this.#routes, MOST_DIALS);
  }

  /** `tried`: links on which the frame may have been lost. */
  forward(frame: Routed, tried: readonly Place[] = []): void {
    const isForUs = frame.to === this.#wire.place && frame.type !== "locate";
    const step = isForUs || frame.path.length >= MAX_STEPS ? undefined : this.#step(frame, tried);
    if (step) {
      const { link, route } = step;
      const retry = () => this.forward(frame, [...tried, link.place]);
      // A page that is only busy confirms late: no other way leads to it, and it is not given up for that.
      const isLast = link.place === frame.to || tried.length >= 2;
      this.#links.pass(link, { ...frame, route }, isLast ? undefined : retry);
    } else if (!tried.some((place) => this.#links.all.has(place)) || frame.type === "locate")
      this.#onEnd(frame);
  }

  isNearest(goal: Place): boolean {
    return !this.nearest(goal, [], distance(this.#point, pointOf(goal)));
  }

  /** The member by which a frame gets nearest to its goal, if that is nearer than `limit`. */
  nearest(goal: Place, except: readonly Place[], limit = Number.POSITIVE_INFINITY): Link | undefined {
    const point = pointOf(goal);
    const { all } = this.#links;
    let chosen: Link | undefined;
    let least = limit;
    for (const link of all.values()) {
      if (!link.isMember) continue;
      let reach = distance(link.point, point);
      for (let at = 0; at < link.points.length; at++) {
        const apart = distance(link.points[at] as number, point);
        if (apart >= reach || apart >= least) continue;
        const place = link.neighbours[at] as Place;
        if (place !== this.#wire.place && !all.has(place) && !except.includes(place)) reach = apart;
      }
      // Farther than any distance: a late link serves only an author who has no other.
      if (link.isLate) reach += 1;
      if (reach >= least || except.includes(link.place)) continue;
      chosen = link;
      least = reach;
    }
    return chosen;
  }

  #step(
    { to, path, route }: Routed,
    tried: readonly Place[],
  ): { link: Link; route: readonly Place[] } | undefined {
    const except = tried.length > 0 ? [...path, ...tried] : path;
    for (let at = route.length; at >= 0; at--) {
      const link = this.#links.all.get(route[at] ?? to);
      if (link?.isReady && (link.isMember || link.place === to) && !except.includes(link.place))
        return { link, route: route.slice(at + 1) };
    }
    // An author may be a guest, whose own place counts for nothing.
    const towards = (goal: Place) =>
      this.nearest(goal, except, path.length > 0 ? distance(this.#point, pointOf(goal)) : undefined);
    // A guest is found only at the last place of its route.
    const last = route.at(-1);
    const byRoute = last && towards(last);
    if (byRoute) return { link: byRoute, route };
    const link = towards(to);
    return link && { link, route: [] };
  }
}

/** The places between us and a frame's author. */
export function wayBack({ path }: Envelope): Place[] {
  return path.slice(1).reverse();
}
