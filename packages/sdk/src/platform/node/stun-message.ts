import { createHmac } from "node:crypto";
import { isIPv6 } from "node:net";

/**
 * A message between a client and a TURN server: a header of 20 bytes, then attributes (RFC 8489, section 5; RFC 8656).
 *
 *     0      2                 4              8                20
 *     | type | attribute bytes | magic cookie | transaction id | attributes ...
 */
export interface StunMessage {
  /** One of `METHODS` and one of `KINDS`, combined. */
  readonly type: number;
  /** 12 bytes, the same in a request and its response. */
  readonly id: Buffer;
  readonly attributes: ReadonlyMap<number, Buffer>;
}

export type Attribute = readonly [type: number, value: Uint8Array];

export const METHODS = { binding: 0x001, allocate: 0x003, refresh: 0x004, bind: 0x009, data: 0x017 } as const;
export const KINDS = { request: 0x000, indication: 0x010, success: 0x100, error: 0x110 } as const;

export const ATTRIBUTES = {
  username: 0x0006,
  integrity: 0x0008,
  error: 0x0009,
  channel: 0x000c,
  lifetime: 0x000d,
  peer: 0x0012,
  data: 0x0013,
  realm: 0x0014,
  nonce: 0x0015,
  relayed: 0x0016,
  transport: 0x0019,
  mapped: 0x0020,
} as const;

const HEADER_BYTES = 20;
const INTEGRITY_BYTES = 24;
const MAGIC = Buffer.from("2112a442", "hex");

/** Signs the message when there is a key. */
export function writeStun(
  { type, id }: Pick<StunMessage, "type" | "id">,
  attributes: readonly Attribute[],
  key?: Uint8Array,
): Buffer {
  const body = Buffer.concat(attributes.map(writeAttribute));
  const head = Buffer.alloc(4);
  head.writeUInt16BE(type);
  head.writeUInt16BE(body.length + (key ? INTEGRITY_BYTES : 0), 2);
  const message = Buffer.concat([head, MAGIC, id, body]);
  if (!key) return message;
  const signature = createHmac("sha1", key).update(message).digest();
  return Buffer.concat([message, writeAttribute([ATTRIBUTES.integrity, signature])]);
}

function writeAttribute([type, value]: Attribute): Buffer {
  const bytes = Buffer.alloc(4 + padded(value.length));
  bytes.writeUInt16BE(type);
  bytes.writeUInt16BE(value.length, 2);
  bytes.set(value, 4);
  return bytes;
}

/** Returns undefined for anything but a STUN message. */
export function readStun(bytes: Buffer): StunMessage | undefined {
  if (bytes.length < HEADER_BYTES || !bytes.subarray(4, 8).equals(MAGIC)) return undefined;
  const attributes = new Map<number, Buffer>();
  for (let at = HEADER_BYTES; at + 4 <= bytes.length;) {
    const length = bytes.readUInt16BE(at + 2);
    const type = bytes.readUInt16BE(at);
    if (!attributes.has(type)) attributes.set(type, bytes.subarray(at + 4, at + 4 + length));
    at += 4 + padded(length);
  }
  return { type: bytes.readUInt16BE(0), id: bytes.subarray(8, HEADER_BYTES), attributes };
}

/** Attributes begin at multiples of four bytes. */
export const padded = (length: number): number => 4 * Math.ceil(length / 4);

export interface SocketAddress {
  readonly ip: string;
  readonly port: number;
}

/** Addresses are masked, because some routers rewrite every address that they find in a packet. */
export function writeAddress({ ip, port }: SocketAddress, id: Uint8Array): Buffer {
  const head = Buffer.from([0, isIPv6(ip) ? 2 : 1, 0, 0]);
  head.writeUInt16BE(port ^ MAGIC.readUInt16BE(0), 2);
  const address = isIPv6(ip) ? ipv6Bytes(ip) : Buffer.from(ip.split(".").map(Number));
  return Buffer.concat([head, masked(address, id)]);
}

/** Returns undefined for anything but an address. */
export function readAddress(value: Buffer | undefined, id: Uint8Array): SocketAddress | undefined {
  if (value?.length !== 8 && value?.length !== 20) return undefined;
  const bytes = masked(value.subarray(4), id);
  const groups = Array.from({ length: 8 }, (_, at) => bytes.subarray(2 * at, 2 * at + 2).toString("hex"));
  const ip =
    bytes.length === 4 ? bytes.join(".") : new URL(`http://[${groups.join(":")}]`).hostname.slice(1, -1);
  return { ip, port: value.readUInt16BE(2) ^ MAGIC.readUInt16BE(0) };
}

function masked(address: Buffer, id: Uint8Array): Buffer {
  const mask = Buffer.concat([MAGIC, id]);
  return Buffer.from(address.map((byte, at) => byte ^ (mask[at] ?? 0)));
}

function ipv6Bytes(ip: string): Buffer {
  const [head = "", tail = ""] = new URL(`http://[${ip}]`).hostname.slice(1, -1).split("::");
  const groups = (part: string) =>
    part === "" ? [] : part.split(":").map((group) => group.padStart(4, "0"));
  const zeros = new Array<string>(8 - groups(head).length - groups(tail).length).fill("0000");
  return Buffer.from([...groups(head), ...zeros, ...groups(tail)].join(""), "hex");
}
