import { attempt } from "../../base/attempt.ts";
import { KIB, toHex } from "../../base/bytes.ts";
import { violation } from "../../base/errors.ts";
import { utf8 } from "../../platform/secure/keys.ts";
import { MAX_FRAME_BYTES } from "../../protocol/limits.ts";

/*
 * What members send each other after the handshake; contributing/protocol/room.md says what it means. One message of a channel
 * holds one or more frames:
 *
 *   type (1) | length of the fields (2) | the fields, in the order below
 *
 * The first type below is 0x90, and the others count on: new ones go at the end. Unknown types and trailing fields
 * are skipped.
 */
const LAYOUTS = {
  /** The first frame. `ageMs` is the sender's time in the room, and `state` is JSON. */
  hello: { signature: "signature", ageMs: "number", keys: "keys", state: "rest" },
  /** Rejects a newcomer. With a `reason` of one byte, the `admit` hook has refused. */
  full: { reason: "rest" },
  ping: {},
  /** The author left, at this version of its record and before this entry. */
  bye: { author: "id", version: "number", next: "number" },
  /** The author's neighbours. `start` is its first entry for this receiver. */
  record: {
    signature: "signature",
    author: "id",
    version: "number",
    keys: "keys",
    peer: "id",
    start: "number",
    ageMs: "number",
    neighbours: "ids",
  },
  /** JSON: the author's state in slot 0, and in the others a share of the library, or nothing. */
  card: { signature: "signature", author: "id", version: "number", slot: "byte", body: "rest" },
  /** A broadcast, numbered from 1. */
  entry: { signature: "signature", author: "id", number: "number", body: "rest" },
  /** Subscribes to entries from this number, and to cards after this version. */
  follow: { author: "id", from: "number", version: "number", repair: "byte" },
  unfollow: { author: "id" },
  /** What the sender retains; sent once a second if it has changed. */
  having: { author: "id", first: "number", next: "number", version: "number" },
  /** A direct message, forwarded at most 32 times. Its body is an IV (12) and an encrypted `packet`. */
  sealed: { from: "id", to: "id", hops: "byte", body: "rest" },
  /** The body of a `sealed`, decrypted. `first` is the oldest that is still retransmitted; number 0 is a bare `ack`. */
  packet: { first: "number", number: "number", ack: "number", body: "rest" },
  /** The body of an `entry` or a `packet`, with up to 63 KiB. `kind`: 0 topic, 1 request, 2 response, 3 error. */
  part: {
    kind: "byte",
    isJson: "byte",
    request: "number",
    total: "number",
    offset: "number",
    name: "text",
    body: "rest",
  },
  /** The body of a `packet`: JSON with `dial` and `signal`, as through the server. */
  introduction: { body: "rest" },
  /** The `admit` hook is deciding. Only to a member whose `hello` has a state. */
  wait: {},
} as const;

/** Numbers are big-endian. A `text` is its length (1) and UTF-8; `ids` and `rest` are all that is left. */
const FIELD_BYTES = { byte: 1, number: 6, id: 16, signature: 64, keys: 130 };
const FIRST_TYPE = 0x90;

/** A card holds a member's state, in slot 0, or an entry of the library. */
export const MAX_CARD_BYTES = 4 * KIB;
export const LAST_SLOT = 64;
export const MAX_NEIGHBOURS = 16;

type Layouts = typeof LAYOUTS;
type Field = keyof typeof FIELD_BYTES | "text" | "ids" | "rest";
type Value<Kind> = Kind extends "byte" | "number"
  ? number
  : Kind extends "id" | "ids" | "text"
    ? string
    : Uint8Array;

export type Frame<Type extends keyof Layouts = keyof Layouts> = {
  [One in Type]: { readonly type: One } & {
    readonly [Name in keyof Layouts[One]]: Value<Layouts[One][Name]>;
  };
}[Type];

export type SignedFrame = Frame<"record" | "card" | "entry">;

const TYPES = Object.keys(LAYOUTS) as (keyof Layouts)[];
const FIELDS = Object.values(LAYOUTS).map((layout) => Object.entries<Field>(layout));
export const NOTHING: Uint8Array = new Uint8Array(0);

/** Frames are written here and then copied, which is faster than joining their fields. */
const SCRATCH = new Uint8Array(MAX_FRAME_BYTES);
/** Nearly every frame has an id, and a large room has thousands a second. */
const HEX = Array.from({ length: 256 }, (_, byte) => toHex(Uint8Array.of(byte)));

export function writeFrame(frame: Frame): Uint8Array {
  const type = TYPES.indexOf(frame.type);
  let at = 3;
  const writeNumber = (value: number, length: number) => {
    for (let left = length; left-- > 0; value = Math.floor(value / 256)) SCRATCH[at + left] = value;
    at += length;
  };
  for (const [name, field] of FIELDS[type] ?? []) {
    const value: unknown = frame[name as keyof Frame];
    if (field === "byte" || field === "number") writeNumber(value as number, FIELD_BYTES[field]);
    else if (field === "id" || field === "ids")
      for (let digit = 0; digit < (value as string).length; digit += 8)
        writeNumber(Number.parseInt((value as string).slice(digit, digit + 8), 16), 4);
    else {
      const bytes = field === "text" ? utf8(value as string) : (value as Uint8Array);
      if (field === "text") writeNumber(bytes.length, 1);
      SCRATCH.set(bytes, at);
      at += bytes.length;
    }
  }
  SCRATCH.set([FIRST_TYPE + type, (at - 3) >> 8, at - 3]);
  return SCRATCH.slice(0, at);
}

/**
 * Bytes in the frames are views into `bytes`.
 * @throws RivuletError `protocol-violation`.
 */
export function readFrames(bytes: Uint8Array): Frame[] {
  const frames: Frame[] = [];
  let at = 0;
  let end = 0;
  /** Returns where the next bytes start. */
  const skip = (length: number) => {
    at += length;
    if (at > end || end > bytes.length) throw violation("a frame is too short");
    return at - length;
  };
  const readNumber = (length: number) => {
    let value = 0;
    for (let next = skip(length); next < at; next++) value = value * 256 + (bytes[next] as number);
    return value;
  };
  const read = (field: Field) => {
    if (field === "byte" || field === "number") return readNumber(FIELD_BYTES[field]);
    const length =
      field === "rest" || field === "ids" ? end - at : field === "text" ? readNumber(1) : FIELD_BYTES[field];
    const value = bytes.subarray(skip(length), at);
    if (field === "id" || field === "ids") return value.reduce((id, byte) => id + HEX[byte], "");
    return field === "text" ? new TextDecoder().decode(value) : value;
  };
  while (at < bytes.length) {
    end = at + 3;
    const type = readNumber(1) - FIRST_TYPE;
    end += readNumber(2);
    const frame: Record<string, unknown> = { type: TYPES[type] };
    for (const [name, field] of FIELDS[type] ?? []) frame[name] = read(field);
    if (frame.type) frames.push(frame as Frame);
    skip(end - at);
  }
  return frames;
}

/** The frame in the body of another. Nonsense is its author's doing, so it must not cost a relay its connection. */
export function readInnerFrame(body: Uint8Array): Frame | undefined {
  return attempt(() => readFrames(body)[0]);
}

/** What the signature covers: the frame without it, and with 0 in the fields that each relay fills in. */
export function signedBytes(frame: SignedFrame): Uint8Array {
  return writeFrame({ ...frame, signature: NOTHING, start: 0, ageMs: 0 } as Frame);
}

/** Undefined for invalid JSON. */
export function readJson(bytes: Uint8Array): unknown {
  return attempt(() => JSON.parse(new TextDecoder().decode(bytes)));
}
