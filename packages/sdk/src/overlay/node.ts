import { second } from "../base/time.ts";
import type { Routed } from "../protocol/network-frame.ts";
import { Bootstrap } from "./bootstrap.ts";
import { type NodeIo, OverlayConnections } from "./connections.ts";
import { Dials } from "./dials.ts";
import { Lookup } from "./lookup.ts";
import type { NodeId } from "./ports.ts";
import { Ring } from "./ring.ts";
import { Router } from "./router.ts";
import { type FindFiles, Search } from "./search.ts";

export const TICK_MS = second / 2;

/** A page is a guest for this time: it is busy loading, and many visits end sooner. */
const SETTLE_MS = 10 * second;

export interface NodeParts {
  /** The node ids of the super peers that a page bootstraps from. Empty on a super peer. */
  readonly superPeers: readonly NodeId[];
  /** False while this peer must not work for others. */
  readonly mayServe: () => boolean;
  readonly findFiles: FindFiles;
  /** A member has connected, so lookups may find more. `isSuperPeer`: it may know another partition of the overlay. */
  readonly onConnected: (isSuperPeer: boolean) => void;
  /** A super peer speaks another protocol version. */
  readonly onOtherVersion?: () => void;
  /** A signal for the engine; an empty one when its dial was refused or reached nobody. */
  readonly onCarried: (frame: Routed<"carry">) => void;
}

/**
 * One node of the overlay, a DHT that replaces the signaling server: it looks up the holders of a content, relays
 * signaling to them, and searches by keyword. Like the engine it has no clock, timer or connection of its own, so that
 * thousands run in the simulator. Its runner calls `tick` every `TICK_MS`, and reports the results of its `NodeIo`.
 */
export class OverlayNode {
  readonly connections: OverlayConnections;
  readonly router: Router;
  readonly dials: Dials;
  readonly bootstrap: Bootstrap;
  readonly ring: Ring;
  readonly lookup: Lookup;
  readonly search: Search;
  readonly #io: NodeIo;
  readonly #parts: NodeParts;
  readonly #settledAt: number;

  constructor(io: NodeIo, parts: NodeParts) {
    const connections = new OverlayConnections(io, {
      onHello: (connection) => ring.sendNeighbours(connection),
      onNeighbours: (connection, isFirst) => {
        if (!isFirst || !connection.isMember) return;
        bootstrap.connected(connection.nodeId);
        this.lookup.note(io.now(), bootstrap.has(connection.nodeId));
        parts.onConnected(bootstrap.has(connection.nodeId));
      },
      onRouted: (frame) => this.#onStep(frame),
      onEnd: (nodeId, reason) => {
        ring.ended(nodeId);
        bootstrap.ended(nodeId, reason);
        if (reason === "version" && bootstrap.has(nodeId)) parts.onOtherVersion?.();
      },
    });
    const router = new Router(io, connections, (frame) => this.#onEnd(frame));
    const dials = new Dials(io, connections, router);
    const bootstrap = new Bootstrap(io, connections, parts.superPeers);
    const ring = new Ring({
      io,
      connections,
      router,
      dials,
      bootstrap,
      isSuperPeer: parts.superPeers.length === 0,
    });
    this.connections = connections;
    this.router = router;
    this.dials = dials;
    this.bootstrap = bootstrap;
    this.ring = ring;
    this.lookup = new Lookup({ io, connections, router, ring });
    this.search = new Search({ io, connections, router, ring, findFiles: parts.findFiles });
    this.#io = io;
    this.#parts = parts;
    this.#settledAt = io.now() + SETTLE_MS;
  }

  /** Whether it has a connection to a member. */
  get isConnected(): boolean {
    for (const { isMember } of this.connections.all.values()) if (isMember) return true;
    return false;
  }

  opened(nodeId: NodeId): void {
    this.ring.opened(nodeId);
    this.connections.opened(nodeId);
  }

  tick(): void {
    const now = this.#io.now();
    this.connections.tick(now);
    this.dials.tick(now);
    if (!this.isConnected) this.bootstrap.enter(now);
    else if (this.ring.isMember)
      this.bootstrap.watch(now, (nodeId) => this.router.isNearest(nodeId) && !this.dials.all.has(nodeId));
    this.ring.tick(now, now >= this.#settledAt && this.#parts.mayServe());
    this.lookup.tick(now);
    this.search.tick(now);
  }

  /** Sends `bye`, so that nobody waits for this peer, and ends its searches with what they have. */
  leave(): void {
    for (const nodeId of [...this.connections.all.keys()]) this.connections.disconnect(nodeId, "leaving");
    this.search.tick(Number.POSITIVE_INFINITY);
  }

  /** A frame has arrived from the previous hop. */
  #onStep(frame: Routed): void {
    if (frame.to === this.#io.nodeId) return this.#onEnd(frame);
    if (!this.ring.isMember || frame.type === "query") return;
    if (frame.type === "note" && !this.lookup.onNote(frame)) return;
    if (frame.type === "seek" && !this.lookup.onSeek(frame)) return;
    this.router.forward(frame);
  }

  /** A frame goes no further. */
  #onEnd(frame: Routed): void {
    switch (frame.type) {
      case "locate":
        return this.ring.onLocate(frame);
      case "located":
        return this.ring.onLocated(frame);
      case "note":
        return this.lookup.onNoteEnd(frame);
      case "seek":
        return this.lookup.onSeekEnd(frame);
      case "sought":
        return this.lookup.onSought(frame);
      case "carry":
        return this.#onCarry(frame);
      case "query":
        return this.search.onQuery(frame);
      case "hits":
        return this.search.onHits(frame);
      default:
        return frame satisfies never;
    }
  }

  #onCarry(frame: Routed<"carry">): void {
    if (frame.to !== this.#io.nodeId) this.router.refuse(frame);
    else if (frame.purpose === "swarm") this.#parts.onCarried(frame);
    else this.dials.receive(frame, (nodeId) => this.ring.accepts(nodeId, frame.purpose));
  }
}
