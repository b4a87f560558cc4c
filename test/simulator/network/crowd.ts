import { second } from "#sdk/base/time.ts";
import { nodeIdAt, pointOf } from "#sdk/overlay/node-ids.ts";
import type { NodeId } from "#sdk/overlay/ports.ts";
import { MAX_HOLDERS } from "#sdk/protocol/network-frame.ts";
import { SimNetwork, type SimPeer } from "./world.ts";

/**
 * Visits of real pages follow a Weibull distribution with a shape below 1 (Liu, White and Dumais, SIGIR 2010: 205,873
 * pages) and last a little under a minute on average (Nielsen, 2011). These values are chosen to fit both: half of the
 * visits end within 27 s.
 */
const VISIT = { shape: 0.7, scaleMs: 45 * second, meanMs: 57 * second };
/** Assumed shares: of visits that end without `bye`, and of pairs of pages that cannot connect. */
const SILENT_SHARE = 0.2;
const BLOCKED_SHARE = 0.1;
/** A super peer takes 20 dials a second, and a page dials two. */
const PAGES_PER_SUPER_PEER = 500;

/** An overlay with the churn of a real site. Each page is the only source of one content. */
export class Crowd {
  readonly world: SimNetwork;
  /** The peers that count their bytes, including those that have left. */
  readonly metered: SimPeer[] = [];
  readonly attackers = new Set<SimPeer>();
  visits = 0;
  readonly #size: number;

  /** The first pages gather at the usual rate and stay until all are there. Then each has the rest of a visit left. */
  constructor(seed: number, size: number, onProgress: (share: number) => void) {
    const superPeers = Math.max(2, Math.ceil(size / PAGES_PER_SUPER_PEER));
    const world = new SimNetwork({
      seed,
      superPeers,
      blockedShare: BLOCKED_SHARE,
      meterEvery: Math.min(50, Math.ceil(size / 10)),
    });
    this.world = world;
    this.#size = size;
    for (let count = 0; count < size; count++) {
      onProgress(count / size);
      this.#add();
      world.run(VISIT.meanMs / size);
    }
    for (const page of world.pages) this.#leaveAfter(page, this.#restOfVisitMs());
    this.#arrive();
  }

  /** The honest pages that have joined the overlay. */
  get present(): SimPeer[] {
    return this.world.pages.filter((page) => page.node.isConnected && !this.attackers.has(page));
  }

  /**
   * An eclipse attack: attackers take the node ids next to some of a content's keys, and never leave. They maintain the
   * ring, but drop the content's `note` frames and all swarm offers, and respond to its lookups with fake peers.
   */
  eclipse(keys: readonly NodeId[], { count, keysTaken }: { count: number; keysTaken: number }): void {
    const { world } = this;
    for (let index = 0; index < count; index++) {
      const offset = (world.random.next() - 0.5) / this.#size / 10;
      const attacker = world.add({ nodeId: nodeIdAt(pointOf(keys[index % keysTaken] as NodeId) + offset) });
      this.attackers.add(attacker);
      attacker.intercept = (frame, from) => {
        const isAimedAt = (frame.type === "note" || frame.type === "seek") && keys.includes(frame.to);
        if (!isAimedAt && !(frame.type === "carry" && frame.purpose === "swarm")) return false;
        attacker.node.connections.receive(from, { type: "alive", handle: 0, request: 0 });
        attacker.send(from, { type: "taken", handle: 0, request: 0 });
        if (frame.type !== "seek") return true;
        const nodeIds = Array.from({ length: MAX_HOLDERS }, () => world.newNodeId());
        const holders = nodeIds.map((nodeId) => ({
          nodeId,
          via: nodeId,
          peer: nodeId,
          complete: true,
        }));
        attacker.node.router.respond(frame, { type: "sought", steps: 1, last: true, holders });
        return true;
      };
      world.run((10 * second) / count);
    }
  }

  #add(): SimPeer {
    const page = this.world.add();
    page.hold(this.world.newKeys());
    if (page.isMetered) this.metered.push(page);
    this.visits++;
    return page;
  }

  #arrive(): void {
    this.#leaveAfter(this.#add(), this.#visitMs());
    this.world.queue.after((this.#exponential() * VISIT.meanMs) / this.#size, () => this.#arrive());
  }

  #leaveAfter(page: SimPeer, ms: number): void {
    const { queue, random } = this.world;
    queue.after(ms, () => (random.next() < SILENT_SHARE ? page.vanish() : page.leave()));
  }

  #visitMs(): number {
    return VISIT.scaleMs * this.#exponential() ** (1 / VISIT.shape);
  }

  /** Of a page that is met at a random moment: long visits are met more often. */
  #restOfVisitMs(): number {
    for (;;) {
      const [visitMs, metAtMs] = [this.#visitMs(), this.world.random.next() * 40 * VISIT.scaleMs];
      if (metAtMs < visitMs) return visitMs - metAtMs;
    }
  }

  #exponential(): number {
    return -Math.log(1 - this.world.random.next());
  }
}
