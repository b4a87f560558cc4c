import { toHex } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { PEER_ID_BYTES, type PeerId } from "../base/ids.ts";
import type { Random } from "../base/random.ts";
import type { Hasher } from "../engine/ports.ts";

/**
 * SHA-256 by Web Crypto, which hashes off the calling thread.
 * @throws RivuletError `insecure-context` synchronously when there is no Web Crypto: browsers withhold it from pages that
 * were loaded over plain http, except from localhost.
 */
export function webCryptoSha256(
  crypto: Partial<Pick<Crypto, "subtle">> | undefined = globalThis.crypto,
): Hasher {
  const subtle = crypto?.subtle;
  if (!subtle) {
    throw new RivuletError(
      "insecure-context",
      "Pieces cannot be verified here: crypto.subtle is missing. Serve the page over https, or open it on http://localhost.",
    );
  }
  return async (bytes) => new Uint8Array(await subtle.digest("SHA-256", unshared(bytes)));
}

/** As `webCryptoSha256`, for callers that have checked for a secure context. */
export const sha256: Hasher = async (bytes) =>
  new Uint8Array(await crypto.subtle.digest("SHA-256", bytes as BufferSource));

/** Web Crypto refuses shared memory, so bytes in shared memory are copied. */
export function unshared(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  return bytes.buffer instanceof ArrayBuffer
    ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    : new Uint8Array(bytes);
}

/** The browser's own generator. Not for secrets. */
export const mathRandom: Random = {
  next: () => Math.random(),
  below: (bound) => Math.floor(Math.random() * bound),
};

export function randomBytes(length: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(length));
}

/** 128 random bits, in hex. */
export function randomId(): string {
  return toHex(randomBytes(16));
}

export interface Identity {
  /** The first bytes of the secret's SHA-256, so that only the owner of the secret can claim this id. */
  readonly peer: PeerId;
  /** 64 lower-case hex digits; only the tracker sees it. */
  readonly secret: string;
}

export const SECRET_BYTES = 32;

/** Makes a peer's identity for one visit. It is never stored, so nobody can be recognised on their next visit. */
export async function createIdentity(
  hasher: Hasher,
  randomBytes: (length: number) => Uint8Array,
): Promise<Identity> {
  const secret = randomBytes(SECRET_BYTES);
  const digest = await hasher(secret);
  return { peer: toHex(digest.subarray(0, PEER_ID_BYTES)) as PeerId, secret: toHex(secret) };
}
