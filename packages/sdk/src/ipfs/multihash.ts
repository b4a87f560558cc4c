import { blake2b, blake2s } from "@noble/hashes/blake2.js";
import { blake3 } from "@noble/hashes/blake3.js";
import { sha1 } from "@noble/hashes/legacy.js";
import { sha512 } from "@noble/hashes/sha2.js";
import * as sha3 from "@noble/hashes/sha3.js";
import type { CID } from "multiformats/cid";
import { equalBytes } from "../base/bytes.ts";
import type { Hasher } from "../engine/ports.ts";

export const IDENTITY = 0x00;
export const SHA2_256 = 0x12;

/** A gateway could forge a block for a shorter hash. */
const MIN_DIGEST_BYTES = 20;
/** The UnixFS specification's limit for an inlined block. */
const MAX_DIGEST_BYTES = 128;

/** The digest may be longer than `sizeBytes`: a multihash can be truncated. */
type HashFunction = (
  block: Uint8Array,
  sizeBytes: number,
  sha256: Hasher,
) => Uint8Array | Promise<Uint8Array>;

const fixed =
  (hash: (block: Uint8Array) => Uint8Array): HashFunction =>
  (block) =>
    hash(block);

/** Those that `ipfs add --hash` accepts, by their multicodec. */
const HASH_FUNCTIONS = new Map<number, HashFunction>([
  [0x11, fixed(sha1)],
  [SHA2_256, (block, _, sha256) => sha256(block)],
  [0x13, fixed(sha512)],
  [0x14, fixed(sha3.sha3_512)],
  [0x15, fixed(sha3.sha3_384)],
  [0x16, fixed(sha3.sha3_256)],
  [0x17, fixed(sha3.sha3_224)],
  [0x19, (block, dkLen) => sha3.shake256(block, { dkLen })],
  [0x1a, fixed(sha3.keccak_224)],
  [0x1b, fixed(sha3.keccak_256)],
  [0x1c, fixed(sha3.keccak_384)],
  [0x1d, fixed(sha3.keccak_512)],
  [0x1e, (block, dkLen) => blake3(block, { dkLen })],
  [0x56, async (block, _, sha256) => sha256(await sha256(block))],
]);

/** BLAKE2 has one multicodec for each digest size, from 1 byte up. */
const BLAKE2B = 0xb200;
const BLAKE2S = 0xb240;

function hashFunction(code: number): HashFunction | undefined {
  if (code > BLAKE2B && code <= BLAKE2B + 64) return (block) => blake2b(block, { dkLen: code - BLAKE2B });
  if (code > BLAKE2S && code <= BLAKE2S + 32) return (block) => blake2s(block, { dkLen: code - BLAKE2S });
  return HASH_FUNCTIONS.get(code);
}

export function canVerify({ code, size }: CID["multihash"]): boolean {
  if (size > MAX_DIGEST_BYTES) return false;
  return code === IDENTITY || (size >= MIN_DIGEST_BYTES && hashFunction(code) !== undefined);
}

/** True if the block has the CID's hash. */
export async function isBlockOf({ multihash }: CID, block: Uint8Array, sha256: Hasher): Promise<boolean> {
  const { code, size, digest } = multihash;
  const hash = canVerify(multihash) && (await hashFunction(code)?.(block, size, sha256));
  return hash ? equalBytes(hash.subarray(0, size), digest) : false;
}
