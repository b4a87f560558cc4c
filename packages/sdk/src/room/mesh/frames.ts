import { concatBytes, fromHex, KIB, toHex } from "../../base/bytes.ts";
import { violation } from "../../base/errors.ts";
import { utf8 } from "../../platform/secure/keys.ts";

/*
 * What members send each other after the handshake; docs/protocol/room.md says what it means. One message of a channel
 * holds one or more frames:
 *
 *   type (1) | length of the fields (2) | the fields, in the order below
 *
 * The first type below is 0x90, and the others count on: new ones go at the end. Unknown types are skipped.
 */
const LAYOUTS = {
  hello: { signature: "signature", ageMs: "number", keys: "keys" },
  full: {},
  ping: {},
  bye: { author: "id", version: "number", next: "number" },
  record: {
    signature: "signature",
    author: "id",
    version: "number",
    keys: "keys",
    peer: "id",
    start: "number",
    ageMs: "number",
    neighbours: "rest",
  },
  card: { signature: "signature", author: "id", version: "number", slot: "byte", body: "rest" },
  entry: { signature: "signature", author: "id", number: "number", body: "rest" },
  follow: { author: "id", from: "number", version: "number", repair: "byte" },
  unfollow: { author: "id" },
  having: { author: "id", first: "number", next: "number", version: "number" },
  sealed: { from: "id", to: "id", hops: "byte", body: "rest" },
  /** The body of a `sealed`, decrypted. */
  packet: { first: "number", number: "number", ack: "number", body: "rest" },
  /** The body of an `entry` or a `packet`. */
  part: {
    kind: "byte",
    isJson: "byte",
    request: "number",
    total: "number",
    offset: "number",
    name: "text",
    body: "rest",
  },
  /** The body of a `packet`. */
  introduction: { body: "rest" },
} as const;

/** Numbers are big-endian. A `text` is its length (1) and UTF-8; `rest` is all that is left. */
const FIELD_BYTES = { byte: 1, number: 6, id: 16, signature: 64, keys: 130 };
const FIRST_TYPE = 0x90;

/** A card holds a member's state, in slot 0, or an entry of the library. */
export const MAX_CARD_BYTES = 4 * KIB;
export const LAST_SLOT = 64;
export const MAX_NEIGHBOURS = 16;

type Layouts = typeof LAYOUTS;
type Field = keyof typeof FIELD_BYTES | "text" | "rest";
type Value<Kind> = Kind extends "byte" | "number" ? number : Kind extends "id" | "text" ? string : Uint8Array;

export type Frame<Type extends keyof Layouts = keyof Layouts> = {
  [One in Type]: { readonly type: One } & {
    readonly [Name in keyof Layouts[One]]: Value<Layouts[One][Name]>;
  };
}[Type];

export type SignedFrame = Frame<"record" | "card" | "entry">;

const TYPES = Object.keys(LAYOUTS) as (keyof Layouts)[];
export const NOTHING: Uint8Array = new Uint8Array(0);

export function writeFrame(frame: Frame): Uint8Array {
  const fields = Object.entries<Field>(LAYOUTS[frame.type]).map(([name, field]) => {
    const value: unknown = frame[name as keyof Frame];
    if (field === "byte" || field === "number") return writeNumber(value as number, FIELD_BYTES[field]);
    if (field === "id") return fromHex(value as string);
    if (field !== "text") return value as Uint8Array;
    const text = utf8(value as string);
    return Uint8Array.of(text.length, ...text);
  });
  const length = fields.reduce((sum, field) => sum + field.length, 0);
  return concatBytes([Uint8Array.of(FIRST_TYPE + TYPES.indexOf(frame.type), length >> 8, length), ...fields]);
}

/**
 * Bytes in the frames are views into `bytes`.
 * @throws RivuletError `protocol-violation`.
 */
export function readFrames(bytes: Uint8Array): Frame[] {
  const frames: Frame[] = [];
  let at = 0;
  while (at < bytes.length) {
    const type = TYPES[(bytes[at] as number) - FIRST_TYPE];
    const end = at + 3 + readNumber(bytes.subarray(at + 1, at + 3));
    const take = (length: number) => {
      at += length;
      if (at > end || end > bytes.length) throw violation("a frame is too short");
      return bytes.subarray(at - length, at);
    };
    const read = (field: Field) => {
      if (field === "rest") return take(end - at);
      if (field === "text") return new TextDecoder().decode(take(readNumber(take(1))));
      const value = take(FIELD_BYTES[field]);
      return field === "id"
        ? toHex(value)
        : field === "byte" || field === "number"
          ? readNumber(value)
          : value;
    };
    take(3);
    if (type) {
      const fields = Object.entries<Field>(LAYOUTS[type]).map(([name, field]) => [name, read(field)]);
      frames.push({ type, ...Object.fromEntries(fields) });
    }
    at = end;
  }
  return frames;
}

/** The frame in the body of another. Nonsense is its author's doing, so it must not cost a relay its connection. */
export function readInnerFrame(body: Uint8Array): Frame | undefined {
  try {
    return readFrames(body)[0];
  } catch {
    return undefined;
  }
}

/** What the signature covers: the frame without it, and with 0 in the fields that each relay fills in. */
export function signedBytes(frame: SignedFrame): Uint8Array {
  return writeFrame({ ...frame, signature: NOTHING, start: 0, ageMs: 0 } as Frame);
}

/** Undefined for what is no JSON. */
export function readJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return undefined;
  }
}

function writeNumber(value: number, length: number): Uint8Array {
  return new Uint8Array(length).map((_, at) => value / 256 ** (length - 1 - at));
}

function readNumber(bytes: Uint8Array): number {
  return bytes.reduce((value, byte) => value * 256 + byte, 0);
}
