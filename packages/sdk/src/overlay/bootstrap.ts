import { shuffle } from "../base/random.ts";
import { minute, second } from "../base/time.ts";
import type { ByeReason } from "../protocol/frames/bye.ts";
import type { NodeIo, OverlayConnections } from "./connections.ts";
import type { NodeId } from "./ports.ts";

/** Super peers that are dialled concurrently: one may be dead, and a page that reaches two joins their rings. */
const ENTRIES = 2;
/** While none has responded, one more is dialled this often. */
const NEXT_MS = second;
const MIN_BACKOFF_MS = 2 * second;
const MAX_BACKOFF_MS = minute;
/** A super peer that is full, or no longer needed, is not dialled for about this time. */
const FULL_PAUSE_MS = 30 * second;
const WATCH_EVERY_MS = 5 * second;

interface SuperPeer {
  isDialled: boolean;
  notBefore: number;
  pauseMs: number;
}

/** Decides when to dial which super peer. */
export class Bootstrap {
  readonly #io: NodeIo;
  readonly #connections: OverlayConnections;
  readonly #superPeers = new Map<NodeId, SuperPeer>();
  #nextAt = 0;
  #watchAt = 0;

  constructor(io: NodeIo, connections: OverlayConnections, nodeIds: readonly NodeId[]) {
    this.#io = io;
    this.#connections = connections;
    for (const nodeId of shuffle([...nodeIds], io.random))
      this.#superPeers.set(nodeId, { isDialled: false, notBefore: 0, pauseMs: MIN_BACKOFF_MS });
  }

  has(nodeId: NodeId): boolean {
    return this.#superPeers.has(nodeId);
  }

  isDialling(nodeId: NodeId): boolean {
    return this.#superPeers.get(nodeId)?.isDialled ?? false;
  }

  /** The dial of each super peer has failed, or its connection has ended. */
  get hasFailed(): boolean {
    return [...this.#superPeers.values()].every(({ notBefore }) => notBefore > 0);
  }

  /** A connection is open, and its peer has shown that it speaks our protocol. */
  connected(nodeId: NodeId): void {
    const one = this.#superPeers.get(nodeId);
    if (one) Object.assign(one, { isDialled: false, pauseMs: MIN_BACKOFF_MS });
  }

  ended(nodeId: NodeId, reason: ByeReason | undefined): void {
    const one = this.#superPeers.get(nodeId);
    if (!one) return;
    const pauseMs = reason === "full" ? FULL_PAUSE_MS : one.pauseMs;
    one.isDialled = false;
    one.notBefore = this.#io.now() + pauseMs * (0.5 + this.#io.random.next());
    one.pauseMs = Math.min(MAX_BACKOFF_MS, 2 * one.pauseMs);
  }

  /** For a node without a connection to any member. */
  enter(now: number): void {
    if (now < this.#nextAt) return;
    for (const nodeId of this.#free(now).slice(0, this.#nextAt === 0 ? ENTRIES : 1)) {
      this.#nextAt = now + NEXT_MS;
      this.#dial(nodeId);
    }
  }

  /**
   * For a member. A super peer that is missing from our ring may have another one, after a restart or an outage. The
   * member nearest to its node id dials it, which merges the two.
   */
  watch(now: number, isNearest: (nodeId: NodeId) => boolean): void {
    if (now < this.#watchAt) return;
    this.#watchAt = now + WATCH_EVERY_MS;
    for (const nodeId of this.#free(now).filter(isNearest)) this.#dial(nodeId);
  }

  #free(now: number): NodeId[] {
    const free: NodeId[] = [];
    for (const [nodeId, { isDialled, notBefore }] of this.#superPeers)
      if (!isDialled && now >= notBefore && !this.#connections.all.has(nodeId)) free.push(nodeId);
    return free;
  }

  #dial(nodeId: NodeId): void {
    (this.#superPeers.get(nodeId) as SuperPeer).isDialled = true;
    this.#io.enter(nodeId);
  }
}
