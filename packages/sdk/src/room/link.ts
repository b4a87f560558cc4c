import { fromBase64Url, toBase64Url } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { pageUrl, parseUrl } from "../platform/urls.ts";

/*
 * The token in an invite URL's fragment, which browsers send to no server: 18 bytes in base64url.
 *
 *   0x20 | secret (16) | check (1): all bytes add up to a multiple of 256
 *
 * Without the check a mistyped link would lead to an empty room, and nobody would know why.
 */
const VERSION = 0x20;
const TOKEN_BYTES = 18;

/** A parsed invite URL. */
export interface RoomLink {
  /** The 24 characters after the `#`. */
  readonly token: string;
  /** The URL in front of the `#`; undefined when only the token was given. */
  readonly page: string | undefined;
}

/**
 * Creates the invite URL of a new room, on this page by default. Without a page, returns only the token.
 * @throws RivuletError `bad-option`.
 */
export function newRoomLink(page: string | undefined = globalThis.location?.href): string {
  const bytes = crypto.getRandomValues(new Uint8Array(TOKEN_BYTES));
  bytes[0] = VERSION;
  bytes[TOKEN_BYTES - 1] = -sumOf(bytes.subarray(0, -1));
  const token = toBase64Url(bytes);
  // Chats take a last `-` or `_` for punctuation, and leave it out of the link.
  if (/[-_]$/.test(token)) return newRoomLink(page);
  if (page === undefined) return token;
  const url = parseUrl(page, pageUrl());
  if (!url) throw new RivuletError("bad-option", `\`page\` must be a URL, not ${JSON.stringify(page)}.`);
  url.hash = token;
  return url.href;
}

/** What mails and chats put into long words: line breaks with the marks of a quotation, characters without width. */
const BREAKS = /=?[\r\n]+[\s>]*|[\u00ad\u200b-\u200f\u2060]/g;
const TOKENS = /(?:#|^\W*)(I[\w-]{23})/g;

/**
 * Parses an invite URL, also within text pasted from an email or a chat.
 * @throws RivuletError `bad-link`.
 */
export function readRoomLink(text: string): RoomLink {
  const link = findRoomLink(text);
  if (link) return link;
  throw new RivuletError(
    "bad-link",
    /(^|#)E[\w-]{43}/.test(joinLines(text))
      ? "This is a share URL, not a room's invite URL: open it on its own page."
      : "The invite URL is incomplete or mistyped: copy all of it, including the 24 characters after its #.",
  );
}

export function findRoomLink(text: string): RoomLink | undefined {
  const joined = joinLines(text);
  for (const { 1: token = "", index } of joined.matchAll(TOKENS)) {
    const bytes = fromBase64Url(token);
    if (bytes?.[0] === VERSION && sumOf(bytes) === 0)
      return { token, page: /https?:\/\/\S*$/i.exec(joined.slice(0, index))?.[0] };
  }
  return undefined;
}

function joinLines(text: string): string {
  return String(text).replaceAll("%23", "#").replace(BREAKS, "");
}

function sumOf(bytes: Uint8Array): number {
  return bytes.reduce((sum, byte) => sum + byte, 0) % 256;
}
