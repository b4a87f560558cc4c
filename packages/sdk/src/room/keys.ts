import { concatBytes, toHex } from "../base/bytes.ts";
import { type ContentId, parseContentId } from "../base/ids.ts";
import { unshared } from "../platform/crypto.ts";
import {
  type CheckSignature,
  createProver,
  createSigner,
  hkdf,
  importPublicKey,
  keyFingerprint,
  newSigningKey,
  type Sign,
  seal,
  sealingKey,
  unseal,
  utf8,
  webCrypto,
} from "../platform/secure/keys.ts";
import { PUBLIC_KEY_BYTES } from "../protocol/handshake.ts";
import type { MemberId } from "./api.ts";

/** The keys of one visit to a room. contributing/protocol/room.md describes what is derived from what. */
export interface RoomKeys {
  /** The id under which members announce themselves: all that the signaling server learns about the room. */
  readonly content: ContentId;
  /** Shows that this member has the invite. */
  readonly prove: Sign;
  readonly self: MemberKeys;
  readonly sign: Sign;
  /** Undefined when these are not keys. */
  importMember(publicKeys: Uint8Array): Promise<MemberKeys | undefined>;
}

export interface MemberKeys {
  readonly id: MemberId;
  /** The key for signatures, then this visit's key for private messages. */
  readonly publicKeys: Uint8Array;
  /** Of the key for signatures alone, which may outlast the visit. */
  readonly print: string;
  readonly verify: CheckSignature;
  /** Encrypts for that member. */
  seal(bytes: Uint8Array): Promise<Uint8Array>;
  /** Rejects unless that member sealed it for this one. */
  unseal(bytes: Uint8Array): Promise<Uint8Array>;
}

/** A key for `joinRoom`, by which others recognise a member. It can be kept in IndexedDB, and is non-extractable. */
export function newMemberKey(): Promise<CryptoKeyPair> {
  return newSigningKey();
}

const ECDH = { name: "ECDH", namedCurve: "P-256" };

export async function createRoomKeys(secret: string, key?: CryptoKeyPair): Promise<RoomKeys> {
  const subtle = webCrypto();
  const [derive, signer, exchange] = await Promise.all([
    hkdf("room", utf8(secret)),
    createSigner(key),
    subtle.generateKey(ECDH, false, ["deriveBits"]),
  ]);
  const [content, prove, exchangeKey] = await Promise.all([
    derive("lookup"),
    derive("proof").then((proofKey) => createProver("room", proofKey)),
    subtle.exportKey("raw", exchange.publicKey),
  ]);
  const publicKeys = concatBytes([signer.publicKey, new Uint8Array(exchangeKey)]);
  // A key may be used in several rooms, and what it signed in one must not count in another.
  const inRoom = (message: Uint8Array) => concatBytes([utf8("rivulet room member 1\n"), content, message]);

  const importMember = async (theirs: Uint8Array): Promise<MemberKeys | undefined> => {
    const signingKey = theirs.subarray(0, PUBLIC_KEY_BYTES);
    const [id, print, verify, exchangeKey] = await Promise.all([
      keyFingerprint(theirs).then(toHex),
      keyFingerprint(signingKey).then(toHex),
      importPublicKey(signingKey),
      subtle
        .importKey("raw", unshared(theirs.subarray(PUBLIC_KEY_BYTES)), ECDH, true, [])
        .catch(() => undefined),
    ]);
    if (!verify || !exchangeKey) return undefined;
    let shared: Promise<CryptoKey> | undefined;
    const sharedKey = () => (shared ??= agree(exchange.privateKey, exchangeKey));
    return {
      id,
      publicKeys: theirs.slice(),
      print,
      verify: (message, signature) => verify(inRoom(message), signature),
      // With the direction, so that nobody can hand a member its own message as the other's.
      seal: async (bytes) => seal(await sharedKey(), self.id + id, bytes),
      unseal: async (bytes) => unseal(await sharedKey(), id + self.id, bytes),
    };
  };
  const self = (await importMember(publicKeys)) as MemberKeys;
  const sign: Sign = (message) => signer.sign(inRoom(message));
  return { content: parseContentId(toHex(content)), prove, self, sign, importMember };
}

/** The key that two members have in common. */
async function agree(own: CryptoKey, theirs: CryptoKey): Promise<CryptoKey> {
  const secret = await webCrypto().deriveBits({ name: "ECDH", public: theirs }, own, 256);
  const key = await (await hkdf("room", new Uint8Array(secret)))("pair");
  return sealingKey(key);
}
