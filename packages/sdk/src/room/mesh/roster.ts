import type { PeerId } from "../../base/ids.ts";
import type { MemberId } from "../api.ts";
import type { MemberKeys } from "../keys.ts";
import type { Channel } from "./channel.ts";
import type { Frame } from "./frames.ts";

/** What is known about one visit to the room, also after it has ended. */
export interface Visitor {
  readonly id: MemberId;
  readonly keys: MemberKeys;
  readonly peer: PeerId;
  /** By this member's clock. */
  readonly joinedAt: number;
  /** When the `admit` hook let it in. It is not sent what was said while it waited. */
  admittedAt?: number;
  record?: Frame<"record">;
  /** As its record names them. */
  neighbours: ReadonlySet<MemberId>;
  /** `isOwn`: it came from the visitor itself. Anybody could have made up another. */
  bye?: (Frame<"bye"> & { readonly isOwn: boolean }) | undefined;
  isBanned?: boolean;
  /** Of one that is present: since when there is no path to it. Of one that has left: when there last was none. */
  lostAt?: number | undefined;
}

/** Visitors that have left are remembered up to this number, so that what they sent cannot be played again. */
export const MAX_VISITORS = 1024;

/** Who is in the room, and the route to each. Every member signs a record of its neighbours, and all hold all records. */
export class Roster {
  /** None of these collections includes this member. */
  readonly visitors = new Map<MemberId, Visitor>();
  /** Those whose `join` the page has got, and not their `leave`. */
  readonly present = new Set<Visitor>();
  readonly #neighbours = new Map<Visitor, Channel>();
  readonly #onForget: (visitor: Visitor) => void;
  #routes: Map<Visitor, Channel> | undefined;

  constructor(onForget: (visitor: Visitor) => void) {
    this.#onForget = onForget;
  }

  get neighbours(): ReadonlyMap<Visitor, Channel> {
    return this.#neighbours;
  }

  /** For each visitor that can be reached, the channel with which a shortest path begins. */
  get routes(): ReadonlyMap<Visitor, Channel> {
    this.#routes ??= this.#findRoutes();
    return this.#routes;
  }

  /** Whether its feed is wanted: it is present, or will be with its first state. */
  isHeard(visitor: Visitor): boolean {
    return this.present.has(visitor) || (visitor.lostAt === undefined && this.routes.has(visitor));
  }

  /** Gives the known visitor of these keys, if there is one; undefined when nobody can be forgotten for a new one. */
  add(about: Pick<Visitor, "keys" | "peer" | "joinedAt">): Visitor | undefined {
    const { id } = about.keys;
    if (this.visitors.has(id)) return this.visitors.get(id);
    if (this.visitors.size >= MAX_VISITORS) {
      const gone = [...this.visitors.values()].find((one) => !this.present.has(one) && !this.routes.has(one));
      if (!gone) return undefined;
      this.visitors.delete(gone.id);
      this.#onForget(gone);
    }
    const visitor: Visitor = { ...about, id, neighbours: new Set() };
    this.visitors.set(id, visitor);
    return visitor;
  }

  setRecord(visitor: Visitor, record: Frame<"record">): void {
    visitor.record = record;
    visitor.neighbours = new Set(record.neighbours.match(/.{32}/g));
    if (record.version > (visitor.bye?.version ?? 0)) visitor.bye = undefined;
    this.#routes = undefined;
  }

  connect(visitor: Visitor, channel: Channel): void {
    visitor.bye = undefined;
    this.#neighbours.set(visitor, channel);
    this.#routes = undefined;
  }

  disconnect(visitor: Visitor): void {
    this.#neighbours.delete(visitor);
    this.#routes = undefined;
  }

  dismiss(visitor: Visitor): void {
    const { id: author, record } = visitor;
    visitor.bye = { type: "bye", author, version: record?.version ?? 0, next: 0, isOwn: true };
    this.#routes = undefined;
  }

  ban(visitor: Visitor): void {
    visitor.isBanned = true;
    this.#routes = undefined;
  }

  /** Breadth first. A connection counts when both its ends name it, so nobody can keep another in the room. */
  #findRoutes(): Map<Visitor, Channel> {
    const routes = new Map(this.#neighbours);
    for (const [visitor, channel] of routes) {
      for (const id of visitor.neighbours) {
        const next = this.visitors.get(id);
        if (
          next &&
          !routes.has(next) &&
          next.neighbours.has(visitor.id) &&
          !next.isBanned &&
          !next.bye?.isOwn
        )
          routes.set(next, channel);
      }
    }
    return routes;
  }
}
