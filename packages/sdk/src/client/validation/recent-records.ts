import { attempt } from "../../base/attempt.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { nameHash } from "../../protocol/knowledge.ts";
import type { PageStorage, StoredEntry } from "../page-storage.ts";

/** Each change writes all of them, into a storage that the site needs too. */
const MAX_RECORDS = 200;

/** A small map that outlives the page, where that may store anything. Its keys are URLs, which are kept only as hashes. */
export class RecentRecords<Value> {
  /** There is a storage, and no earlier page has written to it. */
  readonly isNew: boolean;
  readonly #storage: PageStorage | undefined;
  readonly #entry: StoredEntry;
  readonly #values: Map<number, Value>;

  constructor(storage: PageStorage | undefined, entry: StoredEntry) {
    this.#storage = storage;
    this.#entry = entry;
    this.isNew = storage !== undefined && storage.read(entry) === undefined;
    this.#values = attempt(() => new Map(JSON.parse(storage?.read(entry) ?? "[]"))) ?? new Map();
  }

  get(key: string): Value | undefined {
    return this.#values.get(nameHash(key));
  }

  set(key: string, value: Value): void {
    const hash = nameHash(key);
    this.#values.delete(hash);
    dropOldest(this.#values.set(hash, value), MAX_RECORDS);
    this.save();
  }

  save(): void {
    this.#storage?.write(this.#entry, JSON.stringify([...this.#values]));
  }
}
