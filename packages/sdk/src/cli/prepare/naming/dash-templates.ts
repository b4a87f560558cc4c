import { posix } from "node:path";
import { decoded } from "../../../content/url-path.ts";
import { withoutQuery } from "../../../content/url-query.ts";

const TEMPLATE = /\s(?:media|initialization|index)\s*=\s*["']([^"']*\$[^"']*)["']/g;
const REPRESENTATION = /<Representation\s(?:[^<>]*\s)?id\s*=\s*["']([^"']*)["']/g;
const BASE_URL = /<BaseURL[^<>]*>([^<]*)/g;
const NUMBER = /\$(?:Number|SubNumber|Time|Bandwidth)(?:%\w+)?\$/;

/**
 * The files that the `SegmentTemplate`s of an MPD name.
 * @param paths of all files, sorted
 */
export function templatedPaths(mpd: string, folder: string, paths: readonly string[]): string[] {
  const captures = (pattern: RegExp) => [
    ...new Set(Array.from(mpd.matchAll(pattern), ([, one = ""]) => one.trim())),
  ];
  const [ids, bases] = [captures(REPRESENTATION), ["", ...captures(BASE_URL)]];
  const templates = captures(TEMPLATE).flatMap((template) =>
    (ids.length > 0 ? ids : [""]).map((id) => template.replaceAll("$RepresentationID$", () => id)),
  );
  const urls = templates.flatMap((template) => bases.map((base) => base + template));
  return [...new Set(urls.flatMap((url) => placesOf(url, folder)))].flatMap((template) => {
    const literals = template.split(NUMBER).map((literal) => decoded(literal).normalize());
    const pattern = new RegExp(`^${literals.map(RegExp.escape).join("\\d+")}$`);
    return withPrefix(paths, literals[0] ?? "").filter((path) => pattern.test(path));
  });
}

/** The site's folder may be served under any part of an absolute URL. */
function placesOf(url: string, folder: string): string[] {
  const path = withoutQuery(url);
  if (!/^(https?:)?\//i.test(path)) return [posix.join(folder, path)];
  return Array.from(path.matchAll(/\//g), ({ index }) => path.slice(index + 1));
}

function withPrefix(sorted: readonly string[], prefix: string): string[] {
  const firstFrom = (bound: string) => {
    let [low, high] = [0, sorted.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((sorted[middle] as string) < bound) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return sorted.slice(firstFrom(prefix), firstFrom(`${prefix}\uffff`));
}
