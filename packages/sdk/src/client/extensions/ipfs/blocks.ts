import { fromHex, toHex } from "../../../base/bytes.ts";

/**
 * A CID of version 1 with SHA-256, as hex:
 *
 *   01 | 55 (a file's bytes) or 70 (a dag-pb node) | 12 20 | hash (32)
 */
export type Cid = string & { readonly brand: "Cid" };

const RAW = "01551220";
const BASE32 = "abcdefghijklmnopqrstuvwxyz234567";

export const isRaw = (cid: Cid): boolean => cid.startsWith(RAW);
export const rawCid = (hash: Uint8Array): Cid => (RAW + toHex(hash)) as Cid;
export const hashOf = (cid: Cid): Uint8Array => fromHex(cid.slice(RAW.length));

function asCid(hex: string): Cid | undefined {
  return /^01(55|70)1220.{64}$/.test(hex) ? (hex as Cid) : undefined;
}

/** Reads `bafy…` or `bafk…`; undefined for anything else. */
export function parseCid(text: string): Cid | undefined {
  if (!/^b[a-z2-7]{58}$/.test(text)) return undefined;
  let bits = 0n;
  for (const letter of text.slice(1)) bits = bits * 32n + BigInt(BASE32.indexOf(letter));
  // 58 letters hold two bits more than 36 bytes.
  return bits % 4n ? undefined : asCid(`0${(bits / 4n).toString(16)}`);
}

export function formatCid(cid: Cid): string {
  const digits = (BigInt(`0x${cid}`) * 4n).toString(32).padStart(58, "0");
  return `b${digits.replace(/./g, (digit) => BASE32.charAt(Number.parseInt(digit, 32)))}`;
}

/** The types of UnixFS. */
export const FOLDER = 1;
export const FILE = 2;
export const SYMLINK = 4;
export const SHARDED_FOLDER = 5;

/**
 * A dag-pb block with UnixFS data, by the numbers of its protobuf fields:
 *
 *   2 link, repeated { 1 CID, 2 name, 3 size of all blocks below }
 *   1 data           { 1 type, 2 bytes of the file, 4 bytes of the file below each link, repeated }
 */
export interface DagNode {
  readonly type: number | undefined;
  /** It holds bytes of a file itself, as a wrapped leaf does. */
  readonly hasData: boolean;
  readonly links: readonly DagLink[];
}

export interface DagLink {
  /** Undefined for another version, codec or hash. */
  readonly cid: Cid | undefined;
  readonly name: string;
  /** The bytes of a file below it; in a folder that is true of raw blocks only. 0 where the node does not say. */
  readonly sizeBytes: number;
}

/** @throws for bytes that are no protobuf, and for a name that is not UTF-8. */
export function readNode(block: Uint8Array): DagNode {
  const { bytes } = readFields(block);
  const data = readFields(bytes[1]?.[0]);
  const type = data.numbers[1]?.[0];
  const names = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  const links = (bytes[2] ?? []).map((encoded, index): DagLink => {
    const link = readFields(encoded);
    const cid = link.bytes[1]?.[0];
    if (!cid) throw new RangeError("A link has no CID.");
    return {
      cid: asCid(toHex(cid)),
      name: names.decode(link.bytes[2]?.[0]),
      sizeBytes: (type === FOLDER ? link.numbers[3]?.[0] : data.numbers[4]?.[index]) ?? 0,
    };
  });
  return { type, hasData: Boolean(data.bytes[2]?.[0]?.length), links };
}

/** The values of a protobuf message's fields up to number 4. */
function readFields(message: Uint8Array = new Uint8Array()): { numbers: number[][]; bytes: Uint8Array[][] } {
  const numbers: number[][] = [[], [], [], [], []];
  const bytes: Uint8Array[][] = [[], [], []];
  let at = 0;
  const varint = (): number => {
    for (let value = 0, weight = 1; at < message.length && weight < 2 ** 64; weight *= 128) {
      const byte = message[at++] as number;
      value += (byte % 128) * weight;
      if (byte < 128) return value;
    }
    throw new RangeError("A number has no end.");
  };
  while (at < message.length) {
    const key = varint();
    const value = varint();
    if (key % 8 === 0) numbers[key / 8]?.push(value);
    else if (key % 8 === 2 && at + value <= message.length) {
      bytes[(key - 2) / 8]?.push(message.subarray(at, at + value));
      at += value;
    } else throw new RangeError("A field has no end.");
  }
  return { numbers, bytes };
}
