import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";

/** A peer that receives suggestions. */
export interface Recipient {
  readonly peer: PeerId;
  /** True for a piece that the peer wants and does not have. */
  lacks(piece: number): boolean;
}

export interface SuggestionContext {
  /** Maximum open suggestions to all peers together. One is open until its piece is requested. */
  readonly budget: number;
  /** How many peers have a piece. */
  availability(piece: number): number;
  /** If false, suggest only pieces that no peer has or was suggested. Peers forward the rest to each other. */
  readonly repeat: boolean;
  /** How long an open suggestion is valid. */
  readonly ttlMs: number;
  readonly now: number;
}

/** A piece suggested to a peer. `taken`: the peer requested it. `declined`: it did not, and may have it from others. */
interface Suggestion {
  state: "open" | "taken" | "declined";
  until: number;
}

/** A requested piece that has not arrived after this time is suggested to another peer. */
const DELIVERY_MS = 10 * second;
/** A declined piece is not suggested to the same peer again for this many times `ttlMs`. */
const DECLINED_FACTOR = 20;

/**
 * Decides which pieces a seeder suggests to which peer: rarest first, and each to one peer at a time. Each piece is
 * then uploaded about once, and the peers exchange the rest. This is super-seeding (BEP 16) without hiding our pieces.
 */
export class SuggestionPicker {
  readonly #pieces: number;
  /** For each piece, its number of open or taken suggestions. */
  readonly #suggestedCount: Uint16Array;
  readonly #suggestions = new Map<PeerId, Map<number, Suggestion>>();
  readonly #hasHadSuggestion = new Set<PeerId>();
  #open = 0;
  /** Whose turn it is. */
  #turn = 0;
  /** Where to look for the next piece. */
  #next: number;

  /** `start` is the first piece to suggest. It should differ between the seeders of a content. */
  constructor(pieces: number, start: number) {
    this.#pieces = pieces;
    this.#suggestedCount = new Uint16Array(pieces);
    this.#next = start % Math.max(1, pieces);
  }

  /** The peer requested a piece. Even if we did not suggest it, it is now in flight and not suggested to others. */
  taken(peer: PeerId, piece: number, now: number): void {
    const suggestion = this.#suggestions.get(peer)?.get(piece);
    if (!suggestion && piece < this.#pieces) {
      this.#suggestionsTo(peer).set(piece, { state: "taken", until: now + DELIVERY_MS });
      this.#count(piece, 1);
    }
    if (suggestion?.state !== "open") return;
    suggestion.state = "taken";
    suggestion.until = now + DELIVERY_MS;
    this.#open--;
  }

  /** Returns new suggestions by peer. */
  pick(recipients: readonly Recipient[], context: SuggestionContext): Map<PeerId, number[]> {
    this.#expire(recipients, context);
    const fresh = new Map<PeerId, number[]>();
    const suggestTo = (one: Recipient): boolean => {
      const piece = this.#rarest(one, context);
      if (piece === undefined) return false;
      this.#suggestionsTo(one.peer).set(piece, { state: "open", until: context.now + context.ttlMs });
      this.#count(piece, 1);
      this.#open++;
      this.#hasHadSuggestion.add(one.peer);
      fresh.set(one.peer, [...(fresh.get(one.peer) ?? []), piece]);
      return true;
    };
    // Round-robin, so that adjacent pieces go to different peers.
    for (let refused = 0; refused < recipients.length && this.#open < context.budget; this.#turn++)
      refused = suggestTo(recipients[this.#turn % recipients.length] as Recipient) ? 0 : refused + 1;
    // Until its first suggestion a peer picks for itself, and its requests would use up the budget forever.
    if (context.budget <= 0)
      for (const one of recipients) if (!this.#hasHadSuggestion.has(one.peer)) suggestTo(one);
    return fresh;
  }

  /** Ends the suggestions that have expired, whose piece has arrived, or whose peer has left. */
  #expire(recipients: readonly Recipient[], { ttlMs, now }: SuggestionContext): void {
    const here = new Map(recipients.map((one) => [one.peer, one]));
    for (const [peer, suggestions] of this.#suggestions) {
      const one = here.get(peer);
      for (const [piece, suggestion] of suggestions) {
        if (one?.lacks(piece) && now < suggestion.until) continue;
        if (suggestion.state === "open") this.#open--;
        if (suggestion.state !== "declined") this.#count(piece, -1);
        if (one?.lacks(piece) && suggestion.state === "open")
          suggestions.set(piece, { state: "declined", until: now + DECLINED_FACTOR * ttlMs });
        else suggestions.delete(piece);
      }
      if (one) continue;
      this.#suggestions.delete(peer);
      this.#hasHadSuggestion.delete(peer);
    }
  }

  /** The piece with the fewest replicas that the peer lacks and was not suggested. */
  #rarest(one: Recipient, context: SuggestionContext): number | undefined {
    const suggestions = this.#suggestionsTo(one.peer);
    let rarest: number | undefined;
    let fewest = context.repeat ? Number.POSITIVE_INFINITY : 1;
    for (let looked = 0; looked < this.#pieces && fewest > 0; looked++) {
      const piece = (this.#next + looked) % this.#pieces;
      const copies = context.availability(piece) + (this.#suggestedCount[piece] ?? 0);
      // Among equally rare pieces prefer the earliest, which read-ahead windows may be waiting for.
      const isBetter = copies < fewest || (copies === fewest && piece < (rarest ?? 0));
      if (isBetter && one.lacks(piece) && !suggestions.has(piece)) [rarest, fewest] = [piece, copies];
    }
    if (rarest !== undefined) this.#next = (rarest + 1) % this.#pieces;
    return rarest;
  }

  #count(piece: number, by: 1 | -1): void {
    this.#suggestedCount[piece] = (this.#suggestedCount[piece] ?? 0) + by;
  }

  #suggestionsTo(peer: PeerId): Map<number, Suggestion> {
    let suggestions = this.#suggestions.get(peer);
    if (!suggestions) {
      suggestions = new Map();
      this.#suggestions.set(peer, suggestions);
    }
    return suggestions;
  }
}
