import { attempt } from "../../base/attempt.ts";
import { concatBytes, KIB, MIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { HASH_BYTES, MAX_PIECE_BYTES } from "../../content/limits.ts";
import {
  type HandshakeMessage,
  readHandshakeMessage,
  writeHandshakeMessage,
} from "../../protocol/handshake.ts";
import { MAX_INTRODUCTION_BYTES } from "../../protocol/limits.ts";

/*
 * Messages between the two ends of a share's connection. They use the same data channel as the engine's frames; the highest
 * bit of the first byte tells them apart. Numbers are big-endian.
 *
 *   80 to 82      the handshake: protocol/handshake.ts
 *   83 ask        listing (4): from this byte on, 2³²−1 for not at all | hashes (4): from this piece on
 *   84 listing    length of the whole (4) | offset (4) | up to 49,152 bytes; of length 0: not known yet
 *   85 hashes     first piece (4) | signature (64) | 1 to 1,024 hashes of 32 bytes; one of zeros: the sender cannot read it.
 *                 With 2³¹ as its first piece: lost files (see `LOST_FILES`)
 *   86 stripe     from (1): 1 its dialler, 2 its answerer | stripe (4) | a signal as JSON, up to 16,384 bytes.
 *                 Only to peers that announced `CAN_STRIPE`
 *
 * Only to peers that announced `CAN_REMAINDERS`:
 *
 *   87 ask-remainder   piece (4) | offset (4)
 *   88 remainder       piece (4) | length of the whole (4) | offset (4) | up to 49,152 bytes; of length 0: not available.
 *                      The whole is a signature (64) and a remainder (remainder.ts)
 *   89 settled         the receiver has everything that it can get
 */
export type ShareMessage = HandshakeMessage | ManifestMessage | StripeMessage | RemainderMessage;

export type ManifestMessage =
  | {
      readonly type: "ask";
      /** Undefined when the listing is known. */
      readonly listingFrom: number | undefined;
      readonly hashesFrom: number;
    }
  | ({ readonly type: "listing" } & Fragment)
  | { readonly type: "hashes"; readonly signed: SignedHashes };

export type RemainderMessage =
  | { readonly type: "ask-remainder"; readonly piece: number; readonly offset: number }
  | ({ readonly type: "remainder"; readonly piece: number } & Fragment)
  | { readonly type: "settled" };

/** The bytes at `offset` of a whole that has `length` bytes. */
interface Fragment {
  readonly length: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** An offer, answer or ICE candidate of a further connection between the two ends. */
export interface StripeMessage {
  readonly type: "stripe";
  readonly from: (typeof STRIPE_ENDS)[number];
  /** Counted up by the dialler. */
  readonly stripe: number;
  readonly signal: object;
}

const STRIPE_ENDS = ["dialler", "answerer"] as const;

/** The hashes of consecutive pieces, as the sender signed them together. */
export interface SignedHashes {
  readonly first: number;
  readonly signature: Uint8Array;
  /** 32 bytes each. */
  readonly hashes: Uint8Array;
}

/** ECDSA with P-256: r and s, 32 bytes each (IEEE P1363). */
export const SIGNATURE_BYTES = 64;

/** How much of the listing one message holds. */
export const MAX_LISTING_PART_BYTES = 48 * KIB;
/** The listing with its key and signature. Checked before memory is allocated for it. */
export const MAX_LISTING_BYTES = 32 * MIB;
/** How many hashes are signed together and sent in one message. */
export const MAX_HASHES_PER_MESSAGE = 1024;
export const MAX_REMAINDER_PART_BYTES = 48 * KIB;
/** A piece, with room for the signature and the indexes of all files. */
const MAX_REMAINDER_BYTES = MAX_PIECE_BYTES + MIB / 2;

const ASK = 0x83;
const LISTING = 0x84;
const HASHES = 0x85;
const STRIPE = 0x86;
const ASK_REMAINDER = 0x87;
const REMAINDER = 0x88;
const SETTLED = 0x89;

const NOT_AT_ALL = 2 ** 32 - 1;

/** False for a frame of the engine. */
export function isShareMessage(bytes: Uint8Array): boolean {
  return ((bytes[0] ?? 0) & 0x80) !== 0;
}

export function writeShareMessage(message: ShareMessage): Uint8Array {
  switch (message.type) {
    case "ask":
      return write(ASK, message.listingFrom ?? NOT_AT_ALL, message.hashesFrom);
    case "listing":
      return write(LISTING, message.length, message.offset, message.bytes);
    case "hashes":
      return write(HASHES, message.signed.first, message.signed.signature, message.signed.hashes);
    case "stripe": {
      const from = Uint8Array.of(STRIPE_ENDS.indexOf(message.from) + 1);
      return write(STRIPE, from, message.stripe, new TextEncoder().encode(JSON.stringify(message.signal)));
    }
    case "ask-remainder":
      return write(ASK_REMAINDER, message.piece, message.offset);
    case "remainder":
      return write(REMAINDER, message.piece, message.length, message.offset, message.bytes);
    case "settled":
      return write(SETTLED);
    default:
      return writeHandshakeMessage(message);
  }
}

function write(type: number, ...fields: readonly (number | Uint8Array)[]): Uint8Array {
  const body = fields.map((field) => (typeof field === "number" ? uint32(field) : field));
  return concatBytes([Uint8Array.of(type), ...body]);
}

/**
 * The fields of the result are views into `bytes`.
 * @throws RivuletError `message-malformed`, `message-unknown-type`.
 */
export function readShareMessage(bytes: Uint8Array): ShareMessage {
  const handshake = readHandshakeMessage(bytes);
  if (handshake) return handshake;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const body = bytes.subarray(1);
  switch (bytes[0]) {
    case ASK: {
      checkLength(body, 8);
      const from = view.getUint32(1);
      return {
        type: "ask",
        listingFrom: from === NOT_AT_ALL ? undefined : from,
        hashesFrom: view.getUint32(5),
      };
    }
    case LISTING: {
      checkLength(body, 8, 8 + MAX_LISTING_PART_BYTES);
      const [length, offset, part] = [view.getUint32(1), view.getUint32(5), body.subarray(8)];
      if (length > MAX_LISTING_BYTES || offset + part.byteLength > length) throw malformed("listing");
      return { type: "listing", length, offset, bytes: part };
    }
    case HASHES: {
      const headBytes = 4 + SIGNATURE_BYTES;
      checkLength(body, headBytes + HASH_BYTES, headBytes + MAX_HASHES_PER_MESSAGE * HASH_BYTES);
      const hashes = body.subarray(headBytes);
      if (hashes.byteLength % HASH_BYTES !== 0) throw malformed("hashes");
      return {
        type: "hashes",
        signed: { first: view.getUint32(1), signature: body.subarray(4, headBytes), hashes },
      };
    }
    case STRIPE: {
      checkLength(body, 5, 5 + MAX_INTRODUCTION_BYTES);
      const from = STRIPE_ENDS[view.getUint8(1) - 1];
      if (!from) throw malformed("stripe");
      return { type: "stripe", from, stripe: view.getUint32(2), signal: readSignal(body.subarray(5)) };
    }
    case ASK_REMAINDER:
      checkLength(body, 8);
      return { type: "ask-remainder", piece: view.getUint32(1), offset: view.getUint32(5) };
    case REMAINDER: {
      checkLength(body, 12, 12 + MAX_REMAINDER_PART_BYTES);
      const [length, offset, part] = [view.getUint32(5), view.getUint32(9), body.subarray(12)];
      if (length > MAX_REMAINDER_BYTES || offset + part.byteLength > length) throw malformed("remainder");
      return { type: "remainder", piece: view.getUint32(1), length, offset, bytes: part };
    }
    case SETTLED:
      checkLength(body, 0);
      return { type: "settled" };
    default:
      throw new RivuletError("message-unknown-type", `There is no share message ${bytes[0]}.`);
  }
}

export function uint32(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, value);
  return bytes;
}

/** The transport checks its fields. */
function readSignal(bytes: Uint8Array): object {
  const signal: unknown = attempt(() => JSON.parse(new TextDecoder().decode(bytes)));
  if (typeof signal !== "object" || signal === null) throw malformed("signal");
  return signal;
}

function checkLength(body: Uint8Array, min: number, max = min): void {
  if (body.byteLength < min || body.byteLength > max) throw malformed("length");
}

function malformed(what: string): RivuletError {
  return new RivuletError("message-malformed", `Malformed share message: ${what}.`);
}

/*
 * Files that changed or disappeared at the sender after it listed them. They are signed, stored and sent like hashes, with
 * this number as their first piece. No share has that many pieces. Each hash is replaced by
 *
 *   index of the file in the list (4) | reason (1): 1 changed, 2 cannot be read | zeros (27)
 */
export const LOST_FILES = 2 ** 31;

export type LossReason = "changed" | "unreadable";
const LOSS_REASONS: readonly LossReason[] = ["changed", "unreadable"];

export function writeLostFiles(files: readonly number[], reason: LossReason): Uint8Array {
  const bytes = new Uint8Array(files.length * HASH_BYTES);
  files.forEach((file, at) => {
    bytes.set(uint32(file), at * HASH_BYTES);
    bytes[at * HASH_BYTES + 4] = LOSS_REASONS.indexOf(reason) + 1;
  });
  return bytes;
}

/** The reasons by the files' indexes. An unknown reason counts as `changed`. */
export function readLostFiles(bytes: Uint8Array): Map<number, LossReason> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const lostFiles = new Map<number, LossReason>();
  for (let at = 0; at + HASH_BYTES <= bytes.byteLength; at += HASH_BYTES)
    lostFiles.set(view.getUint32(at), LOSS_REASONS[view.getUint8(at + 4) - 1] ?? "changed");
  return lostFiles;
}
