import { decoded } from "./url-path.ts";

/** The names in a URL's query, decoded; of a parameter without `=` its whole text. */
export function parameterNames(url: string): string[] {
  return [...new Set(split(url).parameters.map(nameOf))];
}

export function withoutQuery(url: string): string {
  return url.replace(/\?.*/s, "");
}

/** The URL without its fragment and these query parameters. The others stay as they are written, in their order. */
export function withoutParameters(url: string, isDropped: (name: string, value: string) => boolean): string {
  const { start, parameters } = split(url);
  const kept = parameters.filter((one) => !isDropped(nameOf(one), one.replace(/^[^=]*=?/, "")));
  return kept.length > 0 ? `${start}?${kept.join("&")}` : start;
}

function split(url: string): { readonly start: string; readonly parameters: readonly string[] } {
  const [, start = "", query = ""] = /^([^?#]*)\??([^#]*)/.exec(url) ?? [];
  return { start, parameters: query.split("&").filter(Boolean) };
}

function nameOf(parameter: string): string {
  return decoded(parameter.replace(/=.*/s, ""));
}
