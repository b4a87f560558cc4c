import { keyOf, parseUrl } from "../../platform/urls.ts";

/** What a server may read as a parent folder, though URL parsers do not: `/..%2F`, `%5C%252e%252e`, `/..;`. */
const PARENT = /^[^?]*(\/|%(25)*(2f|5c))(\.|%(25)*2e){2}(?![. ]*\w)/i;

/** Whether a URL is below one of `seedWatched`'s prefixes. Each ends at a path segment: `/films/1` does not cover `/films/12`. */
export function isBelowPrefixes(prefixes: readonly string[], url: string, pageUrl: string): boolean {
  const key = keyOf(url);
  const covers = (text: string) => {
    const href = parseUrl(text, pageUrl)?.href;
    const prefix = href && keyOf(href);
    if (!prefix || !key.startsWith(prefix)) return false;
    return prefix.endsWith("/") || /^([/?]|$)/.test(key.slice(prefix.length));
  };
  return prefixes.some(covers) && !PARENT.test(key);
}
