import type { TestContext } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { parsePeerId } from "#sdk/base/ids.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import type { ConnectionEvents, Transport } from "#sdk/engine/ports.ts";
import { decodeFrame, encodeFrame, type Frame } from "#sdk/protocol/frame.ts";
import { PROTOCOL_VERSION } from "#sdk/protocol/limits.ts";
import {
  isShareMessage,
  readShareMessage,
  type StripeMessage,
  writeShareMessage,
} from "#sdk/share/format/messages.ts";
import { StripedConnection } from "#sdk/share/transfer/stripes/striped-connection.ts";
import { StripeBudget } from "#sdk/share/transfer/stripes/upload-stripes.ts";

const PEER = parsePeerId("1".repeat(32));
const CHUNK = new Uint8Array(16 * KIB);
const PACKET_BYTES = 1200;

/** The network between sender and receiver. A test may change it at any time. */
export interface Path {
  rttMs: number;
  /** Of each packet, 0 to 1. */
  loss: number;
  bytesPerSecond: number;
}

/** One end of a connection, with SCTP's congestion avoidance and ordered delivery. */
export class StageEnd {
  readonly peer = PEER;
  readonly sent: Uint8Array[] = [];
  readonly #stage: StripeStage;
  events: ConnectionEvents;
  other: StageEnd | undefined;
  bufferedBytes = 0;
  isClosed = false;
  /** It drops everything silently. */
  isDead = false;
  #windowBytes = 32 * KIB;
  #freeAt = 0;
  #arrivesAt = 0;
  readonly #inFlight: (() => void)[] = [];

  constructor(stage: StripeStage, events: ConnectionEvents) {
    this.#stage = stage;
    this.events = events;
  }

  signal(signal: { readonly type?: string; readonly end?: number }): void {
    this.other = this.#stage.dialled[signal.end ?? -1] ?? this.other;
    const { other } = this;
    if (!other) return;
    if (signal.type === "answer") setTimeout(() => this.events.onOpen(this), 4 * this.#stage.path.rttMs);
    if (signal.type !== "offer") return;
    other.other = this;
    this.events.onSignal(this, { type: "answer" });
  }

  send(frame: Uint8Array): boolean {
    const bytes = frame.slice();
    if (bytes.byteLength < PACKET_BYTES) this.sent.push(bytes);
    this.#deliver(bytes.byteLength, (other) => other.events.onFrame(other, bytes));
    return this.bufferedBytes === 0;
  }

  close(): void {
    this.isClosed = true;
    this.#deliver(0, (other) => other.fail());
  }

  fail(): void {
    this.isClosed = true;
    this.events.onClose(this, undefined);
  }

  #deliver(bytes: number, arrive: (other: StageEnd) => void): void {
    const { path, random } = this.#stage;
    const now = Date.now();
    let delayMs = path.rttMs / 2;
    if (bytes > PACKET_BYTES) {
      const isLost = random.next() < (path.loss * bytes) / PACKET_BYTES;
      this.#windowBytes += isLost ? -this.#windowBytes / 2 : (PACKET_BYTES * bytes) / this.#windowBytes;
      this.#windowBytes = Math.max(4 * PACKET_BYTES, this.#windowBytes);
      const windowMs = path.loss > 0 ? (bytes / this.#windowBytes) * path.rttMs : 0;
      this.#freeAt = Math.max(this.#freeAt, now) + windowMs;
      delayMs += Math.max(this.#freeAt, this.#stage.passLink(bytes)) - now + (isLost ? path.rttMs : 0);
    }
    this.#arrivesAt = Math.max(this.#arrivesAt, Math.ceil(now + delayMs));
    this.#inFlight.push(() => {
      if (this.other && !this.other.isClosed && !this.isDead && !this.other.isDead) arrive(this.other);
    });
    setTimeout(() => this.#inFlight.shift()?.(), this.#arrivesAt - now);
  }
}

/** A receiver that keeps requesting chunks and a sender that responds, in virtual time. */
export class StripeStage {
  readonly path: Path;
  readonly random = seededRandom(1);
  /** The receiver's ends of all stripes so far, and the sender's. */
  readonly dialled: StageEnd[] = [];
  readonly accepted: StageEnd[] = [];
  readonly receiver: Side;
  readonly sender: Side;
  /** Requests without a response, and when each was sent. */
  readonly pending = new Map<number, number>();
  isOnlySource = true;
  isAtUploadLimit = false;
  /** As the receiver's engine was told. */
  stripes = 0;
  /** Chunks that the receiver did not expect; an engine bans their sender. */
  unrequested = 0;
  readonly #context: TestContext;
  readonly #budget: StripeBudget;
  #receivedBytes = 0;
  #lastRequest = 0;
  #linkFreeAt = 0;

  constructor(context: TestContext, path: Path) {
    context.mock.timers.enable({ apis: ["setTimeout", "Date"] });
    this.#context = context;
    this.path = path;
    this.#budget = new StripeBudget(Date.now, () => this.isAtUploadLimit);
    this.receiver = this.#side((frame) => this.#onResponse(frame));
    this.sender = this.addSender();
    this.receiver.first.other = this.sender.first;
    this.sender.first.other = this.receiver.first;
    for (const name of ["receiver", "sender"] as const) this[name].connection.send(hello());
  }

  get openStripes(): StageEnd[] {
    return this.dialled.filter(({ isClosed }) => !isClosed);
  }

  /** The sender's connection to one more peer. */
  addSender(): Side {
    const side = this.#side((frame) => {
      const send = (response: Frame) => side.connection.send(encodeFrame(response));
      const { handle, request } = frame;
      if (frame.type === "ping") send({ type: "pong", handle, request });
      if (frame.type === "request")
        setTimeout(() => send({ type: "chunk", handle, request, piece: 0, offset: 0, data: CHUNK }), 2);
    });
    return side;
  }

  /** Returns the receiver's bandwidth in that time, Mbit/s. */
  run(seconds: number): number {
    const before = this.#receivedBytes;
    for (let ms = 0; ms < seconds * second; ms++) this.#context.mock.timers.tick(1);
    return ((this.#receivedBytes - before) * 8) / seconds / 1e6;
  }

  /** When these bytes have passed the link that all connections share. */
  passLink(bytes: number): number {
    this.#linkFreeAt = Math.max(this.#linkFreeAt, Date.now()) + (bytes * second) / this.path.bytesPerSecond;
    return this.#linkFreeAt;
  }

  #onResponse({ type, request }: Frame): void {
    const wasPending = (type === "chunk" || type === "reject") && this.pending.delete(request);
    if (type === "chunk" && wasPending) this.#receivedBytes += CHUNK.byteLength;
    else if (type === "chunk") this.unrequested++;
    while (this.pending.size < 6 + 3 * this.stripes) {
      const request = ++this.#lastRequest;
      this.pending.set(request, Date.now());
      this.receiver.connection.send(requestFrame(request));
    }
  }

  #side(onFrame: (frame: Frame) => void): Side {
    const log: string[] = [];
    let first!: StageEnd;
    const connection = new StripedConnection({
      peer: PEER,
      transport: { connect: (options) => this.#connect(options) },
      budget: this.#budget,
      now: Date.now,
      isOnlySource: () => this.isOnlySource,
      onStripes: (stripes) => {
        this.stripes = stripes;
      },
      events: {
        onOpen: () => undefined,
        onFrame: (_, bytes) => onFrame(decodeFrame(bytes)),
        onWritable: () => void log.push("writable"),
        onClose: () => void log.push("closed"),
        onSignal: () => void log.push("signal"),
      },
      connect: (events, onStripe) => {
        first = new StageEnd(this, {
          ...events,
          onFrame: (end, bytes) =>
            isShareMessage(bytes)
              ? onStripe(readShareMessage(bytes) as StripeMessage)
              : events.onFrame(end, bytes),
        });
        return Object.assign(first, {
          sendMessage: (message: StripeMessage) => void first.send(writeShareMessage(message)),
          disconnect: () => first.fail(),
        });
      },
    });
    return { connection, first, log };
  }

  #connect({ initiator, events }: Parameters<Transport["connect"]>[0]): StageEnd {
    const end = new StageEnd(this, events);
    const index = (initiator ? this.dialled : this.accepted).push(end) - 1;
    if (initiator) setTimeout(() => events.onSignal(end, { type: "offer", end: index }), 1);
    return end;
  }
}

export interface Side {
  readonly connection: StripedConnection;
  readonly first: StageEnd;
  /** The events that its engine got, except frames. */
  readonly log: string[];
}

export function hello(): Uint8Array {
  return encodeFrame({ type: "hello", handle: 0, request: 0, version: PROTOCOL_VERSION, peer: PEER });
}

export function requestFrame(request: number): Uint8Array {
  return encodeFrame({ type: "request", handle: 1, request, piece: 0, offset: 0, length: CHUNK.byteLength });
}
