import { type DialId, parseDialId } from "../base/ids.ts";
import { limiter, type TokenBucket, tryTake } from "../base/rates.ts";
import { second } from "../base/time.ts";
import { fromBytes, isOffer, toBytes } from "../engine/signals.ts";
import type { Purpose, Routed } from "../protocol/network-frame.ts";
import type { NodeIo, OverlayConnections } from "./connections.ts";
import type { NodeId } from "./ports.ts";
import type { Router } from "./router.ts";

export interface Dial {
  readonly dial: DialId;
  readonly purpose: Purpose;
  /** We made the offer. */
  readonly ours: boolean;
  readonly route: readonly NodeId[];
  readonly since: number;
}

const DIAL_MS = 6 * second;
/** Each connection costs a page some milliseconds of CPU, and untrusted peers can cause them, so dials are rate-limited. */
const BURST_DIALS = 16;
const DIAL_EVERY_MS = second;

/** Pending connections, whose signaling the overlay relays. */
export class Dials {
  readonly all = new Map<NodeId, Dial>();
  readonly #io: NodeIo;
  readonly #connections: OverlayConnections;
  readonly #router: Router;
  readonly #ours: TokenBucket;
  readonly #theirs: TokenBucket;

  constructor(io: NodeIo, connections: OverlayConnections, router: Router) {
    this.#io = io;
    this.#connections = connections;
    this.#router = router;
    this.#ours = limiter(BURST_DIALS, DIAL_EVERY_MS, io.now());
    this.#theirs = limiter(BURST_DIALS, DIAL_EVERY_MS, io.now());
  }

  dial(nodeId: NodeId, purpose: Purpose, route: readonly NodeId[]): void {
    if (!tryTake(this.#ours, 1, this.#io.now())) return;
    const half = () =>
      this.#io.random
        .below(2 ** 32)
        .toString(16)
        .padStart(8, "0");
    this.#begin(nodeId, { dial: parseDialId(half() + half()), purpose, route, ours: true });
  }

  /** Our side of a dial has a signal for the other. */
  signalled(to: NodeId, signal: object): void {
    const known = this.all.get(to);
    if (known) this.#router.carry({ ...known, to, signal: toBytes(signal) });
  }

  receive(frame: Routed<"carry">, accepts: (nodeId: NodeId) => boolean): void {
    const {
      dial,
      purpose,
      path: [from],
    } = frame;
    const signal = fromBytes(frame.signal);
    if (!signal || !from) {
      for (const [nodeId, known] of this.all) if (known.dial === dial) this.#connections.end(nodeId);
      return;
    }
    const known = this.all.get(from);
    if (known?.dial !== dial) {
      // On glare, the offer of the lower node id wins.
      if (!isOffer(signal) || (known && (!known.ours || this.#io.nodeId < from))) return;
      if (!(known || accepts(from)) || !tryTake(this.#theirs, 1, this.#io.now()))
        return this.#router.refuse(frame);
      this.#begin(from, { dial, purpose, route: [], ours: false });
    }
    this.#router.remember(frame);
    this.#io.signal(from, signal);
  }

  tick(now: number): void {
    for (const [nodeId, { since }] of this.all) if (now >= since + DIAL_MS) this.#connections.end(nodeId);
  }

  #begin(nodeId: NodeId, dial: Omit<Dial, "since">): void {
    this.all.set(nodeId, { ...dial, since: this.#io.now() });
    this.#io.connect(nodeId, dial.ours);
  }
}
