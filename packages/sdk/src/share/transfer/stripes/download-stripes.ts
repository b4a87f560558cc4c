import { second } from "../../../base/time.ts";
import type { Connection } from "../../../engine/ports.ts";
import { encodeFrame, type Frame } from "../../../protocol/frame.ts";
import type { RequestFrame } from "../../../protocol/frames/request.ts";
import { LossDetector } from "./loss-detector.ts";
import { expectFrame, MAX_STRIPES, type Stripe, type StripeParts } from "./stripe.ts";
import { StripePolicy } from "./stripe-policy.ts";

interface DownloadStripesParts extends StripeParts {
  readonly now: () => number;
  readonly isOnlySource: () => boolean;
  readonly onStripes: (stripes: number) => void;
}

/** The first connection, or a stripe. */
interface Route<Over = Connection> {
  readonly connection: Over;
  isOpen: boolean;
  owedBytes: number;
  /** Since when it owes a response. A cancel does not reset it, or a dead stripe would get request after request. */
  silentSince: number | undefined;
}

interface PendingRequest {
  readonly frame: RequestFrame;
  readonly route: Route;
  readonly at: number;
}

const CHECK_EVERY_MS = second / 4;
/** A stripe that owes a response for this long is closed. WebRTC would take half a minute to notice. */
const SILENCE_MS = 4 * second;
/** Pings that measure the round trip, one after the other. The engine never uses their request number. */
const PINGS = 6;
const PING = { type: "ping", handle: 0, request: 0 } as const;

/** The stripes that this end dials: spreads its requests over them, and gives back those of a stripe that is lost. */
export class DownloadStripes {
  readonly #parts: DownloadStripesParts;
  readonly #first: Route;
  readonly #stripes = new Map<number, Route<Stripe>>();
  readonly #pending = new Map<number, PendingRequest>();
  readonly #detector = new LossDetector();
  /** The stripes that get requests. */
  #used: readonly Route[] = [];
  #policy: StripePolicy | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #nextStripe = 0;
  #pings = 0;
  #pingedAt: number | undefined;

  /** To be made when the peer has announced `CAN_STRIPE`. */
  constructor(parts: DownloadStripesParts) {
    this.#parts = parts;
    this.#first = { connection: parts.first, isOpen: true, owedBytes: 0, silentSince: undefined };
    this.#ping();
  }

  /** Chooses the connection for a request or a cancel that is being sent. */
  route(frame: Frame): Connection {
    if (frame.type !== "request") return (this.#settle(frame.request)?.route ?? this.#first).connection;
    let route = this.#first;
    for (const stripe of this.#used) if (stripe.owedBytes < route.owedBytes) route = stripe;
    const at = this.#parts.now();
    route.owedBytes += frame.length;
    route.silentSince ??= at;
    this.#pending.set(frame.request, { frame, route, at });
    this.#checkSoon();
    return route.connection;
  }

  /** To be called with each frame of the first connection, before the engine gets it. */
  observe(frame: Frame): void {
    if (frame.type === "chunk" || frame.type === "reject") this.#onResponse(frame, this.#first);
    // The engine withdraws its requests then, without cancels.
    else if (frame.type === "choke") for (const request of this.#pending.keys()) this.#settle(request);
    else if (frame.type === "pong" && frame.request === PING.request && this.#pingedAt !== undefined) {
      this.#detector.addRoundTrip(this.#parts.now() - this.#pingedAt);
      this.#ping();
    }
  }

  signal(stripe: number, signal: object): void {
    this.#stripes.get(stripe)?.connection.signal(signal);
  }

  close(): void {
    clearTimeout(this.#timer);
    for (const { connection } of this.#stripes.values()) connection.close();
    this.#stripes.clear();
    this.#pending.clear();
  }

  #ping(): void {
    this.#pingedAt = this.#pings++ < PINGS ? this.#parts.now() : undefined;
    if (this.#pingedAt !== undefined) this.#parts.first.send(encodeFrame(PING));
  }

  #onResponse(frame: Frame, route: Route): void {
    const at = this.#parts.now();
    const pending = this.#settle(frame.request);
    route.silentSince = route.owedBytes > 0 ? at : undefined;
    if (!pending || frame.type !== "chunk") return;
    this.#policy ??= new StripePolicy(at);
    this.#detector.add({ at, bytes: frame.data.byteLength, responseMs: at - pending.at });
  }

  #settle(request: number): PendingRequest | undefined {
    const pending = this.#pending.get(request);
    this.#pending.delete(request);
    if (pending) pending.route.owedBytes -= pending.frame.length;
    return pending;
  }

  #checkSoon(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#check(this.#parts.now());
      if (this.#stripes.size > 0) this.#checkSoon();
    }, CHECK_EVERY_MS);
  }

  #check(now: number): void {
    const policy = this.#policy;
    if (!policy) return;
    this.#detector.advance(now);
    const { isLossLimited, bytesPerSecond } = this.#detector;
    const hasOpenStripe = [...this.#stripes.values()].some(({ isOpen }) => isOpen);
    const wasClosed = policy.use === "closed";
    policy.update(
      { isLossLimited, bytesPerSecond, hasOpenStripe, isOnlySource: this.#parts.isOnlySource() },
      now,
    );
    const isClosed = policy.use === "closed";
    if (wasClosed && !isClosed) for (let count = 0; count < MAX_STRIPES; count++) this.#dial();
    const ended = [...this.#stripes].filter(
      ([, { silentSince = now }]) => isClosed || now >= silentSince + SILENCE_MS,
    );
    this.#drop(ended.map(([stripe]) => stripe));
  }

  #dial(): void {
    const { peer, first, transport, onFrame } = this.#parts;
    const stripe = this.#nextStripe++;
    const connection = transport.connect({
      peer,
      initiator: true,
      events: {
        onOpen: () => {
          route.isOpen = true;
          this.#updateUsed();
        },
        onFrame: (_, bytes) => {
          const frame = expectFrame(bytes, ["chunk", "reject"], first);
          if (!frame) return;
          this.#onResponse(frame, route);
          onFrame(bytes);
        },
        onWritable: () => undefined,
        onClose: () => this.#drop([stripe]),
        onSignal: (_, signal) => first.sendMessage({ type: "stripe", from: "dialler", stripe, signal }),
      },
    });
    const route: Route<Stripe> = { connection, isOpen: false, owedBytes: 0, silentSince: undefined };
    this.#stripes.set(stripe, route);
  }

  #updateUsed(): void {
    const before = this.#used.length;
    this.#used =
      this.#policy?.use === "used" ? [...this.#stripes.values()].filter(({ isOpen }) => isOpen) : [];
    if (this.#used.length !== before) this.#parts.onStripes(this.#used.length);
  }

  /** Closes stripes. The engine gets a reject for what they owe, and requests it again. */
  #drop(stripes: readonly number[]): void {
    for (const stripe of stripes) {
      const route = this.#stripes.get(stripe);
      if (!route) continue;
      this.#stripes.delete(stripe);
      route.isOpen = false;
      route.connection.close();
    }
    this.#updateUsed();
    for (const [request, { frame, route }] of this.#pending) {
      if (route.isOpen) continue;
      this.#settle(request);
      this.#parts.onFrame(encodeFrame({ type: "reject", handle: frame.handle, request, reason: "busy" }));
    }
  }
}
