import { concatBytes } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { KEY_PRINT_BYTES } from "../../protocol/handshake.ts";
import { randomBytes, unshared } from "../crypto.ts";

/** What a link leads to. It is a part of all keys and proofs, so that none of one kind fits the other. */
type LinkKind = "share" | "room";

/** Makes a MAC or a signature. */
export type Sign = (message: Uint8Array) => Promise<Uint8Array>;
/** True when the key's owner signed the message. */
export type CheckSignature = (message: Uint8Array, signature: Uint8Array) => Promise<boolean>;

/** Derives 32 bytes for each purpose (RFC 5869). */
export async function hkdf(
  kind: LinkKind,
  secret: Uint8Array,
): Promise<(purpose: string) => Promise<Uint8Array>> {
  const key = await webCrypto().importKey("raw", unshared(secret), "HKDF", false, ["deriveBits"]);
  const salt = utf8(`rivulet ${kind} 1`);
  return async (purpose) => {
    const algorithm = { name: "HKDF", hash: "SHA-256", salt, info: utf8(purpose) };
    return new Uint8Array(await webCrypto().deriveBits(algorithm, key, 256));
  };
}

/** Makes the proofs of a handshake. */
export async function createProver(kind: LinkKind, proofKey: Uint8Array): Promise<Sign> {
  const hmac = { name: "HMAC", hash: "SHA-256" };
  const key = await webCrypto().importKey("raw", unshared(proofKey), hmac, false, ["sign"]);
  const context = utf8(`rivulet ${kind} proof 1\n`);
  return async (message) =>
    new Uint8Array(await webCrypto().sign("HMAC", key, unshared(concatBytes([context, message]))));
}

const KEY_ALGORITHM = { name: "ECDSA", namedCurve: "P-256" };
const SIGNATURE_ALGORITHM = { name: "ECDSA", hash: "SHA-256" };

export interface Signer {
  readonly publicKey: Uint8Array;
  readonly sign: Sign;
}

/** The private key cannot be extracted. */
export async function newSigningKey(): Promise<CryptoKeyPair> {
  return webCrypto().generateKey(KEY_ALGORITHM, false, ["sign", "verify"]);
}

/** By default with a new key, which ends with this program. */
export async function createSigner(key?: CryptoKeyPair): Promise<Signer> {
  const { privateKey, publicKey } = key ?? (await newSigningKey());
  return {
    publicKey: new Uint8Array(await webCrypto().exportKey("raw", publicKey)),
    sign: async (message) =>
      new Uint8Array(await webCrypto().sign(SIGNATURE_ALGORITHM, privateKey, unshared(message))),
  };
}

/** Undefined when it is not a key. */
export async function importPublicKey(publicKey: Uint8Array): Promise<CheckSignature | undefined> {
  const key = await webCrypto()
    .importKey("raw", unshared(publicKey), KEY_ALGORITHM, false, ["verify"])
    .catch(() => undefined);
  return (
    key &&
    ((message, signature) =>
      webCrypto().verify(SIGNATURE_ALGORITHM, key, unshared(signature), unshared(message)))
  );
}

/** The first bytes of the key's SHA-256. */
export async function keyFingerprint(publicKey: Uint8Array): Promise<Uint8Array> {
  return new Uint8Array(await webCrypto().digest("SHA-256", unshared(publicKey)), 0, KEY_PRINT_BYTES);
}

const IV_BYTES = 12;
/** What `seal` adds: the IV and the tag. */
export const SEAL_OVERHEAD_BYTES = IV_BYTES + 16;

/** Encrypts with AES-GCM. The result begins with its random IV, and opens only in the same `context`. */
export async function seal(key: CryptoKey, context: string, bytes: Uint8Array): Promise<Uint8Array> {
  const iv = unshared(randomBytes(IV_BYTES));
  const gcm = { name: "AES-GCM", iv, additionalData: utf8(context) };
  return concatBytes([iv, new Uint8Array(await webCrypto().encrypt(gcm, key, unshared(bytes)))]);
}

export async function unseal(key: CryptoKey, context: string, bytes: Uint8Array): Promise<Uint8Array> {
  const gcm = { name: "AES-GCM", iv: unshared(bytes.subarray(0, IV_BYTES)), additionalData: utf8(context) };
  return new Uint8Array(await webCrypto().decrypt(gcm, key, unshared(bytes.subarray(IV_BYTES))));
}

export function sealingKey(bytes: Uint8Array): Promise<CryptoKey> {
  return webCrypto().importKey("raw", unshared(bytes), "AES-GCM", false, ["encrypt", "decrypt"]);
}

/** @throws RivuletError `insecure-context`. */
export function webCrypto(): SubtleCrypto {
  const subtle = globalThis.crypto?.subtle;
  if (subtle) return subtle;
  throw new RivuletError(
    "insecure-context",
    "Keys cannot be generated: crypto.subtle is missing. Serve the page over https, or open it on http://localhost.",
  );
}

export function utf8(text: string): Uint8Array<ArrayBuffer> {
  return unshared(new TextEncoder().encode(text));
}
