import { concatBytes, equalBytes, toHex } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { type ContentId, parseContentId } from "../../base/ids.ts";
import { unshared } from "../../platform/crypto.ts";
import {
  type CheckSignature,
  createProver,
  hkdf,
  importPublicKey,
  keyFingerprint,
  utf8,
  webCrypto,
} from "../../platform/secure/keys.ts";
import type { ShareToken } from "../format/link.ts";

/*
 * The keys of a share, made with Web Crypto. contributing/protocol/share.md describes what is derived from what.
 */

/** What is derived from a share URL and its password. */
export interface ShareKeys {
  /** The id under which the peers of the share announce themselves: all that the signaling server learns about it. */
  readonly content: ContentId;
  /** Makes a MAC with a key derived from the share URL and the password. */
  prove(message: Uint8Array): Promise<Uint8Array>;
}

/** @throws RivuletError `password-needed`, `insecure-context`. */
export async function deriveShareKeys(token: ShareToken, password = ""): Promise<ShareKeys> {
  if (token.needsPassword && password === "")
    throw new RivuletError("password-needed", "This link needs a password: ask whoever sent it.");
  const link = concatBytes([token.secret, token.keyPrint]);
  const fromLink = await hkdf("share", link);
  const content = parseContentId(toHex(await fromLink("lookup")));
  const stretched = token.needsPassword
    ? await stretchPassword(password, await fromLink("password salt"))
    : new Uint8Array(0);
  const proofKey = await (await hkdf("share", concatBytes([link, stretched])))("proof");
  return { content, prove: await createProver("share", proofKey) };
}

/** OWASP's recommendation for PBKDF2-HMAC-SHA-256 (Password Storage Cheat Sheet, 2023). */
const PASSWORD_ITERATIONS = 600_000;

/** PBKDF2 (RFC 8018). NFKC makes a password the same on every keyboard. */
async function stretchPassword(password: string, salt: Uint8Array): Promise<Uint8Array> {
  const subtle = webCrypto();
  const characters = utf8(password.normalize("NFKC"));
  const key = await subtle.importKey("raw", characters, "PBKDF2", false, ["deriveBits"]);
  const pbkdf2 = { name: "PBKDF2", hash: "SHA-256", salt: unshared(salt), iterations: PASSWORD_ITERATIONS };
  return new Uint8Array(await subtle.deriveBits(pbkdf2, key, 256));
}

/** Undefined when it is not a key, or not the one that the link names. */
export async function importShareKey(
  publicKey: Uint8Array,
  keyPrint: Uint8Array,
): Promise<CheckSignature | undefined> {
  return equalBytes(await keyFingerprint(publicKey), keyPrint) ? importPublicKey(publicKey) : undefined;
}
