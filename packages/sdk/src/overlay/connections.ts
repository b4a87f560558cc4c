import type { Random } from "../base/random.ts";
import { limiter, type TokenBucket, tryTake } from "../base/rates.ts";
import { second } from "../base/time.ts";
import { CAN_LOOKUP, CAN_SEARCH } from "../protocol/capabilities.ts";
import type { ByeReason } from "../protocol/frames/bye.ts";
import { PROTOCOL_VERSION } from "../protocol/limits.ts";
import type { NetworkFrame, Routed } from "../protocol/network-frame.ts";
import { pointOf, type Spot } from "./node-ids.ts";
import type { Place } from "./ports.ts";

/** What a node does to the world. Results come later, as calls of the `NetworkNode`. */
export interface Wire {
  readonly place: Place;
  readonly random: Random;
  /** ms, never going back. */
  now(): number;
  /** Dials a super peer at its address. */
  enter(place: Place): void;
  /** Begins a connection by signals, in place of one that is under way. */
  connect(place: Place, initiator: boolean): void;
  signal(place: Place, signal: object): void;
  send(place: Place, frame: NetworkFrame): void;
  hangUp(place: Place): void;
}

const ALIVE_EVERY_MS = 4 * second;
const SILENT_MS = 10 * second;
/** A frame that is not confirmed within this time takes another way: its receiver may have vanished. */
const CONFIRM_MS = second;
/** A link that leaves more frames unconfirmed takes none. */
const MOST_UNCONFIRMED = 1024;
/** What one link may bring: units a second, and at once. A frame is one unit, and so is each of its kilobytes. */
const UNITS_PER_SECOND = 100;
const BURST_UNITS = 400;

/** An open connection to another peer of the network. */
export class Link implements Spot {
  readonly place: Place;
  readonly point: number;
  /** Undefined before its hello. */
  capabilities: number | undefined;
  /** It has said whether it is a member. */
  isReady = false;
  isMember = false;
  /** It is late in confirming a frame. */
  isLate = false;
  /** The members that it is linked with, and where they stand. */
  neighbours: readonly Place[] = [];
  points: readonly number[] = [];
  heardAt: number;
  sentAt: number;
  readonly unconfirmed: { readonly at: number; retry: (() => void) | undefined }[] = [];
  readonly allowance: TokenBucket;

  constructor(place: Place, now: number) {
    this.place = place;
    this.point = pointOf(place);
    this.heardAt = now;
    this.sentAt = now;
    this.allowance = limiter(BURST_UNITS, second / UNITS_PER_SECOND, now);
  }

  takes(type: NetworkFrame["type"]): boolean {
    if (type === "hello" || type === "bye") return true;
    return ((this.capabilities ?? 0) & (type === "query" || type === "hits" ? CAN_SEARCH : CAN_LOOKUP)) !== 0;
  }
}

interface LinkEvents {
  onHello(link: Link): void;
  onNeighbours(link: Link, isFirst: boolean): void;
  onRouted(frame: Routed): void;
  /** `reason`: that of either side's goodbye, if there was one. */
  onEnd(place: Place, reason: ByeReason | undefined): void;
}

/** The life of links: hello, confirmations, silence, limits and goodbye. */
export class Links {
  /** The oldest first. */
  readonly all = new Map<Place, Link>();
  readonly #wire: Wire;
  readonly #events: LinkEvents;

  constructor(wire: Wire, events: LinkEvents) {
    this.#wire = wire;
    this.#events = events;
  }

  /** Those that pass frames on. */
  get members(): Link[] {
    return [...this.all.values()].filter(({ isMember }) => isMember);
  }

  opened(place: Place): void {
    const link = new Link(place, this.#wire.now());
    this.all.set(place, link);
    const request = CAN_LOOKUP | CAN_SEARCH;
    this.send(link, { type: "hello", handle: 0, request, version: PROTOCOL_VERSION, peer: this.#wire.place });
  }

  /** The one way out, so that nobody gets a frame that it has not announced. */
  send(link: Link, frame: NetworkFrame): void {
    if (!link.takes(frame.type)) return;
    link.sentAt = this.#wire.now();
    this.#wire.send(link.place, frame);
  }

  /** Sends a frame one step further. `retry` is called if it may not have arrived. */
  pass(link: Link, frame: Routed, retry?: () => void): void {
    if (!link.takes(frame.type) || link.unconfirmed.length >= MOST_UNCONFIRMED) return;
    link.unconfirmed.push({ at: this.#wire.now(), retry });
    this.send(link, { ...frame, path: [...frame.path, this.#wire.place] });
  }

  receive(place: Place, frame: NetworkFrame): void {
    const link = this.all.get(place);
    if (!link) return;
    const now = this.#wire.now();
    link.heardAt = now;
    if (frame.type === "bye") return this.end(place, frame.reason);
    if ((frame.type === "hello") !== (link.capabilities === undefined))
      return this.hangUp(place, "violation");
    switch (frame.type) {
      case "hello":
        link.capabilities = frame.request;
        if (frame.version !== PROTOCOL_VERSION || !link.takes("seek")) return this.hangUp(place, "version");
        return this.#events.onHello(link);
      case "alive":
        return;
      case "taken":
        link.unconfirmed.shift();
        link.isLate = false;
        return;
      case "neighbours": {
        const isFirst = !link.isReady;
        link.isReady = true;
        link.isMember = frame.member;
        link.neighbours = frame.places;
        link.points = frame.places.map(pointOf);
        return this.#events.onNeighbours(link, isFirst);
      }
      default:
        if (frame.path.at(-1) !== place) return this.hangUp(place, "violation");
        this.send(link, { type: "taken", handle: 0, request: 0 });
        // Too much is dropped and no offence: the neighbour may only pass on what others send.
        if (tryTake(link.allowance, unitsOf(frame), now)) this.#events.onRouted(frame);
    }
  }

  hangUp(place: Place, reason: ByeReason): void {
    const link = this.all.get(place);
    if (link) this.send(link, { type: "bye", handle: 0, request: 0, reason });
    this.end(place, reason);
  }

  /** A connection is over, or was never made. */
  end(place: Place, reason?: ByeReason): void {
    const link = this.all.get(place);
    this.all.delete(place);
    this.#wire.hangUp(place);
    this.#events.onEnd(place, reason);
    if (link) retryAll(link);
  }

  tick(now: number): void {
    for (const link of this.all.values()) {
      if (now >= link.heardAt + SILENT_MS) this.hangUp(link.place, "silent");
      else if (now >= link.sentAt + ALIVE_EVERY_MS) this.send(link, { type: "alive", handle: 0, request: 0 });
      if (link.isLate || now < (link.unconfirmed[0]?.at ?? now) + CONFIRM_MS) continue;
      link.isLate = true;
      retryAll(link);
    }
  }
}

function retryAll({ unconfirmed }: Link): void {
  for (const sent of [...unconfirmed]) {
    const { retry } = sent;
    sent.retry = undefined;
    retry?.();
  }
}

function unitsOf(frame: Routed): number {
  if (frame.type === "carry") return 1 + frame.signal.byteLength / 1000;
  if (frame.type === "hits") return 1 + JSON.stringify(frame.hits).length / 1000;
  // A query makes as many frames elsewhere as its budget says.
  return frame.type === "query" ? 1 + frame.budget / 4 : 1;
}
