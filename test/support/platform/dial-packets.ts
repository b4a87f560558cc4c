import { randomBytes } from "node:crypto";
import { crc32 } from "node:zlib";
import { ATTRIBUTES, writeStun } from "#sdk/platform/node/stun-message.ts";

const BINDING_REQUEST = 0x0001;
const PRIORITY = 0x0024;
const CONTROLLING = 0x802a;

/** A name that a page could give a super peer. */
export function dialledName(): string {
  return `rivulet+1/${randomBytes(32 + 12).toString("hex")}`;
}

/** The packet with which a direct dial begins (RFC 8445, section 7.1). */
export function dialPacket(dialled: string, own = "page"): Buffer {
  const signed = writeStun(
    { type: BINDING_REQUEST, id: randomBytes(12) },
    [
      [ATTRIBUTES.username, Buffer.from(`${dialled}:${own}`)],
      [CONTROLLING, randomBytes(8)],
      [PRIORITY, Buffer.of(110, 0, 0, 1)],
    ],
    Buffer.from(dialled),
  );
  const checksum = Buffer.from("8028000400000000", "hex");
  signed.writeUInt16BE(signed.readUInt16BE(2) + checksum.length, 2);
  checksum.writeInt32BE(crc32(signed) ^ 0x5354554e, 4);
  return Buffer.concat([signed, checksum]);
}

/** Noise, broken STUN, malformed ICE names, and abandoned dials. */
export const JUNK: readonly ((nth: number) => Buffer)[] = [
  (nth) => randomBytes(nth % 1200),
  (nth) => dialPacket(dialledName()).subarray(0, nth % 170),
  (nth) => dialPacket(dialledName()).fill(0xff, nth % 170, (nth % 170) + 2),
  (nth) => dialPacket(dialledName().slice(0, nth % 96)),
  (nth) => dialPacket(dialledName() + "x".repeat(159 + (nth % 500))),
  ...[" ", "-", "é", "\r\na=x"].map((stray) => () => dialPacket(dialledName() + stray)),
  ...["", "ab", "a b c", "page\r\nm=audio", "x".repeat(257)].map(
    (own) => () => dialPacket(dialledName(), own),
  ),
  () => dialPacket(dialledName()),
];
