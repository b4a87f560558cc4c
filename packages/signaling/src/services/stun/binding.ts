import { crc32 } from "node:zlib";
import { addressBytes } from "../../admission/client-address.ts";

/*
 * A STUN message (RFC 8489 §5, §14), big-endian:
 *
 *   type (2) | length of the attributes (2) | magic cookie (4) | transaction id (12) | attributes
 *   attribute: type (2) | length (2) | value, padded to a multiple of 4 bytes
 */
const HEADER_BYTES = 20;
const COOKIE_AT = 4;
const MAGIC_COOKIE = 0x2112a442;
const TYPES = { request: 0x0001, success: 0x0101, error: 0x0111 } as const;
const ATTRIBUTES = {
  messageIntegrity: 0x0008,
  errorCode: 0x0009,
  unknownAttributes: 0x000a,
  messageIntegritySha256: 0x001c,
  xorMappedAddress: 0x0020,
  fingerprint: 0x8028,
} as const;
/** Attributes from here on may be ignored by a receiver that does not know them. */
const FIRST_OPTIONAL = 0x8000;
/** The comprehension-required attributes of RFC 8489 §18.3. Without authentication none of them changes the response. */
const KNOWN: ReadonlySet<number> = new Set([
  0x01, 0x06, 0x08, 0x09, 0x0a, 0x14, 0x15, 0x1c, 0x1d, 0x1e, 0x20,
]);
const FINGERPRINT_BYTES = 8;
const FINGERPRINT_XOR = 0x5354554e;
/** A client keeps its request within the path MTU (§6.1). This bounds the work for one datagram. */
const MAX_REQUEST_BYTES = 1280;

export interface BindingRequest {
  /** The magic cookie and the transaction id. */
  readonly id: Buffer;
  /** Comprehension-required attributes that this server does not know. */
  readonly unknown: readonly number[];
  readonly hasFingerprint: boolean;
}

/** Undefined for anything but a well-formed binding request. */
export function decodeBindingRequest(bytes: Buffer): BindingRequest | undefined {
  const { length } = bytes;
  if (length < HEADER_BYTES || length > MAX_REQUEST_BYTES || length % 4 !== 0) return undefined;
  if (bytes.readUInt16BE(0) !== TYPES.request || bytes.readUInt16BE(2) !== length - HEADER_BYTES)
    return undefined;
  if (bytes.readUInt32BE(COOKIE_AT) !== MAGIC_COOKIE) return undefined;
  let unknown: Set<number> | undefined;
  let hasFingerprint = false;
  // Attributes behind a message integrity are ignored (§9).
  let isSigned = false;
  for (let at = HEADER_BYTES; at < length;) {
    const type = bytes.readUInt16BE(at);
    const valueBytes = bytes.readUInt16BE(at + 2);
    const end = at + 4 + padded(valueBytes);
    if (end > length) return undefined;
    if (type === ATTRIBUTES.fingerprint) {
      if (valueBytes !== 4 || end !== length) return undefined;
      if (bytes.readUInt32BE(at + 4) !== fingerprintOf(bytes.subarray(0, at))) return undefined;
      hasFingerprint = true;
    } else if (type < FIRST_OPTIONAL && !KNOWN.has(type) && !isSigned)
      unknown = (unknown ?? new Set()).add(type);
    isSigned ||= type === ATTRIBUTES.messageIntegrity || type === ATTRIBUTES.messageIntegritySha256;
    at = end;
  }
  return {
    id: bytes.subarray(COOKIE_AT, HEADER_BYTES),
    unknown: unknown ? [...unknown] : [],
    hasFingerprint,
  };
}

/** `transactionId` has 12 bytes. */
export function encodeBindingRequest(transactionId: Buffer): Buffer {
  const id = Buffer.concat([Buffer.alloc(4), transactionId]);
  id.writeUInt32BE(MAGIC_COOKIE);
  return encode(TYPES.request, { id, hasFingerprint: false }, []);
}

/**
 * The source's address, or error 420. A source can be forged, so a response has no optional attribute and no reason
 * phrase: it is at most 12 bytes longer than its request, 24 over IPv6.
 */
export function encodeBindingResponse(
  request: BindingRequest,
  source: { readonly address: string; readonly port: number },
): Buffer {
  const { id, unknown } = request;
  if (unknown.length > 0) {
    const types = Buffer.from(unknown.flatMap((type) => [type >> 8, type & 0xff]));
    return encode(TYPES.error, request, [
      [ATTRIBUTES.errorCode, Buffer.of(0, 0, 4, 20)],
      [ATTRIBUTES.unknownAttributes, types],
    ]);
  }
  const address = addressBytes(source.address);
  const port = source.port ^ (MAGIC_COOKIE >>> 16);
  const value = [0, address.length === 4 ? 1 : 2, port >> 8, port & 0xff];
  for (let at = 0; at < address.length; at++) value.push((address[at] ?? 0) ^ (id[at] ?? 0));
  return encode(TYPES.success, request, [[ATTRIBUTES.xorMappedAddress, value]]);
}

type Attribute = readonly [type: number, value: ArrayLike<number>];

function encode(
  type: number,
  { id, hasFingerprint }: Pick<BindingRequest, "id" | "hasFingerprint">,
  attributes: readonly Attribute[],
): Buffer {
  let length = hasFingerprint ? FINGERPRINT_BYTES : 0;
  for (const [, value] of attributes) length += 4 + padded(value.length);
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + length).fill(0);
  bytes.writeUInt16BE(type, 0);
  bytes.writeUInt16BE(length, 2);
  bytes.set(id, COOKIE_AT);
  let at = HEADER_BYTES;
  for (const [name, value] of attributes) {
    bytes.writeUInt16BE(name, at);
    bytes.writeUInt16BE(value.length, at + 2);
    bytes.set(value, at + 4);
    at += 4 + padded(value.length);
  }
  if (hasFingerprint) {
    bytes.writeUInt16BE(ATTRIBUTES.fingerprint, at);
    bytes.writeUInt16BE(4, at + 2);
    bytes.writeUInt32BE(fingerprintOf(bytes.subarray(0, at)), at + 4);
  }
  return bytes;
}

function padded(bytes: number): number {
  return (bytes + 3) & ~3;
}

function fingerprintOf(bytes: Buffer): number {
  return (crc32(bytes) ^ FINGERPRINT_XOR) >>> 0;
}
