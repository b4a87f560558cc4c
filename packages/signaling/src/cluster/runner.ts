import { second } from "@rivulet/sdk/protocol";
import type { Logger } from "../monitoring/logger.ts";
import type { Outgoing } from "../outgoing.ts";
import type { Backplane, ConnectBackplane } from "./backplane.ts";
import type { Cluster } from "./cluster.ts";
import { CLUSTER_VERSION, otherVersionOf } from "./messages.ts";

const BEAT_MS = 1 * second;
/** How long changes wait for more of them, to share a message. Relayed signaling messages do not wait. */
const FLUSH_MS = 20;

interface ClusterRunnerParts {
  readonly cluster: Cluster;
  readonly connect: ConnectBackplane;
  /** Milliseconds on a clock that never goes back. */
  readonly now: () => number;
  /** Sends what a message of another process led to. */
  readonly clients: { deliver(outgoing: readonly Outgoing[]): void };
  readonly logger: Logger;
}

/** Connects a cluster to its backplane, and runs its timers. */
export class ClusterRunner {
  readonly #parts: ClusterRunnerParts;
  readonly #listeners = new Map<string, (text: string) => void>();
  /** The other versions that have been logged. */
  readonly #otherVersions = new Set<number>();
  #backplane: Backplane | undefined;
  #beats: NodeJS.Timeout | undefined;
  #flush: NodeJS.Timeout | undefined;

  constructor(parts: ClusterRunnerParts) {
    this.#parts = parts;
  }

  /** Subscribes to a service's own channel. To be called before `start`. */
  listen(channel: string, listener: (text: string) => void): void {
    this.#listeners.set(channel, listener);
  }

  publish(channel: string, text: string): void {
    this.#backplane?.publish(channel, text);
  }

  start(): void {
    const { cluster, connect, now, clients, logger } = this.#parts;
    const update = (change: () => void) => {
      change();
      this.turn();
    };
    this.#backplane = connect({
      onMessage: (channel, text) => {
        const listener = this.#listeners.get(channel);
        const version = otherVersionOf(text);
        if (version !== undefined) this.#warnOf(version);
        else if (listener) listener(text);
        else update(() => clients.deliver(cluster.receive(channel, text, now())));
      },
      onSubscribed: (channel) => update(() => cluster.subscribed(channel)),
      onUp: () => {
        update(() => cluster.backplaneUp());
        logger.info({}, "The other processes are within reach.");
      },
      onDown: (error) => {
        update(() => cluster.backplaneDown());
        const text = "The other processes are out of reach; swarms continue with this process's peers only.";
        logger.warn({ error }, text);
      },
    });
    for (const channel of this.#listeners.keys()) this.#backplane.subscribe(channel);
    this.#beats = setInterval(() => update(() => cluster.tick()), BEAT_MS);
    this.turn();
  }

  /** Performs the cluster's effects. To be called after everything that may have caused some; before `start` they wait. */
  turn(): void {
    const { cluster, now } = this.#parts;
    if (!this.#backplane) return;
    for (const effect of cluster.take()) {
      if (effect.type === "publish") this.publish(effect.channel, effect.text);
      else this.#backplane[effect.type](effect.channel);
    }
    if (this.#flush !== undefined || this.#beats === undefined || !cluster.hasNews) return;
    this.#flush = setTimeout(() => {
      this.#flush = undefined;
      cluster.flush(now());
      this.turn();
    }, FLUSH_MS);
  }

  /** Sends `goodbye` to the other processes, so that they need not wait for the silence. */
  async stop(): Promise<void> {
    clearInterval(this.#beats);
    clearTimeout(this.#flush);
    this.#beats = undefined;
    this.#parts.cluster.goodbye();
    this.turn();
    await this.#backplane?.close();
  }

  #warnOf(version: number): void {
    if (this.#otherVersions.has(version)) return;
    this.#otherVersions.add(version);
    this.#parts.logger.warn(
      {},
      `Another process uses cluster protocol version ${version}, and this one version ${CLUSTER_VERSION}, so their viewers do not find each other. ` +
        `Update ${version < CLUSTER_VERSION ? "the other process" : "this process"}.`,
    );
  }
}
