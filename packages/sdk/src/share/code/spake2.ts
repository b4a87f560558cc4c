import { type WeierstrassPointCons, weierstrass } from "@noble/curves/abstract/weierstrass.js";
import { bytesToNumberBE, equalBytes, numberToBytesBE, numberToBytesLE } from "@noble/curves/utils.js";
import { hkdf } from "@noble/hashes/hkdf.js";
import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { attempt } from "../../base/attempt.ts";
import { concatBytes, fromHex } from "../../base/bytes.ts";
import { utf8 } from "../../platform/secure/keys.ts";

/*
 * SPAKE2 (RFC 9382) with the ciphersuite SPAKE2-P256-SHA256-HKDF-HMAC, and no associated data. The names are the RFC's.
 */

/** Spelled out, because importing noble's `p256` puts three curves into every bundle, used or not. */
export const P256 = {
  p: 0xffffffff00000001000000000000000000000000ffffffffffffffffffffffffn,
  n: 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n,
  h: 1n,
  a: 0xffffffff00000001000000000000000000000000fffffffffffffffffffffffcn,
  b: 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604bn,
  Gx: 0x6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296n,
  Gy: 0x4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5n,
};
const M = "02886e2f97ace46e55ba9dd7242579f2993b64e16ef3dcab95afd497333d8fa12f";
const N = "03d8bbd6c639c62937b04d997f38c3770719c629d7014d49a24b4f98baa1292b49";

/** 128 bits more than the group's order has, which makes the bias of the reduction negligible. */
export const SCALAR_SEED_BYTES = 48;

/** A scalar from 1 to the group's order, exclusive. */
export function scalarOf(seed: Uint8Array): bigint {
  return (bytesToNumberBE(seed) % (P256.n - 1n)) + 1n;
}

export interface Spake2Inputs {
  readonly role: "A" | "B";
  readonly identities: readonly [a: string, b: string];
  /** Derived from the password. */
  readonly w: bigint;
  /** `x` or `y`: random, and used once. */
  readonly scalar: bigint;
}

export interface Spake2 {
  /** `pA` or `pB`. */
  readonly share: Uint8Array;
  /** Undefined when the other side's share is invalid. */
  finish(otherShare: Uint8Array): Spake2Keys | undefined;
}

export interface Spake2Keys {
  /** This side's `cA` or `cB`. */
  readonly confirmation: Uint8Array;
  /** `Ke`, if the other side's confirmation shows that it has the same password. */
  confirm(otherConfirmation: Uint8Array): Uint8Array | undefined;
}

/** Made on first use, and kept: its first multiplication computes tables. */
let curve: WeierstrassPointCons<bigint> | undefined;

export function startSpake2({ role, identities, w, scalar }: Spake2Inputs): Spake2 {
  curve ??= weierstrass(P256);
  const Point = curve;
  const ordered = <T>(own: T, other: T): [T, T] => (role === "A" ? [own, other] : [other, own]);
  const [ownMask, otherMask] = ordered(Point.fromBytes(fromHex(M)), Point.fromBytes(fromHex(N)));
  const share = Point.BASE.multiply(scalar).add(ownMask.multiply(w)).toBytes(false);
  const finish = (otherShare: Uint8Array): Spake2Keys | undefined => {
    if (otherShare.length !== share.length) return undefined;
    // noble throws for a point that is not on the curve, and for the identity.
    const K = attempt(() =>
      Point.fromBytes(otherShare).subtract(otherMask.multiply(w)).multiply(scalar).toBytes(false),
    );
    if (!K) return undefined;
    const parts = [...identities.map(utf8), ...ordered(share, otherShare), K, numberToBytesBE(w, 32)];
    const TT = concatBytes(parts.flatMap((part) => [numberToBytesLE(part.length, 8), part]));
    const [Ke, Ka] = halves(sha256(TT));
    const [ownKey, otherKey] = ordered(...halves(hkdf(sha256, Ka, undefined, utf8("ConfirmationKeys"), 32)));
    return {
      confirmation: hmac(sha256, ownKey, TT),
      confirm: (given) => (equalBytes(given, hmac(sha256, otherKey, TT)) ? Ke : undefined),
    };
  };
  return { share, finish };
}

function halves(bytes: Uint8Array): [Uint8Array, Uint8Array] {
  return [bytes.slice(0, bytes.length / 2), bytes.slice(bytes.length / 2)];
}
