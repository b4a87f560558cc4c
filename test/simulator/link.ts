import { second } from "#sdk/base/time.ts";
import type { EventQueue } from "./event-queue.ts";
import { RouterQueue } from "./packet-path.ts";

/** A host's line to the net. */
export interface LineOptions {
  readonly upBytesPerSecond: number;
  readonly downBytesPerSecond: number;
  /** From the host to the middle of the net, one way, ms. */
  readonly latencyMs: number;
  /** Parcels arrive while they are sent. */
  readonly cutThrough?: boolean;
  /** Connections are simulated packet by packet, with congestion control. Both ends of a connection need it. */
  readonly packets?: {
    /** The length of the tail-drop queue in each direction. */
    readonly queueMs: number;
    /** The share of packets that is lost at random between the host and the middle of the net, each way. */
    readonly loss: number;
  };
}

/** Something on its way. */
export interface Parcel {
  readonly bytes: number;
  /** It has left the sender. */
  readonly sent?: () => void;
  readonly arrived: () => void;
  /** So small that it slips in between the packets of others; it takes no turn. */
  readonly small?: boolean;
}

/** Takes the parcels of flows across in packets. */
export interface Carrier {
  send(flow: Flow, parcel: Parcel): void;
}

/** An ordered stream of parcels from one host to another. */
export class Flow {
  readonly to: Line;
  /** Undefined: parcels travel whole. */
  readonly carrier: Carrier | undefined;
  readonly queue: Parcel[] = [];
  /** Nothing more leaves; what left arrives. */
  closed = false;
  /** It waits for its turn on the sender's uplink. */
  waiting = false;
  /** When its latest small parcel has left. */
  smallAt = 0;

  constructor(to: Line, carrier?: Carrier) {
    this.carrier = carrier;
    this.to = to;
  }
}

/**
 * A parcel occupies the sender's uplink for its length, then, a latency later, the receiver's downlink. Flows take turns
 * on the uplink, as connections do. By default it is stored and forwarded as a whole; with `cutThrough` the receiver's
 * downlink takes it in while it is sent, as packets do, so that a parcel of megabytes does not pay its length twice.
 */
export class Line {
  readonly options: LineOptions;
  /** Only packets pass these. */
  readonly uplink: RouterQueue;
  readonly downlink: RouterQueue;
  readonly #queue: EventQueue;
  readonly #turns: Flow[] = [];
  #sending = false;
  #downFreeAt = 0;

  constructor(queue: EventQueue, options: LineOptions) {
    this.#queue = queue;
    this.options = options;
    const queueMs = options.packets?.queueMs ?? Number.POSITIVE_INFINITY;
    this.uplink = new RouterQueue(options.upBytesPerSecond, queueMs);
    this.downlink = new RouterQueue(options.downBytesPerSecond, queueMs);
  }

  send(flow: Flow, parcel: Parcel): void {
    if (flow.carrier) return flow.carrier.send(flow, parcel);
    if (parcel.small) return this.#slipIn(flow, parcel);
    flow.queue.push(parcel);
    this.#queueUp(flow);
    this.#next();
  }

  #slipIn(flow: Flow, parcel: Parcel): void {
    const { options } = flow.to;
    const rate = Math.min(this.options.upBytesPerSecond, options.downBytesPerSecond);
    // In order, as the small ones before it: a longer one must not be overtaken.
    flow.smallAt = Math.max(flow.smallAt, this.#queue.now) + (parcel.bytes * second) / rate;
    this.#queue.at(flow.smallAt + this.options.latencyMs + options.latencyMs, parcel.arrived);
  }

  #queueUp(flow: Flow): void {
    if (flow.waiting || flow.queue.length === 0) return;
    flow.waiting = true;
    this.#turns.push(flow);
  }

  #next(): void {
    if (this.#sending) return;
    const flow = this.#turns.shift();
    if (!flow) return;
    flow.waiting = false;
    const parcel = flow.queue.shift();
    if (!parcel || flow.closed) return this.#next();
    this.#sending = true;
    this.#queue.after((parcel.bytes * second) / this.options.upBytesPerSecond, () => {
      this.#sending = false;
      this.#queueUp(flow);
      const latencyMs = this.options.latencyMs + flow.to.options.latencyMs;
      this.#queue.after(latencyMs, () => flow.to.#receive(parcel));
      if (!flow.closed) parcel.sent?.();
      this.#next();
    });
  }

  #receive(parcel: Parcel): void {
    const { now } = this.#queue;
    const lengthMs = (parcel.bytes * second) / this.options.downBytesPerSecond;
    if (this.options.cutThrough) this.#downFreeAt = Math.max(now, this.#downFreeAt + lengthMs);
    else this.#downFreeAt = Math.max(now, this.#downFreeAt) + lengthMs;
    this.#queue.at(this.#downFreeAt, parcel.arrived);
  }
}
