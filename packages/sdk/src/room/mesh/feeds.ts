import { KIB, MIB } from "../../base/bytes.ts";
import { minute } from "../../base/time.ts";
import type { MemberId } from "../api.ts";
import type { Frame } from "./frames.ts";

/** What one member has said to all, as far as it is kept here. */
export interface Feed {
  /** Entries are numbered from 1. Those from `first` up to before `next` are kept. */
  first: number;
  next: number;
  readonly entries: Map<number, Kept>;
  /** The last card of each slot, the oldest first. */
  readonly cards: Map<number, Frame<"card">>;
  /** Of the newest card. */
  version: number;
}

interface Kept {
  readonly feed: Feed;
  readonly entry: Frame<"entry">;
  readonly at: number;
}

/** Entries are kept for members that lag, or were away for a moment. */
export const KEEP_MS = 2 * minute;
const KEEP_BYTES = 48 * MIB;
/** What an entry costs beside its bytes; this also limits their number. */
const OVERHEAD_BYTES = 2 * KIB;

/** The feeds of all members, in bounded memory. */
export class Feeds {
  readonly byAuthor = new Map<MemberId, Feed>();
  /** The oldest first. */
  readonly #kept = new Set<Kept>();
  #bytes = 0;

  open(author: MemberId, start: number): Feed {
    const feed: Feed = { first: start, next: start, entries: new Map(), cards: new Map(), version: 0 };
    this.byAuthor.set(author, feed);
    return feed;
  }

  /** The number of the first entry that came at this time or later, or is still to come. */
  firstSince(author: MemberId, time: number): number {
    const feed = this.byAuthor.get(author);
    for (const [number, { at }] of feed?.entries ?? []) if (at >= time) return number;
    return feed?.next ?? 1;
  }

  addCard(feed: Feed, card: Frame<"card">): void {
    feed.cards.delete(card.slot);
    feed.cards.set(card.slot, card);
    feed.version = card.version;
  }

  addEntry(feed: Feed, entry: Frame<"entry">, now: number): void {
    if (entry.number !== feed.next) feed.first = entry.number;
    feed.next = entry.number + 1;
    const kept = { feed, entry, at: now };
    feed.entries.set(entry.number, kept);
    this.#kept.add(kept);
    this.#bytes += entry.body.length + OVERHEAD_BYTES;
    if (this.#bytes > KEEP_BYTES) this.evict(now);
  }

  evict(now: number): void {
    for (const kept of this.#kept) {
      const { feed, entry, at } = kept;
      if (this.#bytes <= KEEP_BYTES && now - at < KEEP_MS) return;
      this.#kept.delete(kept);
      this.#bytes -= entry.body.length + OVERHEAD_BYTES;
      feed.entries.delete(entry.number);
      feed.first = Math.max(feed.first, entry.number + 1);
    }
  }
}
