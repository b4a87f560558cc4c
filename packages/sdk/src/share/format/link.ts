import { fromBase64Url, toBase64Url } from "../../base/bytes.ts";
import { lastOf } from "../../base/compat.ts";
import { RivuletError } from "../../base/errors.ts";

/** The fragment of a share URL, which browsers do not send to any server. */
export interface ShareToken {
  /** Random bytes, known only to people with the link. */
  readonly secret: Uint8Array;
  /** The first bytes of the SHA-256 of the sender's public key: nobody else can sign the list of files. */
  readonly keyPrint: Uint8Array;
  readonly needsPassword: boolean;
}

export const LINK_SECRET_BYTES = 16;
/** The first byte has the version, 1, in its upper half and flags in its lower half. */
const VERSION = 0x10;
const NEEDS_PASSWORD = 0x01;
const TOKEN = /^[\w-]{44}$/;

/** Returns 44 characters. */
export function writeShareToken({ secret, keyPrint, needsPassword }: ShareToken): string {
  return toBase64Url(Uint8Array.of(VERSION | (needsPassword ? NEEDS_PASSWORD : 0), ...secret, ...keyPrint));
}

/** Chats and mail clients take a last `-` or `_` for punctuation, and leave it out of the link. */
export function endsInPunctuation(token: ShareToken): boolean {
  return /[-_]$/.test(writeShareToken(token));
}

/** @throws RivuletError `bad-link`. */
export function readShareToken(text: string): ShareToken {
  const bytes = TOKEN.test(text) ? fromBase64Url(text) : undefined;
  if (!bytes) throw badLink("is incomplete or mistyped: copy all of it");
  const head = bytes[0] as number;
  if ((head & 0xf0) !== VERSION || (head & 0x0e) !== 0)
    throw badLink("was made by a later version: reload the page");
  return {
    secret: bytes.slice(1, 1 + LINK_SECRET_BYTES),
    keyPrint: bytes.slice(1 + LINK_SECRET_BYTES),
    needsPassword: (head & NEEDS_PASSWORD) !== 0,
  };
}

/** A share URL that a user opened or pasted. */
export interface ShareLink {
  /** The URL's fragment, without the `#`. */
  readonly token: string;
  readonly needsPassword: boolean;
  /** The URL in front of the `#`; undefined when only the token was given. */
  readonly page: string | undefined;
}

const TOKEN_AMONG_WORDS = /(?:^|[^\w/-])([\w-]{44})(?![\w-])/;

/**
 * Extracts the share URL from pasted text, despite quotes, punctuation and line breaks.
 * @throws RivuletError `bad-link`.
 */
export function readShareLink(text: string): ShareLink {
  const [head = "", ...tails] = text.replace(/%23/g, "#").split("#");
  // Another `#` may come first, as in "our plan #5".
  const at = tails.findIndex((tail) => tokenIn(tail) !== undefined);
  const token =
    tails.length === 0 ? (tokenIn(head) ?? TOKEN_AMONG_WORDS.exec(head)?.[1]) : tokenIn(tails[at] ?? "");
  if (token === undefined) throw incomplete(lastOf(tails) ?? head);
  const { needsPassword } = readShareToken(token);
  return { token, needsPassword, page: pageIn([head, ...tails][at] ?? "") };
}

/** Quotes and white space, as browsers write them in the address of a page. */
const ESCAPES = /(?:%[\da-f]{2})+/gi;
/** Line breaks of a mail, with the marks of a quotation at the start of the next line. */
const LINE_BREAKS = /=?[\r\n]+[\s>]*/g;
/** White space, and characters without width that some chats insert into long words. */
const BLANKS = /[\s\u00ad\u200b-\u200f\u2060\ufeff]+/g;
const TOKEN_FIRST = /^[\w-]{44}(?![a-z\d])/i;
const ONLY_TOKEN = /^[\w-]{44}[\W_]*$/;
/** In an app with a hash router, the token is in the route's query. */
const ROUTE = /^!?\/\S*?[?&]share=/;

function tokenIn(tail: string): string | undefined {
  const text = tail.replace(ROUTE, "").replace(ESCAPES, " ").replace(LINE_BREAKS, " ").replace(/^\s+/, "");
  if (TOKEN_FIRST.test(text)) return text.slice(0, 44);
  // White space may end the token or interrupt it. It interrupts it only if nothing follows the 44 characters.
  const joined = text.replace(BLANKS, "");
  return ONLY_TOKEN.test(joined) ? joined.slice(0, 44) : undefined;
}

function pageIn(text: string): string | undefined {
  const joined = text.replace(LINE_BREAKS, "").trim();
  const [url] = /https?:\/\/\S*$/i.exec(joined) ?? [];
  return url ?? (joined.replace(/^[^\w/]+/, "") || undefined);
}

function incomplete(tail: string): RivuletError {
  const [{ length }] = /^[\w-]*(?![\w:-])/.exec(tail.replace(ROUTE, "").trim()) ?? [""];
  return badLink(
    length > 0 && length < 44
      ? `was cut off after ${length} of the 44 characters that follow its #: copy all of it`
      : "is incomplete or mistyped: copy all of it",
  );
}

function badLink(why: string): RivuletError {
  return new RivuletError("bad-link", `The link ${why}.`);
}
