// Readers for the JSON that other processes send. Each throws for a value of another type or range.

export type JsonRecord = Readonly<Record<string, unknown>>;

export function record(value: unknown): JsonRecord {
  return typeof value === "object" && value !== null ? (value as JsonRecord) : invalid();
}

export function tuple(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : invalid();
}

export function list<Item>(value: unknown, read: (item: unknown) => Item, maxLength = Infinity): Item[] {
  return Array.isArray(value) && value.length <= maxLength ? value.map((item) => read(item)) : invalid();
}

export function integer(value: unknown, min: number, max = Number.MAX_SAFE_INTEGER): number {
  return typeof value === "number" && Number.isInteger(value) && value >= min && value <= max
    ? value
    : invalid();
}

export function matching(pattern: RegExp): (value: unknown) => string {
  return (value) => (typeof value === "string" && pattern.test(value) ? value : invalid());
}

export function invalid(): never {
  throw new TypeError("Not a value of this version.");
}

/** Undefined if a reader throws. */
export function ifValid<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
