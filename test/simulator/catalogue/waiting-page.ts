import type { ContentId } from "#sdk/base/ids.ts";
import { minute } from "#sdk/base/time.ts";
import type { Announcement, Input } from "#sdk/engine/io.ts";
import type { Playing } from "#sdk/protocol/signaling/announce.ts";
import { PROBE } from "#sdk/protocol/signaling/introduce.ts";
import type { SimHost } from "../sim-host.ts";
import type { World } from "../world.ts";

const WANTED_PEERS = 16;
const ANNOUNCE_EVERY_MS = 1 * minute;

interface WaitingPageParts {
  readonly world: World;
  readonly host: SimHost;
  readonly shares: boolean;
  /** There is a peer. `isForWatched`: it wants a watched title. */
  readonly wake: (isForWatched: boolean) => void;
}

/** A model of `page/presence/presence.ts`: a page without an engine, which waits in its swarms. */
export class WaitingPage {
  readonly #parts: WaitingPageParts;
  readonly #swarms = new Map<ContentId, Announcement>();
  /** Signals of other peers, for the engine. */
  readonly #queued: Input[] = [];
  #hasEngine = false;

  constructor(parts: WaitingPageParts) {
    this.#parts = parts;
    parts.host.intercept = (input) => this.#receive(input);
    this.#announceAll();
  }

  /** A swarm of the title that it plays. */
  join(swarm: ContentId): void {
    this.#add(swarm, { want: WANTED_PEERS, complete: false, ...(!this.#parts.shares && { free: 0 }) });
  }

  /** A watched title's track. */
  offer(swarm: ContentId, playing: Playing | undefined): void {
    this.#add(swarm, { want: 0, complete: false, file: true, ...(playing && { playing }) });
  }

  /** The engine gets the queued signals after the response to its own announce. */
  takeOver(): void {
    this.#hasEngine = true;
  }

  #add(swarm: ContentId, announcement: Announcement): void {
    const { world, host } = this.#parts;
    if (this.#hasEngine || this.#swarms.has(swarm)) return;
    this.#swarms.set(swarm, announcement);
    world.tracker.announce(host.peer, swarm, announcement);
  }

  #announceAll(): void {
    const { world, host } = this.#parts;
    if (this.#hasEngine || host.hasLeft) return;
    for (const [swarm, announcement] of this.#swarms) world.tracker.announce(host.peer, swarm, announcement);
    world.queue.after(ANNOUNCE_EVERY_MS, () => this.#announceAll());
  }

  #receive(input: Input): boolean {
    const { world, host, wake } = this.#parts;
    if (input.type === "introduced") {
      this.#queued.push(input);
      wake(this.#swarms.get(input.content)?.want === 0);
      return true;
    }
    if (input.type !== "candidates") return false;
    if (this.#hasEngine) {
      host.intercept = undefined;
      for (const one of [input, ...this.#queued]) host.input(one);
      return true;
    }
    for (const { peer: to } of input.candidates) {
      world.tracker.carry(host, { to, content: input.content, ...PROBE });
      wake(false);
    }
    return true;
  }
}
