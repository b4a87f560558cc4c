import { isUtf8 } from "node:buffer";
import type { SignalErrorCode } from "@rivulet/sdk/protocol";
import type { SignalingOptions } from "../config/options.ts";
import { JsonScanner, type JsonVisitor, MALFORMED, NameTable } from "../json/scan.ts";
import type { Incoming } from "../ports.ts";
import {
  type AnnounceMessage,
  type AnswerMessage,
  type BinaryId,
  isBinaryId,
  type Offer,
  type ScrapeMessage,
  type TrackerMessage,
  type TrackerRefusal,
} from "./messages.ts";

export type ReadLimits = Pick<
  SignalingOptions,
  "maxMessageBytes" | "maxOffersPerAnnounce" | "maxScrapeHashes"
>;

type Read<Message> = { readonly message: Message } | { readonly refusal: TrackerRefusal };

const EVENTS: ReadonlyMap<unknown, AnnounceMessage["event"]> = new Map([
  ["started", "started"],
  ["completed", "completed"],
  ["stopped", "stopped"],
  [undefined, "update"],
  [null, "update"],
  ["", "update"],
  ["empty", "update"],
  ["update", "update"],
  ["paused", "update"],
]);

/** Never throws, whatever the message contains. */
export function readTrackerMessage({ data, isBinary }: Incoming, limits: ReadLimits): Read<TrackerMessage> {
  if (data.length > limits.maxMessageBytes)
    return refused("too-large", `A message must be at most ${limits.maxMessageBytes} bytes.`);
  if (isBinary && !isUtf8(data)) return refused("malformed", "The message is not UTF-8.");
  const fields = new MessageFields(data, limits.maxOffersPerAnnounce);
  if (!fields.wellFormed) return refused("malformed", "The message is not a JSON object.");
  const { action } = fields;
  if (action === "announce") return readAnnounce(fields);
  if (action === "scrape") return readScrape(fields, limits);
  return refused("unknown-type", `"action" must be "announce" or "scrape".`);
}

function readAnnounce(fields: MessageFields): Read<AnnounceMessage | AnswerMessage> {
  const infoHash = fields.id(fields.infoHash);
  const peerId = fields.id(fields.peerId);
  const about = { action: "announce", infoHash } as const;
  if (infoHash === undefined) return refused("malformed", `"info_hash" must be 20 bytes.`, about);
  if (peerId === undefined) return refused("malformed", `"peer_id" must be 20 bytes.`, about);
  if (fields.answer !== undefined) return readAnswer(fields, { infoHash, peerId, answer: fields.answer });
  const event = EVENTS.get(fields.value(fields.event));
  if (event === undefined) return refused("malformed", `"event" has an unknown value.`, about);
  const { offers } = fields;
  if (!offers) return refused("malformed", `"offers" must be a list of {offer, offer_id}.`, about);
  const left = fields.value(fields.left);
  // WebTorrent sends null before it knows the length.
  const isSeeder = left === undefined || left === null ? undefined : left === 0 || left === "0";
  return { message: { type: "announce", infoHash, peerId, event, isSeeder, offers } };
}

function readAnswer(
  fields: MessageFields,
  about: Pick<AnswerMessage, "infoHash" | "peerId" | "answer">,
): Read<AnswerMessage> {
  const toPeerId = fields.id(fields.toPeerId);
  const offerId = fields.id(fields.offerId);
  if (toPeerId === undefined || offerId === undefined) {
    const message = `An answer needs "to_peer_id" and "offer_id" of 20 bytes.`;
    return refused("malformed", message, { action: "announce", infoHash: about.infoHash });
  }
  const offerIdText = fields.text(fields.offerId);
  return { message: { type: "answer", ...about, toPeerId, offerId, offerIdText } };
}

function readScrape(fields: MessageFields, { maxScrapeHashes }: ReadLimits): Read<ScrapeMessage> {
  const one = fields.id(fields.infoHash);
  const infoHashes = one === undefined ? fields.ids(fields.infoHash) : [one];
  const about = { action: "scrape" } as const;
  if (!infoHashes) {
    const message = `"info_hash" must be 20 bytes, or a list of such hashes; a full scrape is not supported.`;
    return refused("malformed", message, about);
  }
  if (infoHashes.length > maxScrapeHashes)
    return refused("too-large", `A scrape may have at most ${maxScrapeHashes} info hashes.`, about);
  return { message: { type: "scrape", infoHashes } };
}

function refused(
  code: SignalErrorCode,
  message: string,
  about: Pick<TrackerRefusal, "action" | "infoHash"> = {},
): { readonly refusal: TrackerRefusal } {
  return { refusal: { code, message, ...about } };
}

/** The longest event or number that is parsed. */
const MAX_SHORT_BYTES = 160;
/** The first byte of `null`, and of no other JSON value. */
const LOWER_N = 0x6e;

type Context = "message" | "offers" | "offer";

/** Where a value is in the message. */
interface Span {
  readonly start: number;
  readonly end: number;
}

const MISSING: Span = { start: 0, end: 0 };

/** The fields of a message, found in one pass over its bytes. Of equal names the last counts, as in JSON.parse. */
class MessageFields implements JsonVisitor<Context> {
  readonly #bytes: Buffer;
  readonly #maxOffers: number;
  readonly #scanner: JsonScanner<Context>;
  /** Undefined when it is missing, or none of the protocol's. */
  action: "announce" | "scrape" | undefined;
  infoHash = MISSING;
  peerId = MISSING;
  toPeerId = MISSING;
  offerId = MISSING;
  event = MISSING;
  left = MISSING;
  /** Whether the bytes are one JSON object and nothing else. */
  readonly wellFormed: boolean;
  /** Empty when there are none, undefined when they are malformed. Offers beyond the limit are left out. */
  offers: Offer[] | undefined = [];
  /** As its sender wrote it: only the two browsers need to understand it. Undefined when there is none. */
  answer: Uint8Array | undefined;
  /** The offer that is being read, and where its id is. */
  #offer: Uint8Array | undefined;
  #id = MISSING;

  constructor(bytes: Buffer, maxOffers: number) {
    this.#bytes = bytes;
    this.#maxOffers = maxOffers;
    this.#scanner = new JsonScanner<Context>(bytes, this);
    const end = this.#scanner.object(this.#scanner.skipSpace(0), "message", 0);
    this.wellFormed = end !== MALFORMED && this.#scanner.skipSpace(end) === bytes.length;
  }

  /** A short value, parsed; undefined when it is missing or longer than that. */
  value({ start, end }: Span): unknown {
    if (end <= start || end - start > MAX_SHORT_BYTES) return undefined;
    return JSON.parse(this.#bytes.toString("utf8", start, end));
  }

  id({ start, end }: Span): BinaryId | undefined {
    return idIn(this.#bytes, start, end);
  }

  /** A list of ids, bounded by the size of the message; undefined when it is anything else. */
  ids({ start, end }: Span): BinaryId[] | undefined {
    if (end <= start || !this.#scanner.isArray(start)) return undefined;
    const values: unknown = JSON.parse(this.#bytes.toString("utf8", start, end));
    return Array.isArray(values) && values.every(isBinaryId) ? values : undefined;
  }

  /** The value as its sender wrote it. */
  text({ start, end }: Span): Uint8Array {
    return this.#scanner.part(start, end);
  }

  member(context: Context, start: number, depth: number): number {
    const name = FIELD_NAMES.find(this.#bytes, this.#scanner.nameStart, this.#scanner.nameEnd);
    if (name === undefined) return this.#scanner.skip(start, depth);
    if (context === "message") return this.#readField(name, start, depth);
    const end = this.#scanner.skip(start, depth);
    if (name === "offer") this.#offer = this.#textUnlessNull(start, end);
    else if (name === "offer_id") this.#id = { start, end };
    return end;
  }

  item(_context: Context, start: number, depth: number): number {
    const { offers } = this;
    if (!offers || offers.length >= this.#maxOffers) return this.#scanner.skip(start, depth);
    this.#offer = undefined;
    this.#id = MISSING;
    const isObject = this.#scanner.isObject(start);
    const end = isObject ? this.#scanner.object(start, "offer", depth) : this.#scanner.skip(start, depth);
    const idHash = end === MALFORMED ? NO_ID : idHashIn(this.#bytes, this.#id.start, this.#id.end);
    if (this.#offer === undefined || idHash === NO_ID) this.offers = undefined;
    else offers.push({ offer: this.#offer, idText: this.text(this.#id), idHash });
    return end;
  }

  #readField(name: FieldName, start: number, depth: number): number {
    if (name === "offers") return this.#readOffers(start, depth);
    const end = this.#scanner.skip(start, depth);
    if (name === "answer") this.answer = this.#textUnlessNull(start, end);
    else if (name === "action") this.action = ACTIONS.findValue(this.#bytes, start, end);
    else if (name === "info_hash") this.infoHash = { start, end };
    else if (name === "peer_id") this.peerId = { start, end };
    else if (name === "to_peer_id") this.toPeerId = { start, end };
    else if (name === "offer_id") this.offerId = { start, end };
    else if (name === "event") this.event = { start, end };
    else if (name === "left") this.left = { start, end };
    return end;
  }

  #readOffers(start: number, depth: number): number {
    this.offers = [];
    if (this.#scanner.isArray(start)) return this.#scanner.array(start, "offers", depth);
    // Some clients send null when they have no offers.
    if (!this.#isNull(start)) this.offers = undefined;
    return this.#scanner.skip(start, depth);
  }

  #textUnlessNull(start: number, end: number): Uint8Array | undefined {
    return end === MALFORMED || this.#isNull(start) ? undefined : this.#scanner.part(start, end);
  }

  #isNull(start: number): boolean {
    return this.#bytes[start] === LOWER_N;
  }
}

const NAMES = [
  ...["action", "info_hash", "peer_id", "event", "left", "offers"],
  ...["to_peer_id", "offer_id", "answer", "offer"],
] as const;
type FieldName = (typeof NAMES)[number];
const FIELD_NAMES: NameTable<FieldName> = new NameTable(NAMES);
const ACTIONS = new NameTable(["announce", "scrape"]);

/** Returned instead of a hash when the bytes are no id of 20 bytes. */
export const NO_ID = -1;

const ID_LENGTH = 20;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const LOWER_U = 0x75;
/** `\b`, `\f`, `\n`, `\r`, `\t`; any other simple escape stands for itself. */
const ESCAPED: ReadonlyMap<number, number> = new Map([
  [0x62, 0x08],
  [0x66, 0x0c],
  [0x6e, 0x0a],
  [0x72, 0x0d],
  [0x74, 0x09],
]);

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** FNV-1a (Fowler, Noll, Vo) in 32 bits. It finds an offer among a few by its id, and protects nothing. */
export function idHash(id: BinaryId): number {
  let hash = FNV_OFFSET;
  for (let n = 0; n < id.length; n++) hash = Math.imul(hash ^ id.charCodeAt(n), FNV_PRIME);
  return hash >>> 0;
}

/** The characters of the id that `idHashIn` has read last. */
const lastId: number[] = Array.from({ length: ID_LENGTH }, () => 0);

/** The id that a well-formed JSON value is; undefined when it is none. Several times faster than `JSON.parse`. */
export function idIn(bytes: Uint8Array, start: number, end: number): BinaryId | undefined {
  return idHashIn(bytes, start, end) === NO_ID ? undefined : String.fromCharCode(...lastId);
}

/** The hash of an id in a message, a well-formed JSON string, without creating that string. */
export function idHashIn(bytes: Uint8Array, start: number, end: number): number {
  if (bytes[start] !== QUOTE) return NO_ID;
  let hash = FNV_OFFSET;
  let length = 0;
  for (let at = start + 1; at < end - 1; length++) {
    const byte = bytes[at] ?? 0;
    let character = byte;
    if (byte === BACKSLASH) {
      const escaped = bytes[at + 1] ?? 0;
      if (escaped === LOWER_U) {
        character = hexIn(bytes, at + 2);
        at += 6;
      } else {
        character = ESCAPED.get(escaped) ?? escaped;
        at += 2;
      }
    } else if (byte < 0x80) at += 1;
    else {
      // U+0080 to U+00FF take two bytes of UTF-8, the first of them 0xc2 or 0xc3.
      if (byte > 0xc3) return NO_ID;
      character = ((byte & 0x1f) << 6) | ((bytes[at + 1] ?? 0) & 0x3f);
      at += 2;
    }
    if (character > 0xff || length >= ID_LENGTH) return NO_ID;
    lastId[length] = character;
    hash = Math.imul(hash ^ character, FNV_PRIME);
  }
  return length === ID_LENGTH ? hash >>> 0 : NO_ID;
}

function hexIn(bytes: Uint8Array, start: number): number {
  let value = 0;
  for (let n = 0; n < 4; n++) {
    const digit = bytes[start + n] ?? 0;
    value = value * 16 + (digit <= 0x39 ? digit - 0x30 : (digit | 0x20) - 0x57);
  }
  return value;
}
