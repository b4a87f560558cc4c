import type { ContentId, PeerId } from "#sdk/base/ids.ts";
import { type Random, seededRandom } from "#sdk/base/random.ts";
import { BandwidthEstimator } from "#sdk/client/bandwidth/bandwidth-estimator.ts";
import { OriginCapacity } from "#sdk/client/bandwidth/origin-capacity.ts";
import { type Bitfield, emptyBitfield } from "#sdk/content/bitfield.ts";
import { Engine } from "#sdk/engine/engine.ts";
import type { Effect, EngineEvent, Input, PageWant } from "#sdk/engine/io.ts";
import { ENGINE_DEFAULTS } from "#sdk/engine/options.ts";
import { syncSha256 } from "#sdk/platform/sync-sha256.ts";
import { Alarm } from "./alarm.ts";
import { Consumer } from "./consumer.ts";
import { HostMetrics } from "./host-metrics.ts";
import type { HostOptions } from "./host-options.ts";
import { InvariantChecker } from "./invariant-checker.ts";
import { Link } from "./link.ts";
import type { Nat } from "./nat.ts";
import { SimConnections } from "./sim-connections.ts";
import { type SimContent, simContent } from "./sim-content.ts";
import { SimDisk } from "./sim-disk.ts";
import type { World } from "./world.ts";

/** One visitor: an engine, and a simulation of the browser around it. */
export class SimHost extends HostMetrics {
  readonly index: number;
  readonly peer: PeerId;
  readonly engine: Engine;
  readonly link: Link;
  /** Decides which packets of its origin connection are lost: the same ones with peers and without. */
  readonly originLoss: Random;
  readonly connections: SimConnections;
  /** Checks each step of the engine, unless the world is too large. */
  readonly checker: InvariantChecker | undefined;
  readonly disk: SimDisk;
  readonly bandwidth = new BandwidthEstimator(
    () => this.now,
    new OriginCapacity((speed) => this.input({ type: "origin-measured", speed })),
  );
  readonly #consumers = new Map<number, Consumer>();
  readonly events: EngineEvent[] = [];
  readonly #world: World;
  readonly #options: HostOptions;
  readonly #inputs: Input[] = [];
  readonly #plainFetches = new Map<number, () => void>();
  readonly #alarm: Alarm;
  #running = false;
  /** It has left, and neither sends nor receives. */
  hasLeft = false;
  /** It receives, but no longer sends. */
  silent = false;
  /** It says what it wants, fetches and expects, but neither announces nor sends a piece. */
  onlyPromises = false;
  /** For what runs in the page beside the engine. */
  onEvent: ((event: EngineEvent) => void) | undefined;
  onGrew: (() => void) | undefined;
  onHeadroom: (() => void) | undefined;
  /** Returns true for an input that the page keeps from the engine. */
  intercept: ((input: Input) => boolean) | undefined;

  constructor(parts: { world: World; index: number; peer: PeerId; seed: number; options: HostOptions }) {
    super();
    this.#world = parts.world;
    this.#options = parts.options;
    this.index = parts.index;
    this.peer = parts.peer;
    this.#alarm = new Alarm(parts.world.queue, () => this.input({ type: "tick" }));
    this.link = new Link(parts.world.queue, parts.options.link);
    this.originLoss = seededRandom(~parts.seed);
    this.connections = new SimConnections(this, parts.world);
    const { queue, random } = parts.world;
    const input = (input: Input) => this.input(input);
    const disk = parts.world.options.disk;
    this.disk = new SimDisk({
      queue,
      random,
      options: disk,
      corruptShare: parts.options.corruptShare,
      input,
    });
    this.engine = new Engine({
      self: parts.peer,
      random: seededRandom(parts.seed),
      options: parts.options.engine,
      hash: parts.options.sharesFiles ? syncSha256 : undefined,
    });
    const options = { ...ENGINE_DEFAULTS, ...parts.options.engine };
    this.checker = parts.world.options.checked ? new InvariantChecker(this, options) : undefined;
  }

  get now(): number {
    return this.#world.queue.now;
  }

  get consumers(): Consumer[] {
    return [...this.#consumers.values()];
  }

  get nat(): Nat {
    return this.#options.nat;
  }

  get honest(): boolean {
    return this.#options.corruptShare === 0;
  }

  get unreachable(): boolean {
    return this.#options.unreachable;
  }

  content(content: ContentId): SimContent {
    return this.disk.content(content);
  }

  stored(content: ContentId): Bitfield {
    return this.disk.stored(content);
  }

  add(content: SimContent, have: Iterable<number> = []): void {
    const field = emptyBitfield(content.geometry);
    for (const piece of have) field.add(piece);
    this.disk.add(content, field);
    this.input({ type: "content-added", ...content, have: field });
  }

  want(
    content: SimContent,
    options: {
      resource?: number;
      start?: number;
      end?: number;
      deadline: PageWant["deadline"];
      readsUpTo?: number;
      playing?: boolean;
      onDone?: (tookMs: number) => void;
    },
  ): Consumer {
    const resource = options.resource ?? 0;
    const want = {
      want: this.#world.freshWant(),
      content: content.content,
      resource,
      start: options.start ?? 0,
      end: options.end ?? content.geometry.resource(resource).sizeBytes,
      deadline: options.deadline,
      ...(options.playing && { playing: true }),
      // Only a media element stops reading for good. A page's own download is held back by the client, not the engine.
      ...(options.readsUpTo !== undefined && { isStreamed: true }),
    };
    const consumer = new Consumer(want, { ...options, now: this.now });
    this.#consumers.set(want.want, consumer);
    this.#world.awaits(this, consumer);
    this.input({ type: "wanted", want });
    return consumer;
  }

  /** A request of the page's own, of which the engine knows nothing. Returns a function that aborts it. */
  fetchPlainly(bytes: number, onDone: () => void, isScript = false): () => void {
    const plain = simContent(0, [bytes]);
    const fetch = -this.#world.freshWant();
    this.#plainFetches.set(fetch, onDone);
    const range = { resource: 0, ...plain.geometry.piecesOf(0), whole: true, reason: "no-peers" } as const;
    this.#world.origin.start(
      this,
      plain,
      { type: "fetch-origin", fetch, content: plain.content, ...range },
      isScript,
    );
    return () => this.#world.origin.cancel(this, fetch);
  }

  /** See `SimTracker.announceAgain`. */
  announceAgain(swarm: ContentId): void {
    this.#world.tracker.announceAgain(this.peer, swarm);
  }

  /** A growing content has further resources. */
  grew({ content }: SimContent): void {
    this.input({ type: "content-grew", content });
    this.onGrew?.();
  }

  /** The page obtains a valid piece outside the engine. */
  finds({ content, geometry }: SimContent, piece: number): void {
    const data = { byteLength: geometry.length(piece) };
    this.disk.found(content, piece);
    this.input({ type: "found", content, piece, data });
  }

  cancel(consumer: Consumer): void {
    consumer.cancelled = true;
    this.input({ type: "want-cancelled", want: consumer.want.want });
  }

  /** One input at a time; what an effect causes comes after all effects of the present one. */
  input(input: Input): void {
    if (this.hasLeft || this.intercept?.(input)) return;
    if (input.type === "origin-done") this.#plainFetches.get(input.fetch)?.();
    this.#inputs.push(input);
    if (this.#running) return;
    this.#running = true;
    for (let next = this.#inputs.shift(); next; next = this.#inputs.shift()) {
      if (next.type === "frame" && next.frame.type === "chunk") {
        this.peerBytes += next.frame.data.byteLength;
        this.bandwidth.peersSent(next.frame.data.byteLength);
      }
      this.checker?.input(next);
      for (const effect of this.#world.stopwatch.step(this.engine, next, this.now)) {
        if (this.checker) {
          this.#world.trace.add(this.index, this.now, effect);
          this.checker.effect(effect);
        }
        this.#perform(effect);
      }
      this.checker?.after(next, this.now);
    }
    this.#running = false;
    this.#alarm.set(this.engine.wakeAt);
  }

  #perform(effect: Effect): void {
    const { tracker, origin } = this.#world;
    switch (effect.type) {
      case "announce":
        return tracker.announce(this.peer, effect.content, effect);
      case "leave":
        return tracker.withdraw(this.peer, effect.content);
      case "introduce":
        return tracker.carry(this, effect);
      case "introduced":
        return this.connections.introduced(effect);
      case "dial":
        return this.connections.dial(effect.peer, effect.content);
      case "accept":
        return this.connections.accept(effect.peer);
      case "refuse":
        return this.connections.refuse(effect.peer);
      case "disconnect":
        return this.connections.disconnect(effect.peer);
      case "send":
        return this.connections.send(effect.peer, effect.frame);
      case "verify":
        return this.disk.verify(effect);
      case "find-stored": {
        const { content, run } = effect;
        const all = Array.from({ length: run.count }, (_, at) => run.first + at);
        return this.input({
          ...effect,
          type: "stored",
          pieces: all.filter((one) => this.stored(content).has(one)),
        });
      }
      case "store":
        return this.disk.store(effect);
      case "read":
        return this.disk.read(effect);
      case "fetch-origin":
        return origin.start(this, this.content(effect.content), effect);
      case "cancel-origin":
        return origin.cancel(this, effect.fetch);
      case "deliver": {
        if (!this.stored(effect.content).has(effect.piece))
          throw new Error(`Piece ${effect.piece} was delivered before it was verified.`);
        if (!this.disk.isVerified(effect.content, effect.piece)) this.wrongBytes += effect.end - effect.start;
        const consumer = this.#consumer(effect.want);
        const position = consumer.deliver(effect, this.now);
        if (position !== undefined) this.input({ type: "consumed", want: effect.want, position });
        return;
      }
      case "want-failed":
        this.#consumer(effect.want).failure = effect.error;
        return;
      case "event":
        this.#note(effect.event);
        return;
      case "check-tracker":
        return;
      default:
        return effect satisfies never;
    }
  }

  #note(event: EngineEvent): void {
    if (this.checker) this.events.push(event);
    this.bandwidth.onEvent(event);
    this.onEvent?.(event);
    this.count(event, (peer) => this.#world.host(peer).honest);
    if (event.type === "piece") this.#world.usefulBytes += event.bytes;
  }

  #consumer(want: number): Consumer {
    const consumer = this.#consumers.get(want);
    if (!consumer || consumer.over) throw new Error(`Want ${want} is not waiting for anything.`);
    return consumer;
  }
}
