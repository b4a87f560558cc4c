import { type RivuletError, second } from "@rivulet/sdk/protocol";
import type { Outgoing } from "../outgoing.ts";
import type { Backplane, ConnectBackplane } from "./backplane.ts";
import type { Cluster } from "./cluster.ts";

const BEAT_MS = 1 * second;
/** How long changes wait for more of them, to share a message. Relayed signaling messages do not wait. */
const FLUSH_MS = 20;

interface ClusterRunnerParts {
  readonly cluster: Cluster;
  readonly connect: ConnectBackplane;
  /** Milliseconds on a clock that never goes back. */
  readonly now: () => number;
  /** Sends what a message of another process led to. */
  readonly deliver: (outgoing: readonly Outgoing[]) => void;
  /** Reports to the operator: undefined when the backplane is connected, else why it is not. */
  readonly onBackplane: (problem: RivuletError | undefined) => void;
}

/** Connects a cluster to its backplane, and runs its timers. */
export class ClusterRunner {
  readonly #parts: ClusterRunnerParts;
  #backplane: Backplane | undefined;
  #beats: NodeJS.Timeout | undefined;
  #flush: NodeJS.Timeout | undefined;

  constructor(parts: ClusterRunnerParts) {
    this.#parts = parts;
  }

  start(): void {
    const { cluster, connect, now, deliver, onBackplane } = this.#parts;
    const update = (change: () => void) => {
      change();
      this.turn();
    };
    this.#backplane = connect({
      onMessage: (channel, text) => update(() => deliver(cluster.receive(channel, text, now()))),
      onSubscribed: (channel) => update(() => cluster.subscribed(channel)),
      onUp: () => {
        update(() => cluster.backplaneUp());
        onBackplane(undefined);
      },
      onDown: (cause) => {
        update(() => cluster.backplaneDown());
        onBackplane(cause);
      },
    });
    this.#beats = setInterval(() => update(() => cluster.tick()), BEAT_MS);
    this.turn();
  }

  /** Performs the cluster's effects. To be called after everything that may have caused some. */
  turn(): void {
    const { cluster, now } = this.#parts;
    for (const effect of cluster.take()) {
      switch (effect.type) {
        case "subscribe":
          this.#backplane?.subscribe(effect.channel);
          break;
        case "unsubscribe":
          this.#backplane?.unsubscribe(effect.channel);
          break;
        case "publish":
          this.#backplane?.publish(effect.channel, effect.text);
          break;
        default:
          effect satisfies never;
      }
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
}
