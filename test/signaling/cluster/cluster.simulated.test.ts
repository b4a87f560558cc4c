import assert from "node:assert/strict";
import { test } from "node:test";
import { type Random, seededRandom } from "@rivulet/sdk/protocol";
import { seedsOf } from "#test/support/seeds.ts";
import { SimBus, type SimProcess } from "../../support/signaling/sim-bus.ts";

const SWARMS = ["a", "b", "c"].map((letter) => `r:${letter.repeat(64)}`);
const PEERS = Array.from({ length: 12 }, (_, i) => i.toString(16).padStart(32, "0"));
/** Longer than a round in which all is compared, and than a dead process's silence. */
const QUIET_MS = 45_000;

/** Peers that come, change, go and move between three processes, which die, start and lose the bus. */
class Story {
  readonly bus: SimBus;
  readonly #random: Random;
  readonly #processes: SimProcess[];
  /** The process where each peer has connected last; its connections at others are dead, and not yet noticed. */
  readonly #place = new Map<string, SimProcess>();
  #changes = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.bus = new SimBus(this.#random);
    this.#processes = [1, 2, 3].map(() => this.bus.start());
  }

  happen(): void {
    const peer = this.#pick(PEERS);
    const process = this.#pick(this.#processes);
    const what = this.#random.next();
    if (what < 0.55) this.#join(peer, process);
    else if (what < 0.75) this.#place.get(peer)?.swarms.leave(this.#pick(SWARMS), peer);
    else if (what < 0.85) this.#place.get(peer)?.swarms.disconnect(peer);
    else if (what < 0.9) this.bus.cut(process);
    else if (what < 0.98) this.bus.link(process);
    else this.#restart(process);
    this.bus.run(this.#random.below(200));
  }

  /** The servers' heartbeats find the dead connections, the bus is there for all, and nothing else happens. */
  quieten(): void {
    this.bus.weather = { loss: 0, disorder: 0 };
    for (const process of this.#processes) {
      this.bus.link(process);
      for (const peer of PEERS) if (this.#place.get(peer) !== process) process.swarms.disconnect(peer);
    }
    this.bus.run(QUIET_MS);
  }

  assertAgreed(): void {
    for (const swarm of SWARMS) {
      for (const process of this.#processes.filter(({ swarms }) => swarms.here.has(swarm))) {
        const expected = this.#processes.flatMap(({ id, swarms }) =>
          swarms.entries(swarm).map(({ peer, entry }) => {
            const home = id === process.id ? undefined : id;
            return [peer, { home, entry }] as const;
          }),
        );
        assert.deepEqual(process.swarms.view(swarm), new Map(expected));
      }
    }
  }

  #join(peer: string, process: SimProcess): void {
    // Most of them stay where they are; who moves is not seen to leave.
    const place = this.#random.next() < 0.8 ? (this.#place.get(peer) ?? process) : process;
    this.#place.set(peer, place);
    place.swarms.join(this.#pick(SWARMS), peer, { change: this.#changes++ });
  }

  #restart(process: SimProcess): void {
    this.bus.kill(process);
    for (const [peer, place] of this.#place) if (place === process) this.#place.delete(peer);
    this.#processes[this.#processes.indexOf(process)] = this.bus.start();
  }

  #pick<Item>(items: readonly Item[]): Item {
    const item = items[this.#random.below(items.length)];
    assert.ok(item !== undefined);
    return item;
  }
}

function simulate(seed: number, weather: SimBus["weather"]): void {
  const story = new Story(seed);
  story.bus.weather = weather;
  for (let i = 0; i < 150; i++) story.happen();
  story.quieten();
  story.assertAgreed();
}

for (const seed of seedsOf({ pinned: [365295449], quick: 3, full: 12 })) {
  test(`on a bus that keeps the order, all processes agree in the end: seed ${seed}`, () => {
    simulate(seed, { loss: 0, disorder: 0 });
  });
  test(`on a bus that loses and disorders, all processes agree in the end: seed ${seed}`, () => {
    simulate(seed, { loss: 0.1, disorder: 0.1 });
  });
}
