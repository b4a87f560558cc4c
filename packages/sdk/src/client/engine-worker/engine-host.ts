import { MIB } from "../../base/bytes.ts";
import { asRivuletError } from "../../base/errors.ts";
import type { ContentId, DialId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { Geometry } from "../../content/geometry.ts";
import type { Input } from "../../engine/io.ts";
import { mathRandom, randomBytes, sha256 } from "../../platform/crypto.ts";
import { type FromPagePeers, WorkerTransport } from "../../platform/webrtc/transferred-channels.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import type { AfterPage, Delivery, PageEffect } from "../../runtime/engine-runner.ts";
import type { EngineSettings, LocalEngine } from "../../runtime/running-engine.ts";
import { type PreparedEngine, prepareEngine } from "./local-engine.ts";
import {
  type Batch,
  decodeErrors,
  encodeErrors,
  type FromWorker,
  MESSAGES_VERSION,
  manifestOf,
  type ResourceColumns,
  type StoreSettings,
  type ToWorker,
} from "./messages.ts";
import { ReadAhead, type Urgency } from "./read-ahead.ts";
import { WORKER_NAME, type WorkerHello } from "./start-worker.ts";

/** The middle of a response is sent this often at most, or when this many bytes have come together. */
const BATCH_MS = 40;
const BATCH_BYTES = 1 * MIB;
/** What the page does not wait for is sent this often at most. Each message wakes both threads. */
const STATUS_MS = 1 * second;
/** Until a peer is connected, the page's requests depend on whether there will be one. */
const DISCOVERY_STATUS_MS = second / 4;

const DELIVERY_MS: Record<Urgency, number> = { now: 0, soon: BATCH_MS, later: STATUS_MS };

/** In the engine's worker, does what its page says. Anywhere else it does nothing. */
export function hostEngineInWorker(): void {
  if (typeof document !== "undefined" || Reflect.get(globalThis, "name") !== WORKER_NAME) return;
  const host = new EngineHost();
  addEventListener("message", ({ data }: MessageEvent<readonly ToWorker[]>) => {
    for (const message of data) host.receive(message);
  });
  postMessage({
    version: MESSAGES_VERSION,
    hasChannels: typeof RTCDataChannel === "function",
  } satisfies WorkerHello);
}

/** The worker's side: runs a `LocalEngine`, whose page calls the public methods by message. */
export class EngineHost {
  readonly #transport = new WorkerTransport((message) => this.#send({ type: "peers", message }));
  readonly #readAhead = new ReadAhead({
    read: (delivery) => this.#readForPage(delivery),
    send: (effect, urgency) => this.#sendDelivery(effect, urgency),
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
  /** The pending flush comes this long after the last batch. */
  #intervalMs = Number.POSITIVE_INFINITY;
  #sentAt = Number.NEGATIVE_INFINITY;
  #knownStatus = "";
  #statusMs = DISCOVERY_STATUS_MS;
  /** What the page knows of each content: the pieces that the engine has, and the content's first one. */
  readonly #known = new Map<ContentId, { readonly have: Set<number>; first: number }>();

  receive({ name, args, id }: ToWorker): void {
    const result = Reflect.apply(this[name as keyof EngineHost], this, args);
    if (id === undefined) return;
    (result as Promise<unknown>).then(
      (result) => this.#send({ type: "result", id, result }),
      (cause) => {
        const error = asRivuletError(cause, "worker-unavailable", `The engine's worker failed: ${cause}`);
        this.#send({ type: "result", id, error });
      },
    );
  }

  open(store: StoreSettings): void {
    this.#prepared = prepareEngine({
      platform: { now: () => performance.now(), random: mathRandom, randomBytes },
      transport: this.#transport,
      hasher: sha256,
      store,
      problem: (error) => this.#send({ type: "problem", error }),
      // A worker ends with its page, and gets no time to write what it held back.
      maxHeldBytes: 0,
      afterPage: this.#afterPage,
      onCrash: (error) => this.#send({ type: "problem", error }),
    });
  }

  create(settings: EngineSettings): void {
    this.#engine = this.#prepared.create(settings, {
      perform: (effect) => this.#perform(effect),
      onChunk: (bytes) => {
        this.#chunkBytes += bytes;
      },
      onInput: () => this.#flushSoon(this.#statusMs),
    });
  }

  grow(content: ContentId, resources: ResourceColumns): void {
    const geometry = this.#engine?.contents.get(content)?.geometry;
    const manifest = manifestOf(resources, true);
    if (geometry?.isPrivate) for (const resource of manifest.resources) geometry.add(resource);
    else geometry?.grow(manifest);
    this.input({ type: "content-grew", content });
  }

  input(input: Input): void {
    if (input.type === "wanted") this.#readAhead.add(input.want);
    else if (input.type === "consumed") this.#readAhead.consumed(input.want, input.position);
    else if (input.type === "want-cancelled") this.#readAhead.remove(input.want);
    this.#engine?.input(decodeErrors(input));
    // Urgent, because whether there are peers decides how the page loads its next files.
    if (input.type === "candidates" || input.type === "tracker") this.#flushSoon(0);
  }

  start(content: ContentId, host: string | undefined): void {
    this.#engine?.contents.get(content)?.start(host);
    this.#knownStatus = "";
    this.#flushSoon(BATCH_MS);
  }

  remove(content: ContentId): void {
    this.#known.delete(content);
    this.#engine?.contents.get(content)?.close();
  }

  used(content: ContentId, pieces: readonly number[]): void {
    const open = this.#engine?.contents.get(content);
    open?.pieces.used(pieces.filter((piece) => open.geometry.has(piece)));
  }

  keepSegment(content: ContentId, resource: number, cachedUrl: string | undefined): void {
    this.#engine?.contents.get(content)?.keepSegment(resource, cachedUrl);
  }

  dialFailed(peer: PeerId, dial: DialId): void {
    this.#engine?.connections.dialFailed(peer, dial);
  }

  allow(isAllowed: boolean): void {
    this.#engine?.connections.allow(isAllowed);
  }

  leave(): void {
    this.#engine?.connections.leave();
  }

  peers(message: FromPagePeers): void {
    this.#transport.receive(message);
  }

  pong(): void {
    this.#pings.shift()?.();
  }

  async flush(): Promise<void> {
    await this.#engine?.flush();
  }

  /** Returns the pieces that an earlier visit stored. */
  async load(
    content: ContentId,
    resources: ResourceColumns,
    kind: Pick<Geometry, "live" | "isPrivate" | "isBroadcast">,
  ): Promise<readonly number[]> {
    const geometry = new Geometry(manifestOf(resources, kind.live), kind.isPrivate, kind.isBroadcast);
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
    this.#send({ type: "ping" });
  };

  #perform(effect: PageEffect): void {
    if (effect.type === "deliver") return this.#readAhead.deliver(effect);
    const event = effect.type === "event" ? effect.event : undefined;
    if (event?.type === "piece") this.#known.get(event.content)?.have.add(event.piece);
    this.#send(
      { type: "effect", effect },
      event?.type === "piece" || event?.type === "uploaded" ? STATUS_MS : 0,
    );
  }

  async #readForPage({ content, piece, start, end }: Delivery): Promise<readonly Uint8Array[] | undefined> {
    const open = this.#engine?.contents.get(content);
    if (!open?.geometry.has(piece)) return undefined;
    const { offset } = open.geometry.locate(piece);
    return open.pieces.readForPage(piece, start - offset, end - offset);
  }

  #sendDelivery(effect: Delivery, urgency: Urgency): void {
    for (const { buffer } of effect.parts ?? []) this.#buffers.add(buffer as ArrayBuffer);
    this.#bytes += effect.end - effect.start;
    this.#send({ type: "effect", effect }, this.#bytes >= BATCH_BYTES ? 0 : DELIVERY_MS[urgency]);
  }

  #send(message: FromWorker, intervalMs = 0): void {
    this.#messages.push(encodeErrors(message));
    this.#flushSoon(intervalMs);
  }

  /** `intervalMs` after the last batch, and in a microtask at the earliest, so that all effects of a step go together. */
  #flushSoon(intervalMs: number): void {
    if (intervalMs >= this.#intervalMs) return;
    clearTimeout(this.#timer);
    const waitMs = this.#sentAt + intervalMs - performance.now();
    this.#intervalMs = waitMs > 0 ? intervalMs : 0;
    if (waitMs > 0) this.#timer = setTimeout(() => this.#flush(), waitMs);
    else queueMicrotask(() => this.#flush());
  }

  #flush(): void {
    this.#intervalMs = Number.POSITIVE_INFINITY;
    this.#noteLostPieces();
    const status = { peers: this.#engine?.peers() ?? [], hasPeers: this.#engine?.hasPeers };
    this.#statusMs = status.peers.length > 0 ? STATUS_MS : DISCOVERY_STATUS_MS;
    if (this.#isChanging(status)) this.#timer = setTimeout(() => this.#flush(), this.#statusMs);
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

  /** Rates fall, and discovery times out, without any input. */
  #isChanging({ peers, hasPeers }: Batch["status"]): boolean {
    if (peers.some((peer) => peer.downloadBytesPerSecond + peer.uploadBytesPerSecond > 0)) return true;
    if (hasPeers !== undefined) return hasPeers && peers.length === 0;
    return [...(this.#engine?.contents.values() ?? [])].some(({ have }) => have);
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
