import { second } from "../base/time.ts";
import type { Holder } from "../protocol/network-frame.ts";
import type { NodeId } from "./ports.ts";

/** Visits are short. A record outlives one renewal that is lost. */
const TTL_MS = 70 * second;
export const MAX_RECORDS = 4096;
const MAX_PER_KEY = 32;
/** So that one neighbour cannot replace what the others brought. */
const MAX_PER_KEY_AND_CONNECTION = 8;

interface StoredRecord {
  readonly holder: Holder;
  readonly connection: NodeId;
  readonly until: number;
}

/** Who holds what, as far as notes have passed this peer. */
export class Records {
  /** The key that was noted longest ago first, and so its records. */
  readonly #byKey = new Map<NodeId, StoredRecord[]>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Returns how many records the key has now. */
  add(key: NodeId, { holder, connection }: Omit<StoredRecord, "until">, now: number): number {
    const records = this.#take(key).filter(
      (one) => one.until > now && (one.connection !== connection || one.holder.nodeId !== holder.nodeId),
    );
    const ofConnection = records.filter((one) => one.connection === connection);
    if (ofConnection.length >= MAX_PER_KEY_AND_CONNECTION)
      records.splice(records.indexOf(ofConnection[0] as StoredRecord), 1);
    else if (records.length >= MAX_PER_KEY) records.shift();
    records.push({ holder, connection, until: now + TTL_MS });
    this.#byKey.set(key, records);
    this.#size += records.length;
    for (const [oldest, ofOldest] of this.#byKey) {
      if (this.#size <= MAX_RECORDS && ofOldest.some(({ until }) => until > now)) break;
      this.#take(oldest);
    }
    return records.length;
  }

  /** The newest record of each holder. */
  holders(key: NodeId, now: number): Holder[] {
    const live = this.#byKey.get(key)?.filter(({ until }) => until > now) ?? [];
    return [...new Map(live.map(({ holder }) => [holder.nodeId + holder.peer, holder])).values()];
  }

  #take(key: NodeId): StoredRecord[] {
    const records = this.#byKey.get(key) ?? [];
    this.#byKey.delete(key);
    this.#size -= records.length;
    return records;
  }
}
