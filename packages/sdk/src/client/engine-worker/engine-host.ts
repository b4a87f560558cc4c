import { MIB } from "../../base/bytes.ts";
import { asRivuletError } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { Geometry } from "../../content/geometry.ts";
import type { Input } from "../../engine/io.ts";
import { mathRandom, randomBytes, webCryptoSha256 } from "../../platform/crypto.ts";
import { WorkerTransport } from "../../platform/webrtc/handed-over.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import type { AfterPage, Delivery, PageEffect } from "../../runtime/engine-runner.ts";
import type { EngineSettings, LocalEngine } from "../../runtime/running-engine.ts";
import { WORKER_NAME, type WorkerHello } from "../start-worker.ts";
import { type PreparedEngine, prepareEngine } from "./local-engine.ts";
import {
  type Batch,
  type ContentKind,
  decodeErrors,
  type EngineCalls,
  encodeErrors,
  type FromWorker,
  MESSAGES_VERSION,
  manifestOf,
  type ResourceColumns,
  type StoreSettings,
  type ToWorker,
} from "./messages.ts";
import { ReadAhead } from "./read-ahead.ts";

/** What the page does not wait for is sent this often at most, or when this many bytes have come together. */
const BATCH_MS = 40;
const BATCH_BYTES = 1 * MIB;
/** Rates fall, and discovery times out, without any event. */
const STATUS_MS = second / 4;

/** In the engine's worker, does what its page says. Anywhere else it does nothing. */
export function hostEngineInWorker(): void {
  if (typeof document !== "undefined" || Reflect.get(globalThis, "name") !== WORKER_NAME) return;
  const host = new EngineHost();
  addEventListener("message", ({ data }: MessageEvent<readonly ToWorker[]>) => {
    for (const message of data) host.receive(decodeErrors(message));
  });
  postMessage({
    version: MESSAGES_VERSION,
    hasChannels: typeof RTCDataChannel === "function",
  } satisfies WorkerHello);
}

/** The worker's side: runs a `LocalEngine`, and sends the page what is for the page. */
class EngineHost implements EngineCalls {
  readonly #transport = new WorkerTransport((message) => this.#send({ type: "peers", message }, true));
  readonly #readAhead = new ReadAhead({
    read: (delivery) => this.#readForPage(delivery),
    send: (effect, isUrgent) => this.#sendDelivery(effect, isUrgent),
  });
  // The page sends `open` and `create` in this order, before anything else.
  #prepared!: PreparedEngine;
  #engine: LocalEngine | undefined;

  readonly #pings: (() => void)[] = [];
  #messages: FromWorker[] = [];
  #buffers = new Set<ArrayBuffer>();
  #bytes = 0;
  #chunkBytes = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #statusTimer: ReturnType<typeof setTimeout> | undefined;
  #isDue = false;
  #sentAt = Number.NEGATIVE_INFINITY;
  #knownStatus = "";
  /** What the page knows of each content: the pieces that the engine has, and the content's first one. */
  readonly #known = new Map<ContentId, { readonly have: Set<number>; first: number }>();

  receive(message: ToWorker): void {
    const engine = this.#engine;
    switch (message.type) {
      case "open":
        return this.#open(message.settings);
      case "create":
        return this.#create(message.settings);
      case "start":
        engine?.contents.get(message.content)?.start(message.host);
        this.#knownStatus = "";
        return this.#flushSoon(false);
      case "remove":
        this.#known.delete(message.content);
        return engine?.contents.get(message.content)?.close();
      case "input":
        return this.#input(message.input);
      case "grew":
        return this.#grow(message.content, message.resources);
      case "dial-failed":
        return engine?.connections.dialFailed(message.peer, message.dial);
      case "allow":
        return engine?.connections.allow(message.isAllowed);
      case "leave":
        return engine?.connections.leave();
      case "pong":
        return this.#pings.shift()?.();
      case "used": {
        const open = engine?.contents.get(message.content);
        return open?.pieces.used(message.pieces.filter((piece) => open.geometry.has(piece)));
      }
      case "peers":
        return this.#transport.receive(message.message);
      case "ask":
        return void this.#handleCall(message);
      default:
        return message satisfies never;
    }
  }

  async load(content: ContentId, resources: ResourceColumns, kind: ContentKind): Promise<readonly number[]> {
    const geometry = new Geometry(
      manifestOf(resources, kind === "live"),
      kind.startsWith("private"),
      kind === "private-live",
    );
    const { stored = [] } = (await this.#engine?.load(content, geometry)) ?? {};
    this.#known.set(content, { have: new Set(stored), first: geometry.first });
    return stored;
  }

  async read(content: ContentId, piece: number): Promise<Uint8Array | undefined> {
    return this.#engine?.contents.get(content)?.pieces.read(piece);
  }

  async adopt(content: ContentId, piece: number, bytes: Uint8Array): Promise<boolean> {
    return this.#engine?.contents.get(content)?.adopt(piece, bytes) ?? false;
  }

  async offered(content: ContentId, run?: PieceRun): Promise<ReadonlySet<number>> {
    return this.#engine?.contents.get(content)?.offered(run) ?? new Set();
  }

  async close(): Promise<void> {
    await this.#engine?.close();
  }

  /**
   * Tracker responses and signaling messages pass through the page. While the engine looks for its first peer, no deadline
   * may expire just because a busy page delays them.
   */
  readonly #afterPage: AfterPage = (then) => {
    if (this.#engine?.peers().length !== 0 || this.#engine.hasPeers === false) return then();
    this.#pings.push(then);
    this.#send({ type: "ping" }, true);
  };

  #open(store: StoreSettings): void {
    this.#prepared = prepareEngine({
      platform: { now: () => performance.now(), random: mathRandom, randomBytes },
      transport: this.#transport,
      hasher: webCryptoSha256(),
      store,
      problem: (error) => this.#send({ type: "problem", error }, true),
      // A worker ends with its page, and gets no time to write what it held back.
      maxHeldBytes: 0,
      afterPage: this.#afterPage,
    });
  }

  #create(settings: EngineSettings): void {
    this.#engine = this.#prepared.create(settings, {
      perform: (effect) => this.#perform(effect),
      onChunk: (bytes) => {
        this.#chunkBytes += bytes;
        this.#flushSoon(false);
      },
    });
  }

  #grow(content: ContentId, resources: ResourceColumns): void {
    const geometry = this.#engine?.contents.get(content)?.geometry;
    const manifest = manifestOf(resources, true);
    if (geometry?.isPrivate) for (const resource of manifest.resources) geometry.add(resource);
    else geometry?.grow(manifest);
    this.#input({ type: "content-grew", content });
  }

  async #handleCall({ id, name, args }: Extract<ToWorker, { type: "ask" }>): Promise<void> {
    try {
      this.#send({ type: "answer", id, answer: await Reflect.apply(this[name], this, args) }, true);
    } catch (cause) {
      const error = asRivuletError(cause, "worker-unavailable", `The engine's worker failed: ${cause}`);
      this.#send({ type: "answer", id, error }, true);
    }
  }

  #input(input: Input): void {
    if (input.type === "wanted") this.#readAhead.add(input.want);
    else if (input.type === "consumed") this.#readAhead.consumed(input.want, input.position);
    else if (input.type === "want-cancelled") this.#readAhead.remove(input.want);
    this.#engine?.input(input);
    // Urgent, because whether there are peers decides how the page loads its next files.
    this.#flushSoon(input.type === "candidates" || input.type === "tracker");
  }

  #perform(effect: PageEffect): void {
    if (effect.type === "deliver") return this.#readAhead.deliver(effect);
    const event = effect.type === "event" ? effect.event : undefined;
    if (event?.type === "piece") this.#known.get(event.content)?.have.add(event.piece);
    this.#send({ type: "effect", effect }, event?.type !== "piece" && event?.type !== "uploaded");
  }

  async #readForPage({ content, piece, start, end }: Delivery): Promise<readonly Uint8Array[] | undefined> {
    const open = this.#engine?.contents.get(content);
    if (!open?.geometry.has(piece)) return undefined;
    const { offset } = open.geometry.locate(piece);
    return open.pieces.readForPage(piece, start - offset, end - offset);
  }

  #sendDelivery(effect: Delivery, isUrgent: boolean): void {
    for (const { buffer } of effect.parts ?? []) this.#buffers.add(buffer as ArrayBuffer);
    this.#bytes += effect.end - effect.start;
    this.#send({ type: "effect", effect }, isUrgent || this.#bytes >= BATCH_BYTES);
  }

  #send(message: FromWorker, isUrgent: boolean): void {
    this.#messages.push(encodeErrors(message));
    this.#flushSoon(isUrgent);
  }

  /** In a microtask at the earliest, so that all effects of a step go together. */
  #flushSoon(isUrgent: boolean): void {
    if (this.#isDue || (this.#timer !== undefined && !isUrgent)) return;
    const waitMs = isUrgent ? 0 : this.#sentAt + BATCH_MS - performance.now();
    this.#isDue = waitMs <= 0;
    if (this.#isDue) queueMicrotask(() => this.#flush());
    else this.#timer = setTimeout(() => this.#flush(), waitMs);
  }

  #flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#isDue = false;
    this.#noteLostPieces();
    const status = { peers: this.#engine?.peers() ?? [], hasPeers: this.#engine?.hasPeers };
    clearTimeout(this.#statusTimer);
    const hasSwarm = [...(this.#engine?.contents.values() ?? [])].some(({ have }) => have);
    const isAlone = (status.hasPeers === false || !hasSwarm) && status.peers.length === 0;
    if (!isAlone) this.#statusTimer = setTimeout(() => this.#flush(), STATUS_MS);
    const text = JSON.stringify(status);
    if (this.#messages.length === 0 && text === this.#knownStatus) return;
    this.#knownStatus = text;
    this.#sentAt = performance.now();
    const batch: Batch = { status, chunkBytes: this.#chunkBytes, messages: this.#messages };
    postMessage(batch, { transfer: [...this.#buffers] });
    this.#messages = [];
    this.#buffers = new Set();
    this.#bytes = 0;
    this.#chunkBytes = 0;
  }

  /** The page learns of new pieces by their events. Those that go have none. */
  #noteLostPieces(): void {
    for (const [content, { have, geometry }] of this.#engine?.contents ?? []) {
      const known = this.#known.get(content);
      if (!have || !known || (have.count === known.have.size && geometry.first === known.first)) continue;
      const lost = [...known.have].filter((piece) => !have.has(piece));
      for (const piece of lost) known.have.delete(piece);
      known.first = geometry.first;
      this.#messages.push({ type: "pieces", content, first: known.first, lost });
    }
  }
}
