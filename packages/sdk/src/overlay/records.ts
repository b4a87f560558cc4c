import { second } from "../base/time.ts";
import type { Holder } from "../protocol/network-frame.ts";
import type { Place } from "./ports.ts";

/** Visits are short. A record outlives one renewal that is lost. */
const LIFE_MS = 70 * second;
export const MOST_RECORDS = 4096;
const MOST_PER_KEY = 32;
/** So that one neighbour cannot replace what the others brought. */
const MOST_PER_KEY_AND_LINK = 8;

interface StoredRecord {
  readonly holder: Holder;
  readonly link: Place;
  readonly until: number;
}

/** Who holds what, as far as notes have passed this peer. */
export class Records {
  /** The key that was noted longest ago first, and so its records. */
  readonly #byKey = new Map<Place, StoredRecord[]>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Returns how many records the key has now. */
  add(key: Place, { holder, link }: Omit<StoredRecord, "until">, now: number): number {
    const records = this.#take(key).filter(
      (one) => one.until > now && (one.link !== link || one.holder.place !== holder.place),
    );
    const ofLink = records.filter((one) => one.link === link);
    if (ofLink.length >= MOST_PER_KEY_AND_LINK) records.splice(records.indexOf(ofLink[0] as StoredRecord), 1);
    else if (records.length >= MOST_PER_KEY) records.shift();
    records.push({ holder, link, until: now + LIFE_MS });
    this.#byKey.set(key, records);
    this.#size += records.length;
    for (const [oldest, ofOldest] of this.#byKey) {
      if (this.#size <= MOST_RECORDS && ofOldest.some(({ until }) => until > now)) break;
      this.#take(oldest);
    }
    return records.length;
  }

  /** The newest record of each holder. */
  holders(key: Place, now: number): Holder[] {
    const live = this.#byKey.get(key)?.filter(({ until }) => until > now) ?? [];
    return [...new Map(live.map(({ holder }) => [holder.place + holder.peer, holder])).values()];
  }

  #take(key: Place): StoredRecord[] {
    const records = this.#byKey.get(key) ?? [];
    this.#byKey.delete(key);
    this.#size -= records.length;
    return records;
  }
}
