import type { PeerId } from "../../base/ids.ts";
import type { Random } from "../../base/random.ts";

/** Decides which interested peers are served. */
export interface Choker {
  choose(interested: readonly InterestedPeer[], slots: number, now: number): ReadonlySet<PeerId>;
}

/** An interested peer that may get an upload slot. */
export interface InterestedPeer {
  readonly peer: PeerId;
  /** What it delivers to us. */
  readonly givesBytesPerSecond: number;
  /** What we deliver to it. */
  readonly takesBytesPerSecond: number;
  readonly connectedAt: number;
  /** It has a slot now. */
  readonly served: boolean;
  /** It has received next to nothing from us so far. */
  readonly newcomer: boolean;
  /** It takes but does not give. */
  readonly freeRider: boolean;
  /** It has not begun to serve us. */
  readonly aloof: boolean;
}

/** A newcomer has nothing to give yet, so it is this many times more likely to get the optimistic slot (BEP 3). */
const NEWCOMER_WEIGHT = 3;
/** A served peer keeps its slot until another gives this many times as much: each change interrupts uploads. */
const HYSTERESIS = 1.25;

/**
 * Tit for tat (Cohen 2003, BEP 3): all slots but one go to the peers that give us most. The last slot is optimistic and
 * moves on, so that newcomers get their first pieces and we find better partners. A seeder gets nothing back, so it
 * ranks peers by how much they take. Free riders come last, and are served while there are free slots.
 */
export class TitForTat implements Choker {
  readonly #optimisticEveryMs: number;
  readonly #random: Random;
  #optimistic: { readonly peer: PeerId; readonly since: number } | undefined;

  constructor(options: { readonly optimisticEveryMs: number; readonly random: Random }) {
    this.#optimisticEveryMs = options.optimisticEveryMs;
    this.#random = options.random;
  }

  choose(interested: readonly InterestedPeer[], slots: number, now: number): ReadonlySet<PeerId> {
    if (interested.length <= slots) return new Set(interested.map(({ peer }) => peer));
    if (slots <= 0) return new Set();
    const weight = ({ served }: InterestedPeer) => (served ? HYSTERESIS : 1);
    const ranked = [...interested].sort(
      (a, b) =>
        Number(a.freeRider) - Number(b.freeRider) ||
        Number(a.aloof) - Number(b.aloof) ||
        b.givesBytesPerSecond * weight(b) - a.givesBytesPerSecond * weight(a) ||
        b.takesBytesPerSecond - a.takesBytesPerSecond ||
        Number(b.served) - Number(a.served) ||
        a.connectedAt - b.connectedAt,
    );
    const chosen = new Set(ranked.slice(0, slots - 1).map(({ peer }) => peer));
    chosen.add(this.#chooseOptimistic(ranked.slice(slots - 1), now));
    return chosen;
  }

  #chooseOptimistic(rest: readonly InterestedPeer[], now: number): PeerId {
    const honest = rest.filter(({ freeRider }) => !freeRider);
    const eligible = honest.length > 0 ? honest : rest;
    const kept = this.#optimistic;
    if (kept && now - kept.since < this.#optimisticEveryMs && eligible.some(({ peer }) => peer === kept.peer))
      return kept.peer;
    const others = eligible.filter(({ peer }) => peer !== kept?.peer);
    const pool = (others.length > 0 ? others : eligible).flatMap(({ peer, newcomer }) =>
      Array.from({ length: newcomer ? NEWCOMER_WEIGHT : 1 }, () => peer),
    );
    const peer = pool[this.#random.below(pool.length)] as PeerId;
    this.#optimistic = { peer, since: now };
    return peer;
  }
}
