import type { PeerId } from "../../base/ids.ts";
import type { Random } from "../../base/random.ts";

/** Decides which interested peers are unchoked. */
export interface Choker {
  choose(interested: readonly InterestedPeer[], slots: number, now: number): ReadonlySet<PeerId>;
}

/** An interested peer that may get an upload slot. */
export interface InterestedPeer {
  readonly peer: PeerId;
  /** Our download rate from it. */
  readonly downloadBytesPerSecond: number;
  /** Our upload rate to it. */
  readonly uploadBytesPerSecond: number;
  readonly connectedAt: number;
  /** It is unchoked now. */
  readonly served: boolean;
  /** It downloads but does not upload. */
  readonly freeRider: boolean;
  /** It chokes us, and has never sent us data. */
  readonly nonReciprocating: boolean;
}

/**
 * Tit for tat (Cohen 2003, BEP 3): all slots but one go to the peers that upload most to us. The last is the rotating
 * optimistic unchoke, which gives newcomers their first pieces and finds better partners. A seeder downloads nothing,
 * so it ranks peers by its upload rate to them. Free riders come last, and are served while slots are free.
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
    const ranked = [...interested].sort(
      (a, b) =>
        Number(a.freeRider) - Number(b.freeRider) ||
        Number(a.nonReciprocating) - Number(b.nonReciprocating) ||
        b.downloadBytesPerSecond - a.downloadBytesPerSecond ||
        b.uploadBytesPerSecond - a.uploadBytesPerSecond ||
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
    const pool = others.length > 0 ? others : eligible;
    const { peer } = pool[this.#random.below(pool.length)] as InterestedPeer;
    this.#optimistic = { peer, since: now };
    return peer;
  }
}
