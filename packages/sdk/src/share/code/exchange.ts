import { hkdf } from "@noble/hashes/hkdf.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { concatBytes } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { unshared } from "../../platform/crypto.ts";
import { utf8, webCrypto } from "../../platform/secure/keys.ts";
import { parseUrl } from "../../platform/urls.ts";
import { readShareLink } from "../format/link.ts";
import { type Code, writeCode } from "./code-text.ts";
import { SCALAR_SEED_BYTES, type Spake2, scalarOf, startSpake2 } from "./spake2.ts";

/*
 * receiver (A)                      sender (B)
 *   pA                        ->
 *                             <-    pB
 *   cA                        ->
 *                             <-    cB | AES-GCM(link), or nothing if cA is wrong
 *
 * The receiver confirms first, so nobody can test a guess without the sender seeing it. See contributing/protocol/code.md.
 */

/** The way to a code's other end. */
export interface CodeChannel {
  send(message: Uint8Array): void;
  receive(): Promise<Uint8Array>;
}

export interface ExchangeInputs {
  readonly code: Code;
  readonly channel: CodeChannel;
  readonly randomBytes: (length: number) => Uint8Array;
}

const CONFIRMATION_BYTES = 32;
/** Every link is padded to this size, so that the server does not learn its length. */
const LINK_BYTES = 2048;

/**
 * The sender's side, from the receiver's first message on.
 * @throws RivuletError `code-wrong`, or what the channel throws.
 */
export async function giveLink(inputs: ExchangeInputs, link: Uint8Array, guess: Uint8Array): Promise<void> {
  const { channel } = inputs;
  const spake2 = start("B", inputs);
  const keys = spake2.finish(guess);
  channel.send(spake2.share);
  const secret = keys?.confirm(await channel.receive());
  if (!keys || !secret) {
    channel.send(new Uint8Array(0));
    const message = "Someone tried this code with the wrong words, which ended it. They got nothing.";
    throw new RivuletError("code-wrong", message);
  }
  channel.send(concatBytes([keys.confirmation, await crypt("encrypt", secret, link)]));
}

/**
 * The receiver's side.
 * @throws RivuletError `code-wrong`, `bad-link`, or what the channel throws.
 */
export async function takeLink(inputs: ExchangeInputs): Promise<string> {
  const { channel } = inputs;
  const wrong = (): RivuletError =>
    new RivuletError(
      "code-wrong",
      "The code is wrong, and each code has one try. Ask the sender for a new one.",
    );
  const spake2 = start("A", inputs);
  channel.send(spake2.share);
  const keys = spake2.finish(await channel.receive());
  if (!keys) throw wrong();
  channel.send(keys.confirmation);
  const response = await channel.receive();
  const secret = keys.confirm(response.subarray(0, CONFIRMATION_BYTES));
  if (!secret) throw wrong();
  try {
    const padded = await crypt("decrypt", secret, response.subarray(CONFIRMATION_BYTES));
    return cleanLink(new TextDecoder().decode(padded).replaceAll("\0", ""));
  } catch (cause) {
    throw new RivuletError("bad-link", "The code led to no valid link. Ask the sender for a new one.", {
      cause,
    });
  }
}

/** @throws RivuletError `bad-link`. */
export function padLink(link: string): Uint8Array {
  const bytes = utf8(cleanLink(link));
  if (bytes.length > LINK_BYTES)
    throw new RivuletError(
      "bad-link",
      `The link is longer than the ${LINK_BYTES} bytes that a code can carry.`,
    );
  return concatBytes([bytes, new Uint8Array(LINK_BYTES - bytes.length)]);
}

/** An http(s) URL without credentials, or else only the token: the sender may have put `javascript:` in front of it. */
function cleanLink(text: string): string {
  const { page = "", token } = readShareLink(text);
  const url = /^https?:\/\//i.test(page) ? parseUrl(page, page) : undefined;
  return url ? `${url.origin}${url.pathname}${url.search}#${token}` : token;
}

function start(role: "A" | "B", { code, randomBytes }: ExchangeInputs): Spake2 {
  return startSpake2({
    role,
    identities: ["rivulet code 1 receiver", "rivulet code 1 sender"],
    w: scalarOf(derive(utf8(writeCode(code)), "w", SCALAR_SEED_BYTES)),
    scalar: scalarOf(randomBytes(SCALAR_SEED_BYTES)),
  });
}

function derive(secret: Uint8Array, purpose: string, length: number): Uint8Array {
  return hkdf(sha256, secret, utf8("rivulet code 1"), utf8(purpose), length);
}

/** The key encrypts one message, so the nonce can be constant. */
async function crypt(way: "encrypt" | "decrypt", secret: Uint8Array, bytes: Uint8Array): Promise<Uint8Array> {
  const subtle = webCrypto();
  const key = await subtle.importKey("raw", unshared(derive(secret, "link", 32)), "AES-GCM", false, [way]);
  return new Uint8Array(await subtle[way]({ name: "AES-GCM", iv: new Uint8Array(12) }, key, unshared(bytes)));
}
