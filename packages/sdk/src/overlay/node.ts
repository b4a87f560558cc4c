import { second } from "../base/time.ts";
import type { Routed } from "../protocol/network-frame.ts";
import { Dials } from "./dials.ts";
import { Entrance } from "./bootstrap.ts";
import { Links, type Wire } from "./connections.ts";
import { Lookup } from "./lookup.ts";
import type { Place } from "./ports.ts";
import { Ring } from "./ring.ts";
import { Router } from "./router.ts";
import { type FindFiles, Search } from "./search.ts";

export const TICK_MS = second / 2;

/** A page is a guest for this time: it is busy loading, and many visits end sooner. */
const SETTLE_MS = 10 * second;

export interface NodeParts {
  /** The places of those that a page enters by. None: this is a super peer. */
  readonly superPeers: readonly Place[];
  /** False while this peer must not work for others. */
  readonly mayServe: () => boolean;
  readonly findFiles: FindFiles;
  /** A member was linked, by which more may be found. `isSuperPeer`: it may know another part of the network. */
  readonly onLinked: (isSuperPeer: boolean) => void;
  /** A signal for the engine; an empty one when its dial was refused or reached nobody. */
  readonly onCarried: (frame: Routed<"carry">) => void;
}

/**
 * One peer of the network that does a signaling server's work without one: it finds the holders of a content, carries
 * introductions to them, and searches by words. Like the engine it has no clock, timer or connection of its own, so
 * that thousands run in the simulator. Whoever runs it calls `tick` every `TICK_MS`, and tells it what its `Wire` did.
 */
export class NetworkNode {
  readonly links: Links;
  readonly router: Router;
  readonly dials: Dials;
  readonly entrance: Entrance;
  readonly ring: Ring;
  readonly lookup: Lookup;
  readonly search: Search;
  readonly #wire: Wire;
  readonly #parts: NodeParts;
  readonly #settledAt: number;

  constructor(wire: Wire, parts: NodeParts) {
    const links = new Links(wire, {
      onHello: (link) => ring.tell(link),
      onNeighbours: (link, isFirst) => {
        if (!isFirst || !link.isMember) return;
        entrance.linked(link.place);
        this.lookup.note(wire.now(), entrance.has(link.place));
        parts.onLinked(entrance.has(link.place));
      },
      onRouted: (frame) => this.#onStep(frame),
      onEnd: (place, reason) => {
        ring.ended(place);
        entrance.ended(place, reason);
      },
    });
    const router = new Router(wire, links, (frame) => this.#onEnd(frame));
    const dials = new Dials(wire, links, router);
    const entrance = new Entrance(wire, links, parts.superPeers);
    const ring = new Ring({
      wire,
      links,
      router,
      dials,
      entrance,
      isSuperPeer: parts.superPeers.length === 0,
    });
    this.links = links;
    this.router = router;
    this.dials = dials;
    this.entrance = entrance;
    this.ring = ring;
    this.lookup = new Lookup({ wire, links, router, ring });
    this.search = new Search({ wire, links, router, ring, findFiles: parts.findFiles });
    this.#wire = wire;
    this.#parts = parts;
    this.#settledAt = wire.now() + SETTLE_MS;
  }

  /** Whether there is anybody to ask. */
  get isInside(): boolean {
    for (const { isMember } of this.links.all.values()) if (isMember) return true;
    return false;
  }

  opened(place: Place): void {
    this.ring.opened(place);
    this.links.opened(place);
  }

  tick(): void {
    const now = this.#wire.now();
    this.links.tick(now);
    this.dials.tick(now);
    if (!this.isInside) this.entrance.enter(now);
    else if (this.ring.isMember)
      this.entrance.watch(now, (place) => this.router.isNearest(place) && !this.dials.all.has(place));
    this.ring.tick(now, now >= this.#settledAt && this.#parts.mayServe());
    this.lookup.tick(now);
    this.search.tick(now);
  }

  /** Says goodbye, so that nobody waits for this peer, and ends its searches with what they have. */
  leave(): void {
    for (const place of [...this.links.all.keys()]) this.links.hangUp(place, "leaving");
    this.search.tick(Number.POSITIVE_INFINITY);
  }

  /** A frame has come one step. */
  #onStep(frame: Routed): void {
    if (frame.to === this.#wire.place) return this.#onEnd(frame);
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
    if (frame.to !== this.#wire.place) this.router.refuse(frame);
    else if (frame.purpose === "swarm") this.#parts.onCarried(frame);
    else this.dials.receive(frame, (place) => this.ring.isWelcome(place, frame.purpose));
  }
}
