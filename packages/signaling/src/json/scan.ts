/*
 * Reads single values of a JSON message, as bytes (RFC 8259), without parsing the rest: most of a message is session
 * descriptions, which are only passed on.
 */

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const LOWER_U = 0x75;

/** The characters that make a whole escape after a backslash. */
const SIMPLE_ESCAPES = Uint8Array.from({ length: 256 }, (_, byte) =>
  Number(Buffer.from('"\\/bfnrt').includes(byte)),
);
const SCALAR = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
const IN_SCALAR: ReadonlySet<number | undefined> = new Set(Buffer.from("0123456789+-.Etruefalsenull"));
const DECODER = new TextDecoder("utf-8", { ignoreBOM: true });

/** `\r\n` as it is written in a string, read as a little-endian word. It ends every line of a session description. */
const LINE_END = 0x6e5c725c;

/**
 * 0 when a string may contain all four bytes unescaped. Otherwise the lowest bit that is set belongs to the first
 * control character, quote or backslash (Anderson, "Bit Twiddling Hacks", determine if a word has a byte less than n).
 * Flipping bit 1 turns the quote into 0x20, so one comparison finds it together with the control characters.
 */
function specialIn(word: number): number {
  return (((word ^ 0x02020202) - 0x21212121) | ((word ^ 0x5c5c5c5c) - 0x01010101)) & ~word & 0x80808080;
}

/** Which byte of a word, 0 to 3, has the lowest bit that is set. */
function firstByteOf(bits: number): number {
  return (31 - Math.clz32(bits & (~bits + 1))) >> 3;
}

function isDigit(byte: number | undefined): boolean {
  return byte !== undefined && byte >= 0x30 && byte <= 0x39;
}

function isHexDigit(byte: number | undefined): boolean {
  return isDigit(byte) || (byte !== undefined && (byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x66);
}

/** Returned instead of the end of a value that is not JSON. */
export const MALFORMED = -1;

/** How deep objects and arrays may be nested. It bounds the recursion. */
const MAX_DEPTH = 16;

/** Reads the values that matter and skips the others. Each call returns where the value ends, or `MALFORMED`. */
export interface JsonVisitor<Context> {
  /** A member of the object at `context`. Its name is between the scanner's `nameStart` and `nameEnd`. */
  member(context: Context, valueStart: number, depth: number): number;
  /** An item of the array at `context`. */
  item(context: Context, itemStart: number, depth: number): number;
}

/**
 * A strict scanner over JSON in valid UTF-8. An announce contains up to ten session descriptions of a kilobyte each,
 * which are passed on as they are: they have to be valid JSON, but need not become strings. `Context` tells the visitor
 * where in the message it is. Scanning strings and integers allocates nothing.
 */
export class JsonScanner<Context> {
  readonly #bytes: Uint8Array;
  /** Asking `bytes` for it is a call into the engine. */
  readonly #memory: ArrayBufferLike;
  readonly #words: DataView;
  readonly #visitor: JsonVisitor<Context>;
  /** The name of the member that is being visited, without its quotes. */
  nameStart = 0;
  nameEnd = 0;

  constructor(bytes: Uint8Array, visitor: JsonVisitor<Context>) {
    this.#bytes = bytes;
    this.#memory = bytes.buffer;
    this.#words = new DataView(this.#memory, bytes.byteOffset, bytes.byteLength);
    this.#visitor = visitor;
  }

  /** These bytes of the message, without a copy. */
  part(start: number, end: number): Uint8Array {
    return new Uint8Array(this.#memory, this.#bytes.byteOffset + start, end - start);
  }

  skipSpace(start: number): number {
    const bytes = this.#bytes;
    let at = start;
    // One read beyond the end would make V8 compile all reads here for `undefined` too.
    for (; at < bytes.length; at++) {
      const byte = bytes[at];
      if (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09) break;
    }
    return at;
  }

  isObject(at: number): boolean {
    return this.#bytes[at] === OPEN_BRACE;
  }

  isArray(at: number): boolean {
    return this.#bytes[at] === OPEN_BRACKET;
  }

  /** Skips any value. */
  skip(start: number, depth: number): number {
    const byte = this.#bytes[start];
    if (byte === QUOTE) return this.#string(start);
    if (byte === OPEN_BRACE) return this.object(start, undefined, depth);
    if (byte === OPEN_BRACKET) return this.array(start, undefined, depth);
    return this.#scalar(start);
  }

  /** Reads an object with the visitor; without a context its members are skipped. */
  object(start: number, context: Context | undefined, depth: number): number {
    if (this.#bytes[start] !== OPEN_BRACE || depth >= MAX_DEPTH) return MALFORMED;
    let at = this.skipSpace(start + 1);
    if (this.#bytes[at] === CLOSE_BRACE) return at + 1;
    for (;;) {
      const nameEnd = this.#string(at);
      if (nameEnd === MALFORMED) return MALFORMED;
      const colon = this.skipSpace(nameEnd);
      if (this.#bytes[colon] !== COLON) return MALFORMED;
      const valueStart = this.skipSpace(colon + 1);
      this.nameStart = at + 1;
      this.nameEnd = nameEnd - 1;
      const end =
        context === undefined
          ? this.skip(valueStart, depth + 1)
          : this.#visitor.member(context, valueStart, depth + 1);
      if (end === MALFORMED) return MALFORMED;
      at = this.skipSpace(end);
      if (this.#bytes[at] === CLOSE_BRACE) return at + 1;
      if (this.#bytes[at] !== COMMA) return MALFORMED;
      at = this.skipSpace(at + 1);
    }
  }

  /** Reads an array with the visitor; without a context its items are skipped. */
  array(start: number, context: Context | undefined, depth: number): number {
    if (this.#bytes[start] !== OPEN_BRACKET || depth >= MAX_DEPTH) return MALFORMED;
    let at = this.skipSpace(start + 1);
    if (this.#bytes[at] === CLOSE_BRACKET) return at + 1;
    for (;;) {
      const end =
        context === undefined ? this.skip(at, depth + 1) : this.#visitor.item(context, at, depth + 1);
      if (end === MALFORMED) return MALFORMED;
      at = this.skipSpace(end);
      if (this.#bytes[at] === CLOSE_BRACKET) return at + 1;
      if (this.#bytes[at] !== COMMA) return MALFORMED;
      at = this.skipSpace(at + 1);
    }
  }

  /** Nearly all bytes of a message pass through here, four at a time. */
  #string(start: number): number {
    const bytes = this.#bytes;
    const words = this.#words;
    if (bytes[start] !== QUOTE) return MALFORMED;
    const lastWord = bytes.length - 4;
    let at = start + 1;
    for (;;) {
      while (at <= lastWord) {
        const special = specialIn(words.getInt32(at, true));
        if (special !== 0) {
          at += firstByteOf(special);
          if (at > lastWord || words.getInt32(at, true) !== LINE_END) break;
        }
        at += 4;
      }
      const byte = bytes[at] ?? 0;
      if (byte === QUOTE) return at + 1;
      if (byte < 0x20) return MALFORMED;
      if (byte !== BACKSLASH) at += 1;
      else if (SIMPLE_ESCAPES[bytes[at + 1] ?? 0] === 1) at += 2;
      else if (bytes[at + 1] === LOWER_U && this.#areHexDigits(at + 2, 4)) at += 6;
      else return MALFORMED;
    }
  }

  #areHexDigits(start: number, count: number): boolean {
    for (let n = 0; n < count; n++) if (!isHexDigit(this.#bytes[start + n])) return false;
    return true;
  }

  /** A number or a literal. Nearly all are plain integers, which need no string. */
  #scalar(start: number): number {
    const bytes = this.#bytes;
    let end = start;
    let isDigits = true;
    for (; end < bytes.length && IN_SCALAR.has(bytes[end]); end++) isDigits &&= isDigit(bytes[end]);
    if (end === start) return MALFORMED;
    const isInteger = isDigits && (bytes[start] !== 0x30 || end === start + 1);
    return isInteger || SCALAR.test(DECODER.decode(this.part(start, end))) ? end : MALFORMED;
  }
}

/** The length of the longest escape, such as `\u0061`. */
const LONGEST_ESCAPE = 6;

/** Finds which of a few names the bytes of a JSON string are, without creating that string. */
export class NameTable<Name extends string> {
  readonly #names: readonly Name[];
  readonly #byLength: { readonly name: Name; readonly bytes: Buffer }[][] = [];
  readonly #longest: number;

  constructor(names: readonly Name[]) {
    this.#names = names;
    this.#longest = Math.max(...names.map((name) => name.length));
    for (let length = 0; length <= this.#longest; length++) {
      const same = names.filter((name) => name.length === length);
      this.#byLength.push(same.map((name) => ({ name, bytes: Buffer.from(name) })));
    }
  }

  /** Undefined for all other names. `start` and `end` exclude the quotes. */
  find(bytes: Buffer, start: number, end: number): Name | undefined {
    const length = end - start;
    if (length > LONGEST_ESCAPE * this.#longest) return undefined;
    for (const { name, bytes: spelled } of this.#byLength[length] ?? []) {
      let n = 0;
      while (n < length && bytes[start + n] === spelled[n]) n += 1;
      if (n === length) return name;
    }
    return this.#findEscaped(bytes, start, end);
  }

  /** The same for any value that the scanner has read. */
  findValue(bytes: Buffer, start: number, end: number): Name | undefined {
    return end !== MALFORMED && bytes[start] === QUOTE ? this.find(bytes, start + 1, end - 1) : undefined;
  }

  #findEscaped(bytes: Buffer, start: number, end: number): Name | undefined {
    for (let at = start; at < end; at++) {
      if (bytes[at] !== BACKSLASH) continue;
      const written: unknown = JSON.parse(`"${bytes.toString("utf8", start, end)}"`);
      return this.#names.find((name) => name === written);
    }
    return undefined;
  }
}
