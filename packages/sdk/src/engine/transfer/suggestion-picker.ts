import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";

/** A peer that suggestions are made to. */
export interface Audience {
  readonly peer: PeerId;
  /** True for a piece that the peer wants and does not have. */
  lacks(piece: number): boolean;
}

/** What suggestions depend on. */
export interface OfferContext {
  /** How many offers to all peers together may be open, which means made and not taken up yet. */
  readonly room: number;
  /** How many peers have a piece. */
  availability(piece: number): number;
  /** False: only offer pieces that no peer has or was offered. The others are passed on from peer to peer. */
  readonly repeat: boolean;
  /** How long an open offer is valid. */
  readonly offerMs: number;
  readonly now: number;
}

/**
 * A piece that was suggested to a peer. `taken`: the peer requested it. `declined`: it did not, and may have it from
 * others.
 */
interface Offer {
  state: "open" | "taken" | "declined";
  until: number;
}

/** A piece that was taken up but has not arrived after this time is offered to another peer. */
const DELIVERY_MS = 10 * second;
/** A declined piece is not offered to the same peer again for this many times `offerMs`. */
const DECLINED_TIMES = 20;

/**
 * Decides which pieces a seeder suggests to which peer: the rarest first, and each to one peer at a time, so that it is
 * uploaded about once and the peers exchange the rest. This is super-seeding (BEP 16) without hiding what we have.
 */
export class SuggestionPicker {
  readonly #pieces: number;
  /** How many peers each piece is on offer to, or taken up by. */
  readonly #offered: Uint16Array;
  readonly #offers = new Map<PeerId, Map<number, Offer>>();
  /** The peers that have had an offer. */
  readonly #guided = new Set<PeerId>();
  #open = 0;
  /** Whose turn it is. */
  #turn = 0;
  /** Where to look for the next piece. */
  #next: number;

  /** `start` is the first piece to offer. It should differ between the seeders of a content. */
  constructor(pieces: number, start: number) {
    this.#pieces = pieces;
    this.#offered = new Uint16Array(pieces);
    this.#next = start % Math.max(1, pieces);
  }

  /** The peer requested a piece. One that it chose itself is on its way all the same, and not offered to others. */
  taken(peer: PeerId, piece: number, now: number): void {
    const offer = this.#offers.get(peer)?.get(piece);
    if (!offer && piece < this.#pieces) {
      this.#offersTo(peer).set(piece, { state: "taken", until: now + DELIVERY_MS });
      this.#count(piece, 1);
    }
    if (offer?.state !== "open") return;
    offer.state = "taken";
    offer.until = now + DELIVERY_MS;
    this.#open--;
  }

  /** Makes new offers. */
  offers(audience: readonly Audience[], context: OfferContext): Map<PeerId, number[]> {
    this.#endOffers(audience, context);
    const fresh = new Map<PeerId, number[]>();
    const offerTo = (one: Audience): boolean => {
      const piece = this.#rarest(one, context);
      if (piece === undefined) return false;
      this.#offersTo(one.peer).set(piece, { state: "open", until: context.now + context.offerMs });
      this.#count(piece, 1);
      this.#open++;
      this.#guided.add(one.peer);
      fresh.set(one.peer, [...(fresh.get(one.peer) ?? []), piece]);
      return true;
    };
    // The peers take turns, so that neighbouring pieces go to different ones.
    for (let refused = 0; refused < audience.length && this.#open < context.room; this.#turn++)
      refused = offerTo(audience[this.#turn % audience.length] as Audience) ? 0 : refused + 1;
    // Until its first offer a peer chooses for itself, and its requests would leave no room for offers ever after.
    if (context.room <= 0) for (const one of audience) if (!this.#guided.has(one.peer)) offerTo(one);
    return fresh;
  }

  /** Ends the offers of pieces that have arrived, of peers that left, and those that have expired. */
  #endOffers(audience: readonly Audience[], { offerMs, now }: OfferContext): void {
    const here = new Map(audience.map((one) => [one.peer, one]));
    for (const [peer, offers] of this.#offers) {
      const one = here.get(peer);
      for (const [piece, offer] of offers) {
        if (one?.lacks(piece) && now < offer.until) continue;
        if (offer.state === "open") this.#open--;
        if (offer.state !== "declined") this.#count(piece, -1);
        if (one?.lacks(piece) && offer.state === "open")
          offers.set(piece, { state: "declined", until: now + DECLINED_TIMES * offerMs });
        else offers.delete(piece);
      }
      if (one) continue;
      this.#offers.delete(peer);
      this.#guided.delete(peer);
    }
  }

  /** The piece with the fewest copies that the peer lacks and was not offered. */
  #rarest(one: Audience, context: OfferContext): number | undefined {
    const offers = this.#offersTo(one.peer);
    let rarest: number | undefined;
    let least = context.repeat ? Number.POSITIVE_INFINITY : 1;
    for (let looked = 0; looked < this.#pieces && least > 0; looked++) {
      const piece = (this.#next + looked) % this.#pieces;
      const copies = context.availability(piece) + (this.#offered[piece] ?? 0);
      // Of pieces that were sent before, the first may be what keeps the windows from moving on.
      const isBetter = copies < least || (copies === least && piece < (rarest ?? 0));
      if (isBetter && one.lacks(piece) && !offers.has(piece)) [rarest, least] = [piece, copies];
    }
    if (rarest !== undefined) this.#next = (rarest + 1) % this.#pieces;
    return rarest;
  }

  #count(piece: number, by: 1 | -1): void {
    this.#offered[piece] = (this.#offered[piece] ?? 0) + by;
  }

  #offersTo(peer: PeerId): Map<number, Offer> {
    let offers = this.#offers.get(peer);
    if (!offers) {
      offers = new Map();
      this.#offers.set(peer, offers);
    }
    return offers;
  }
}
