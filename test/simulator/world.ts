import { MIB, toHex } from "#sdk/base/bytes.ts";
import { type PeerId, parsePeerId } from "#sdk/base/ids.ts";
import { type Random, seededRandom } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import type { EngineEvent } from "#sdk/engine/io.ts";
import type { Consumer } from "./consumer.ts";
import { EventQueue } from "./event-queue.ts";
import { HOST_DEFAULTS, type HostOptions } from "./host-options.ts";
import { interned } from "./interned.ts";
import type { SimContent } from "./sim-content.ts";
import type { DiskOptions } from "./sim-disk.ts";
import { SimHost } from "./sim-host.ts";
import { ORIGIN_DEFAULTS, type OriginOptions, SimOrigin } from "./sim-origin.ts";
import { SimTracker, TRACKER_DEFAULTS, type TrackerOptions } from "./sim-tracker.ts";
import { Stopwatch } from "./stopwatch.ts";
import { Trace } from "./trace.ts";

/** How often the stop condition is checked. */
const SETTLE_STEP_MS = 20;

export interface WorldOptions {
  /** How long ICE takes at the median, ms. */
  readonly iceMs: number;
  /** How long a failing ICE attempt takes. */
  readonly iceFailureMs: number;
  /** The share of dials that fail. */
  readonly dialFailures: number;
  /** The share of pairs that never connect, although their NATs would allow it. */
  readonly pairFailures: number;
  /** The share of all open connections that breaks in each second. */
  readonly disconnectsPerSecond: number;
  /** Control frames are interleaved with the packets of chunks, rather than waiting behind megabytes. */
  readonly controlLane: boolean;
  /** A channel that has more than this to send says it is congested, until a quarter of it is left. */
  readonly highWatermarkBytes: number;
  /** How fast hosts check and read pieces. */
  readonly disk: DiskOptions;
  /** Check invariants, trace effects and keep events at every step. For worlds of dozens of hosts. */
  readonly checked: boolean;
}

export const WORLD_DEFAULTS: WorldOptions = {
  iceMs: 200,
  iceFailureMs: 6 * second,
  dialFailures: 0,
  pairFailures: 0,
  disconnectsPerSecond: 0,
  controlLane: false,
  // As in the browser's adapter.
  highWatermarkBytes: 1 * MIB,
  // WebCrypto in a browser, and its storage.
  disk: { hashBytesPerSecond: 500_000_000, readMs: 1 },
  checked: true,
};

/** A whole network in one thread: virtual time, engines, an origin, a tracker. The same seed always gives the same run. */
export class World {
  readonly queue = new EventQueue();
  readonly random: Random;
  readonly trace = new Trace();
  readonly stopwatch = new Stopwatch();
  readonly origin: SimOrigin;
  readonly tracker: SimTracker;
  readonly options: WorldOptions;
  readonly hosts: SimHost[] = [];
  readonly #seed: number;
  readonly #hostDefaults: HostOptions;
  readonly #byPeer = new Map<PeerId, SimHost>();
  /** Verified bytes that all hosts together got from others. */
  usefulBytes = 0;
  /** Hosts that may still wait for something; those that are done are not checked again. */
  readonly #waiting: { readonly host: SimHost; readonly consumer: Consumer }[] = [];
  #nextDial = 1;
  #nextWant = 1;

  constructor(parts: {
    readonly seed: number;
    /** What all hosts have unless they say otherwise. */
    readonly host?: Partial<HostOptions>;
    readonly origin?: Partial<OriginOptions>;
    readonly tracker?: Partial<TrackerOptions>;
    readonly options?: Partial<WorldOptions>;
  }) {
    this.#seed = parts.seed;
    this.#hostDefaults = { ...HOST_DEFAULTS, ...parts.host };
    this.random = seededRandom(parts.seed);
    this.options = { ...WORLD_DEFAULTS, ...parts.options };
    this.origin = new SimOrigin(this.queue, { ...ORIGIN_DEFAULTS, ...parts.origin });
    const options = { ...TRACKER_DEFAULTS, ...parts.tracker };
    this.tracker = new SimTracker({ queue: this.queue, random: this.random, options });
    if (this.options.disconnectsPerSecond > 0) this.#dropEverySecond();
  }

  /** A visitor opens the page. */
  join(options: Partial<HostOptions> = {}): SimHost {
    const index = this.hosts.length;
    const peer = this.freshPeer();
    const host = new SimHost({
      world: this,
      index,
      peer,
      seed: this.#seed * 10_007 + index,
      options: { ...this.#hostDefaults, ...options },
    });
    this.hosts.push(host);
    this.#byPeer.set(peer, host);
    this.tracker.join(host, options.network ?? this.#hostDefaults.network);
    return host;
  }

  /** A visitor closes the page without saying `bye`. */
  leave(host: SimHost): void {
    this.tracker.leave(host.peer);
    const peers = host.connections.open;
    host.hasLeft = true;
    for (const other of peers) other.connections.cut(host.peer);
  }

  /** A visitor's device goes offline. Its peers notice only by their timeouts. */
  vanish(host: SimHost): void {
    this.tracker.leave(host.peer);
    host.hasLeft = true;
  }

  /** Drops this share of all open connections. */
  dropConnections(share: number): void {
    for (const host of this.hosts) {
      for (const other of host.connections.open) {
        // Each connection has two ends; either may be the one that breaks it.
        if (this.random.next() < share / 2) host.connections.cut(other.peer);
      }
    }
  }

  #dropEverySecond(): void {
    this.queue.after(1 * second, () => {
      this.dropConnections(this.options.disconnectsPerSecond);
      this.#dropEverySecond();
    });
  }

  host(peer: PeerId): SimHost {
    const host = this.#byPeer.get(peer);
    if (!host) throw new Error(`There is no host ${peer}.`);
    return host;
  }

  /** Runs until everybody who wants something has it, has failed, or has left; at most until `until`, ms. */
  settle(until: number): void {
    while (this.queue.now < until && this.anyWaiting())
      this.queue.run(Math.min(until, this.queue.now + SETTLE_STEP_MS));
  }

  awaits(host: SimHost, consumer: Consumer): void {
    this.#waiting.push({ host, consumer });
  }

  /** True while somebody who is here wants something; cheap, however many there are. */
  anyWaiting(): boolean {
    for (let last = this.#waiting.at(-1); last; last = this.#waiting.at(-1)) {
      if (!last.host.hasLeft && !last.consumer.over) return true;
      this.#waiting.pop();
    }
    return false;
  }

  run(until: number): void {
    this.queue.run(until);
  }

  get wanting(): Consumer[] {
    return this.hosts.flatMap((host) => (host.hasLeft ? [] : host.consumers.filter(({ over }) => !over)));
  }

  get consumers(): Consumer[] {
    return this.hosts.flatMap((host) => host.consumers);
  }

  get events(): EngineEvent[] {
    return this.hosts.flatMap((host) => host.events);
  }

  /** How often the content left the origin. */
  copies(content: SimContent): number {
    return this.origin.bytes / sizeOf(content);
  }

  freshDial(): number {
    return this.#nextDial++;
  }

  freshWant(): number {
    return this.#nextWant++;
  }

  freshPeer(): PeerId {
    return parsePeerId(interned(toHex(Uint8Array.from({ length: 16 }, () => this.random.below(256)))));
  }
}

export function sizeOf({ geometry }: SimContent): number {
  let sum = 0;
  for (let index = geometry.indices.first; index < geometry.indices.end; index++)
    sum += geometry.resource(index).sizeBytes;
  return sum;
}
