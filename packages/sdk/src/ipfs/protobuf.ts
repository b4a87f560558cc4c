/** A protobuf message's values by field number, in their order. */
export interface Fields {
  readonly numbers: readonly (readonly number[])[];
  readonly bytes: readonly (readonly Uint8Array[])[];
}

/** dag-pb and UnixFS have nothing to read in higher fields. */
const FIELDS = 7;
/** By wire type. */
const FIXED_BYTES: Readonly<Record<number, number>> = { 1: 8, 5: 4 };

class Cursor {
  readonly #message: Uint8Array;
  #at = 0;

  constructor(message: Uint8Array) {
    this.#message = message;
  }

  get isDone(): boolean {
    return this.#at >= this.#message.length;
  }

  varint(): number {
    for (let value = 0, weight = 1; !this.isDone && weight < 2 ** 64; weight *= 128) {
      const byte = this.#message[this.#at++] as number;
      value += (byte % 128) * weight;
      if (byte < 128) return value;
    }
    throw new RangeError("A number has no end.");
  }

  bytes(length: number | undefined): Uint8Array {
    if (length === undefined || this.#at + length > this.#message.length)
      throw new RangeError("A field has no end.");
    this.#at += length;
    return this.#message.subarray(this.#at - length, this.#at);
  }
}

/** @throws RangeError for bytes that are no protobuf. */
export function readFields(message: Uint8Array = new Uint8Array()): Fields {
  const numbers = Array.from({ length: FIELDS }, (): number[] => []);
  const bytes = Array.from({ length: FIELDS }, (): Uint8Array[] => []);
  const cursor = new Cursor(message);
  while (!cursor.isDone) {
    const key = cursor.varint();
    const [field, wireType] = [Math.floor(key / 8), key % 8];
    if (wireType === 0) {
      const value = cursor.varint();
      numbers[field]?.push(value);
    } else if (wireType === 2) {
      const value = cursor.bytes(cursor.varint());
      bytes[field]?.push(value);
    } else cursor.bytes(FIXED_BYTES[wireType]);
  }
  return { numbers, bytes };
}

/** The values of a repeated number field, which an encoder may have packed. @throws RangeError. */
export function repeatedNumbers({ numbers, bytes }: Fields, field: number): number[] {
  const values = [...(numbers[field] ?? [])];
  for (const packed of bytes[field] ?? [])
    for (const cursor = new Cursor(packed); !cursor.isDone;) values.push(cursor.varint());
  return values;
}
