import { normalizePath } from "@rivulet/sdk/content";

/** An entry of a token's `streams` claim in the form that `covers` compares; undefined for an invalid one. */
export function readPrefix(text: unknown): string | undefined {
  return typeof text === "string" && !text.includes("*") ? comparable(text) : undefined;
}

/**
 * Whether a URL is one of the prefixes or lies below one. A prefix ends at a path segment: `/films/1` does not cover
 * `/films/12`. One with a query covers only itself, because a further parameter could override its own.
 */
export function covers(prefixes: readonly string[], text: string): boolean {
  const url = comparable(text);
  if (url === undefined) return false;
  return prefixes.some((prefix) => {
    if (url === prefix) return true;
    if (prefix.includes("?") || !url.startsWith(prefix)) return false;
    const rest = url.slice(prefix.length);
    return (prefix.endsWith("/") || /^[/?]/.test(rest)) && !/^[^?]*%(25)*(2f|5c)/i.test(rest);
  });
}

/** Whether some server would read a parent folder in this path: `..%2F`, `%252e%252e`, `..;`, or overlong UTF-8. */
export function mayLeaveFolder(path: string): boolean {
  let decoded = path;
  for (let round = 0; round < MAX_DECODINGS && ESCAPE.test(decoded); round++)
    decoded = decoded.replace(new RegExp(ESCAPE, "gi"), (_, hex) =>
      String.fromCharCode(Number.parseInt(hex, 16)),
    );
  if (ESCAPE.test(decoded) || /[\0\xc0\xc1]/.test(decoded)) return true;
  return PARENT.test(Buffer.from(decoded, "latin1").toString());
}

/** Servers drop all sorts of characters after `..`, or read them as a slash, but not a word: `...And More` is a name. */
const PARENT = /[/\\]\.\.(?![. ]*[\p{L}\p{N}])/u;
const ESCAPE = /%([0-9a-f]{2})/i;
const MAX_DECODINGS = 3;

function comparable(text: string): string | undefined {
  if (!/^https?:\/\//i.test(text) || !URL.canParse(text)) return undefined;
  const { origin, pathname, search, username, password } = new URL(text);
  if (username !== "" || password !== "" || mayLeaveFolder(pathname)) return undefined;
  return origin + normalizePath(pathname) + search;
}
