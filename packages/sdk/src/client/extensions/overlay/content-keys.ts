import { concatBytes, fromHex, toHex } from "../../../base/bytes.ts";
import { type ContentId, type DialId, PEER_ID_BYTES, type PeerId, parsePeerId } from "../../../base/ids.ts";
import { fromBytes, toBytes } from "../../../engine/signals.ts";
import { KEYS } from "../../../overlay/lookup.ts";
import type { NodeId } from "../../../overlay/ports.ts";
import { unshared } from "../../../platform/crypto.ts";
import { utf8, webCrypto } from "../../../platform/secure/keys.ts";

/** Whom a signal is for, and in which dial. It opens for no other. */
interface Addressee {
  readonly to: PeerId;
  readonly dial: DialId;
}

interface SentSignal {
  readonly from: PeerId;
  readonly signal: object;
}

/**
 * A content's keys in the overlay. The content id is never sent there, because it is enough to download the content.
 * Only peers that know it can read or write the swarm's signaling.
 */
export interface ContentKeys {
  readonly keys: readonly NodeId[];
  seal(addressee: Addressee, sent: SentSignal): Promise<Uint8Array>;
  /** Undefined for what was sealed otherwise, or changed. */
  open(addressee: Addressee, bytes: Uint8Array): Promise<SentSignal | undefined>;
}

const NONCE_BYTES = 12;
/** What sealing adds to a signal: the nonce, its sender and the tag. */
export const SEAL_BYTES = NONCE_BYTES + PEER_ID_BYTES + 16;

export async function contentKeys(content: ContentId): Promise<ContentKeys> {
  const subtle = webCrypto();
  const derive = (purpose: string) =>
    subtle.digest("SHA-256", utf8(`rivulet network 1 ${purpose}\n${content}`));
  const digests = await Promise.all(Array.from({ length: KEYS }, (_, index) => derive(`key ${index}`)));
  const key = await subtle.importKey("raw", await derive("introduction"), "AES-GCM", false, [
    "encrypt",
    "decrypt",
  ]);
  const cipher = ({ to, dial }: Addressee, iv: Uint8Array) => ({
    name: "AES-GCM",
    iv: unshared(iv),
    additionalData: utf8(to + dial),
  });
  return {
    keys: digests.map(firstId),
    async seal(addressee, { from, signal }) {
      const nonce = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
      const plain = unshared(concatBytes([fromHex(from), toBytes(signal)]));
      return concatBytes([nonce, new Uint8Array(await subtle.encrypt(cipher(addressee, nonce), key, plain))]);
    },
    async open(addressee, bytes) {
      try {
        const sealed = unshared(bytes.subarray(NONCE_BYTES));
        const plain = await subtle.decrypt(cipher(addressee, bytes.subarray(0, NONCE_BYTES)), key, sealed);
        const signal = fromBytes(new Uint8Array(plain, PEER_ID_BYTES));
        return signal && { from: firstId(plain), signal };
      } catch {
        return undefined;
      }
    },
  };
}

function firstId(bytes: ArrayBuffer): PeerId {
  return parsePeerId(toHex(new Uint8Array(bytes, 0, PEER_ID_BYTES)));
}
