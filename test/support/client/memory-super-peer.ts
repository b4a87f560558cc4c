import { randomBytes } from "node:crypto";
import { RivuletError } from "#sdk/base/errors.ts";
import { parsePeerId } from "#sdk/base/ids.ts";
import type { Connection, ConnectionEvents, TrackerEvents } from "#sdk/engine/ports.ts";
import { TICK_MS } from "#sdk/overlay/node.ts";
import type { Dialler, Listener } from "#sdk/overlay/ports.ts";
import { mathRandom } from "#sdk/platform/crypto.ts";
import { CombinedTracker } from "#sdk/serverless/combined-tracker.ts";
import { TrackerLog } from "#test/contracts/tracker.ts";
import { MemoryNetwork } from "./memory-network.ts";

type Parts = ConstructorParameters<typeof CombinedTracker>[0];

const newId = () => parsePeerId(randomBytes(16).toString("hex"));

/** The real trackers of a super peer and its pages, on connections in memory. */
export class MemorySuperPeer {
  readonly wires = new MemoryNetwork();
  readonly #nodeId = newId();
  readonly #trackers: CombinedTracker[] = [];
  readonly #ends: (readonly [Connection, ConnectionEvents])[] = [];
  #accepting!: ConnectionEvents;
  #nowMs = 0;
  #readAt = performance.now();

  constructor() {
    const swarm = this.wires.transport();
    const accept = (events: ConnectionEvents) => {
      this.#accepting = events;
    };
    const listener: Listener = { ...swarm, swarm, nodeId: this.#nodeId, accept };
    this.join({ endpoint: async () => listener, addresses: [] });
  }

  /** `signaling`: the page has this server too. */
  join({ signaling, peer = newId(), ...parts }: Partial<Parts> & { signaling?: MemoryNetwork } = {}) {
    const log = new TrackerLog();
    const dialler = this.#dialler();
    const defaults = {
      endpoint: async () => dialler,
      addresses: [{ host: "127.0.0.1", port: 1, certificate: this.#nodeId.repeat(2) }],
      server: signaling && ((events: TrackerEvents) => signaling.tracker({ peer, events })),
      now: this.now,
      random: mathRandom,
      mayServe: () => true,
      isConnected: () => false,
      findFiles: () => [],
    };
    const tracker = new CombinedTracker({ ...defaults, peer, ...parts }, log);
    this.#trackers.push(tracker);
    return { peer, tracker, log };
  }

  /** A pause of this process counts as one tick, so that no timeout expires on a busy machine. */
  readonly now = (): number => {
    const readAt = performance.now();
    this.#nowMs += Math.min(readAt - this.#readAt, TICK_MS);
    this.#readAt = readAt;
    return this.#nowMs;
  };

  breakLinks(): void {
    for (const [end, events] of this.#ends.splice(0)) {
      end.close();
      events.onClose(end, new RivuletError("connection-failed", "The link broke."));
    }
  }

  close(): void {
    for (const tracker of this.#trackers) tracker.close();
  }

  #dialler(): Dialler {
    const nodeId = newId();
    const { connect } = this.wires.transport();
    const dial: Dialler["dial"] = (_, events) => {
      const far = connect({
        peer: nodeId,
        initiator: false,
        events: { ...this.#accepting, onSignal: (_, signal) => near.signal(signal) },
      });
      const near = connect({
        peer: this.#nodeId,
        initiator: true,
        events: { ...events, onSignal: (_, signal) => far.signal(signal) },
      });
      this.#ends.push([near, events]);
      return near;
    };
    return { nodeId, connect, dial };
  }
}
