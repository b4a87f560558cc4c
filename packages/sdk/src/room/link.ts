import { fromBase64Url, toBase64Url } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { pageUrl, parseUrl } from "../platform/urls.ts";

/*
 * The token behind a link's `#`, which browsers send to no server: 18 bytes in base64url.
 *
 *   0x20 | secret (16) | check (1): all bytes add up to a multiple of 256
 *
 * Without the check a mistyped link would lead to an empty room, and nobody would know why.
 */
const VERSION = 0x20;
const TOKEN_BYTES = 18;

/** A link that somebody opened or pasted. */
export interface RoomLink {
  /** The 24 characters behind the `#`. */
  readonly token: string;
  /** The URL in front of the `#`; undefined when only the token was given. */
  readonly page: string | undefined;
}

/**
 * A link to a new room, on this page by default. Where there is no page, only the token.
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
 * Finds the link in a text from a mail or a chat.
 * @throws RivuletError `bad-link`.
 */
export function readRoomLink(text: string): RoomLink {
  const joined = String(text).replaceAll("%23", "#").replace(BREAKS, "");
  for (const { 1: token = "", index } of joined.matchAll(TOKENS)) {
    const bytes = fromBase64Url(token);
    if (bytes?.[0] === VERSION && sumOf(bytes) === 0)
      return { token, page: /https?:\/\/\S*$/i.exec(joined.slice(0, index))?.[0] };
  }
  throw new RivuletError(
    "bad-link",
    /(^|#)E[\w-]{43}/.test(joined)
      ? "The link leads to shared files, not to a room: open it on its own page."
      : "The room's link is incomplete or mistyped: copy all of it, with the 24 characters behind its #.",
  );
}

function sumOf(bytes: Uint8Array): number {
  return bytes.reduce((sum, byte) => sum + byte, 0) % 256;
}
