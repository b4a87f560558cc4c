import { shuffle } from "../base/random.ts";
import { minute, second } from "../base/time.ts";
import type { ByeReason } from "../protocol/frames/bye.ts";
import type { Links, Wire } from "./links.ts";
import type { Place } from "./ports.ts";

/** Super peers that are dialled at once: one may be dead, and a page that reaches two joins their rings. */
const ENTRIES = 2;
/** While none has answered, one more is dialled this often. */
const NEXT_MS = second;
const FIRST_PAUSE_MS = 2 * second;
const LONGEST_PAUSE_MS = minute;
/** A super peer that is full, or no longer needed, is left alone for about this time, and longer each time it is dialled again. */
const FULL_PAUSE_MS = 30 * second;

interface SuperPeer {
  isDialled: boolean;
  /** It may come back without any link. Unless we dial it again, its newcomers start a ring of their own. */
  isMissed: boolean;
  notBefore: number;
  pauseMs: number;
  /** How often we have come to it from outside. */
  entries: number;
}

/** Decides when to dial which super peer. */
export class Entrance {
  readonly #wire: Wire;
  readonly #links: Links;
  readonly #superPeers = new Map<Place, SuperPeer>();
  #nextAt = 0;

  constructor(wire: Wire, links: Links, places: readonly Place[]) {
    this.#wire = wire;
    this.#links = links;
    for (const place of shuffle([...places], wire.random))
      this.#superPeers.set(place, {
        isDialled: false,
        isMissed: false,
        notBefore: 0,
        entries: 0,
        pauseMs: FIRST_PAUSE_MS,
      });
  }

  has(place: Place): boolean {
    return this.#superPeers.has(place);
  }

  isDialling(place: Place): boolean {
    return this.#superPeers.get(place)?.isDialled ?? false;
  }

  /** Each super peer was dialled in vain, or is gone. */
  get hasFailed(): boolean {
    return [...this.#superPeers.values()].every(({ notBefore }) => notBefore > 0);
  }

  opened(place: Place): void {
    const one = this.#superPeers.get(place);
    if (one) Object.assign(one, { isDialled: false, isMissed: false, pauseMs: FIRST_PAUSE_MS });
  }

  ended(place: Place, reason: ByeReason | undefined): void {
    const one = this.#superPeers.get(place);
    if (!one) return;
    one.isDialled = false;
    one.isMissed = reason !== "full";
    const pauseMs = one.isMissed ? one.pauseMs : FULL_PAUSE_MS * Math.max(1, one.entries) ** 2;
    one.notBefore = this.#wire.now() + pauseMs * (0.5 + this.#wire.random.next());
    one.pauseMs = Math.min(LONGEST_PAUSE_MS, 2 * one.pauseMs);
  }

  /** `isOutside`: there is no link by which this peer could ask anything. */
  tick(now: number, isOutside: boolean): void {
    let wanted = isOutside && now >= this.#nextAt ? (this.#nextAt === 0 ? ENTRIES : 1) : 0;
    for (const [place, one] of this.#superPeers) {
      if (
        (wanted === 0 && !one.isMissed) ||
        one.isDialled ||
        now < one.notBefore ||
        this.#links.all.has(place)
      )
        continue;
      if (!one.isMissed) {
        wanted--;
        one.entries = Math.min(4, one.entries + 1);
        this.#nextAt = now + NEXT_MS;
      }
      one.isDialled = true;
      this.#wire.enter(place);
    }
  }
}
