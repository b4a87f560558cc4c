/** Counts by key. A key whose count falls to 0 takes no memory. */
export class CountMap<Key = string> extends Map<Key, number> {
  of(key: Key): number {
    return this.get(key) ?? 0;
  }

  add(key: Key, change = 1): void {
    const count = this.of(key) + change;
    if (count > 0) this.set(key, count);
    else this.delete(key);
  }
}

/** Short lists by key, the newest item last. A change replaces the list, so it may happen during a loop over it. */
export class ListMap<Key, Item> extends Map<Key, readonly Item[]> {
  of(key: Key): readonly Item[] {
    return this.get(key) ?? [];
  }

  add(key: Key, item: Item): void {
    // A spread would reserve memory for many more.
    this.set(key, this.of(key).concat([item]));
  }

  remove(key: Key, item: Item): void {
    const others = this.of(key).filter((other) => other !== item);
    if (others.length > 0) this.set(key, others);
    else this.delete(key);
  }
}

/** `getOrInsertComputed` for an LRU cache. */
export function ensure<Key, Value>(
  map: { get(key: Key): Value | undefined; set(key: Key, value: NoInfer<Value>): unknown },
  key: Key,
  create: () => NoInfer<Value>,
): Value {
  const known = map.get(key);
  const value = known ?? create();
  if (known === undefined) map.set(key, value);
  return value;
}
