import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { MemberId } from "../api.ts";
import type { Channel } from "./channel.ts";
import { type Frame, NOTHING, readInnerFrame, writeFrame } from "./frames.ts";
import type { Roster, Visitor } from "./roster.ts";

interface UnicastParts {
  readonly self: MemberId;
  readonly roster: Roster;
  readonly now: () => number;
  readonly onPacket: (from: Visitor, body: Uint8Array) => void;
}

/** The packets between this member and one other. */
interface Pair {
  /** By number, the oldest first. */
  readonly unacked: Map<
    number,
    { readonly body: Uint8Array; resolve(): void; reject(error: RivuletError): void }
  >;
  /** The last number that was sent, and the last that was received in order. */
  sent: number;
  received: number;
  /** The route of the unacknowledged packets, and since when no `ack` has come. */
  route?: Channel | undefined;
  waitingSince: number;
}

/** Ends a routing loop while members disagree about the topology. */
const MAX_HOPS = 32;
/** Packets are retransmitted after this time, plus their transfer time at a low bandwidth. */
const RESEND_MS = 1.5 * second;
const SLOW_BYTES_PER_MS = 25;
/** Packets that are kept because their sender has seen this member before this member has seen it. */
const MAX_EARLY = 64;

/** Messages to one member: encrypted for it alone, forwarded along the shortest path, and retransmitted until acknowledged. */
export class Unicast {
  /** Settles when all that was sent is encrypted and in its channel. */
  sealed = Promise.resolve();
  readonly #parts: UnicastParts;
  readonly #pairs = new WeakMap<Visitor, Pair>();
  #early: Frame<"sealed">[] = [];
  #unsealed = Promise.resolve();
  /** A new pair counts on from here, since the other may remember one that this member has forgotten. */
  #packets = 0;

  constructor(parts: UnicastParts) {
    this.#parts = parts;
  }

  /** Resolves when it has arrived; rejects with `member-left`. */
  send(id: MemberId, body: Uint8Array): Promise<void> {
    const { roster, now } = this.#parts;
    const to = roster.visitors.get(id);
    if (!to || !roster.present.has(to)) return Promise.reject(memberLeft(id));
    const pair = this.#pairWith(to);
    if (pair.unacked.size === 0) Object.assign(pair, { route: roster.routes.get(to), waitingSince: now() });
    this.#packets++;
    return new Promise((resolve, reject) => {
      pair.unacked.set(++pair.sent, { body, resolve, reject });
      this.#transmit(to, pair.sent, body);
    });
  }

  async receive(frame: Frame<"sealed">): Promise<void> {
    const { self, roster } = this.#parts;
    if (frame.to !== self) {
      const to = roster.visitors.get(frame.to);
      const route = to && roster.routes.get(to);
      if (route && !route.isCongested && frame.hops < MAX_HOPS)
        route.send({ ...frame, hops: frame.hops + 1 });
      return;
    }
    const from = roster.visitors.get(frame.from);
    if (!from || !roster.present.has(from)) {
      this.#early = [...this.#early, frame].slice(-MAX_EARLY);
      return;
    }
    // A relay cannot check what it passes on, so it is not blamed for a forgery.
    const unsealing = from.keys.unseal(frame.body).then(readInnerFrame, () => undefined);
    this.#unsealed = this.#unsealed.then(async () => {
      const packet = await unsealing;
      if (packet?.type === "packet" && roster.present.has(from)) this.#take(from, packet);
    });
    return this.#unsealed;
  }

  joined(): void {
    for (const frame of this.#early.splice(0)) void this.receive(frame);
  }

  left(visitor: Visitor): void {
    const { unacked } = this.#pairWith(visitor);
    for (const { reject } of unacked.values()) reject(memberLeft(visitor.id));
    unacked.clear();
  }

  /** Retransmits what is overdue, or whose route has changed. */
  resend(): void {
    const { roster, now } = this.#parts;
    for (const to of roster.present) {
      const pair = this.#pairs.get(to);
      const route = roster.routes.get(to);
      if (!pair?.unacked.size || !route) continue;
      let dueAt = pair.waitingSince + RESEND_MS;
      for (const { body } of pair.unacked.values()) dueAt += body.length / SLOW_BYTES_PER_MS;
      if (route === pair.route && (now() < dueAt || route.isCongested)) continue;
      Object.assign(pair, { route, waitingSince: now() });
      for (const [number, { body }] of pair.unacked) this.#transmit(to, number, body);
    }
  }

  #take(from: Visitor, { first, number, ack, body }: Frame<"packet">): void {
    const pair = this.#pairWith(from);
    for (const [sent, { resolve }] of pair.unacked) {
      if (sent > ack) break;
      pair.unacked.delete(sent);
      pair.waitingSince = this.#parts.now();
      resolve();
    }
    if (number === 0) return;
    // Its sender has given up those before `first`.
    pair.received = Math.max(pair.received, first - 1);
    const isNext = number === pair.received + 1;
    if (isNext) pair.received++;
    this.#transmit(from, 0, NOTHING);
    if (isNext) this.#parts.onPacket(from, body);
  }

  /** Number 0 is a bare `ack`. */
  #transmit(to: Visitor, number: number, body: Uint8Array): void {
    const { self, roster } = this.#parts;
    const { unacked, received } = this.#pairWith(to);
    const [first = 0] = unacked.keys();
    const sealing = to.keys.seal(writeFrame({ type: "packet", first, number, ack: received, body }));
    this.sealed = Promise.all([sealing, this.sealed]).then(
      ([body]) => roster.routes.get(to)?.send({ type: "sealed", from: self, to: to.id, hops: 0, body }),
      // Some browsers find out only now that a member's key is invalid.
      () => undefined,
    );
  }

  #pairWith(visitor: Visitor): Pair {
    const pair = this.#pairs.get(visitor) ?? {
      unacked: new Map(),
      sent: this.#packets,
      received: 0,
      waitingSince: 0,
    };
    this.#pairs.set(visitor, pair);
    return pair;
  }
}

export function memberLeft(id: MemberId): RivuletError {
  return new RivuletError(
    "member-left",
    `The member ${id} is not in the room. Use an id from \`room.members\`.`,
  );
}
