import { hasOwn } from "../../base/compat.ts";
import { RivuletError } from "../../base/errors.ts";

type JsonRecord = Readonly<Record<string, unknown>>;

/** Longer than the name of any message, and short enough to be quoted in an error. */
const MAX_TYPE_LENGTH = 32;

/**
 * The fields of one JSON object, each checked as it is read. Only fields that the sender wrote are seen, so a name such
 * as `constructor` or `__proto__` finds nothing inherited. Unknown fields are ignored.
 */
export class Fields {
  readonly #record: JsonRecord;

  constructor(value: unknown) {
    if (!isRecord(value)) throw malformed("Expected a JSON object.");
    this.#record = value;
  }

  /** Reads a whole message. Its size is checked before it is parsed. */
  static parse(text: string, maxBytes: number): Fields {
    // One UTF-16 unit takes at most three bytes, so a short string need not be measured.
    if (text.length > maxBytes || (text.length * 3 > maxBytes && utf8Bytes(text) > maxBytes)) {
      throw new RivuletError("message-too-large", `A message must be at most ${maxBytes} bytes.`);
    }
    return new Fields(parseJson(text));
  }

  /** The type of the message. */
  type(): string {
    return this.text("type", MAX_TYPE_LENGTH);
  }

  has(name: string): boolean {
    return hasOwn(this.#record, name);
  }

  raw(name: string): unknown {
    return this.has(name) ? this.#record[name] : undefined;
  }

  /** An object with this field alone, or an empty one when the sender left it out; to be spread into a message. */
  maybe<Name extends string, Value>(
    name: Name,
    read: (value: unknown) => Value,
  ): { readonly [Key in Name]?: Value };
  maybe(name: string, read: (value: unknown) => unknown): object {
    return this.has(name) ? { [name]: read(this.raw(name)) } : {};
  }

  text(name: string, maxLength: number): string {
    const value = this.raw(name);
    if (typeof value === "string" && value.length <= maxLength) return value;
    throw malformed(`"${name}" must be a string of at most ${maxLength} characters.`);
  }

  flag(name: string): boolean {
    const value = this.raw(name);
    if (typeof value === "boolean") return value;
    throw malformed(`"${name}" must be true or false.`);
  }

  integer(name: string, min: number, max: number): number {
    const value = Number.isInteger(this.raw(name)) ? Number(this.raw(name)) : Number.NaN;
    if (value >= min && value <= max) return value;
    throw malformed(`"${name}" must be an integer from ${min} to ${max}.`);
  }

  list<Item>(name: string, maxLength: number, read: (item: unknown) => Item): Item[] {
    const value = this.raw(name);
    if (Array.isArray(value) && value.length <= maxLength) return value.map((item) => read(item));
    throw malformed(`"${name}" must be an array of at most ${maxLength} items.`);
  }
}

export function isRecord(value: unknown): value is JsonRecord {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The length of a string in UTF-8. An unpaired surrogate counts as the three bytes of its replacement. */
export function utf8Bytes(text: string): number {
  return new TextEncoder().encode(text).byteLength;
}

export function malformed(what: string, cause?: unknown): RivuletError {
  return new RivuletError("message-malformed", what, { cause });
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw malformed("The message is not JSON.", cause);
  }
}
