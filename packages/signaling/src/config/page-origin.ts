import { originText, type ReadText } from "./option-kinds.ts";

/**
 * A page's origin as browsers write it in the Origin header. One `*` may stand for any part of the host. Browsers send an
 * origin for the pages of apps and extensions too, such as `capacitor://localhost`, where `URL` has none.
 */
export const pageOrigin: ReadText = (text) => {
  const origin = originText(text) ?? appOrigin(text);
  return origin !== undefined && origin.split("*").length <= 2 ? origin : undefined;
};

function appOrigin(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const { origin, protocol, host } = new URL(text);
  const written = `${protocol}//${host}`;
  const hasMore = text.replace(/\/$/, "").toLowerCase() !== written.toLowerCase();
  return origin !== "null" || host === "" || hasMore ? undefined : written;
}

/** A scheme, the longest DNS name and a port. */
const MAX_ORIGIN_LENGTH = 300;

/**
 * The site of a request with this `Origin` header: a normalized origin, "" without the header (a program), or "null" for
 * a sandboxed frame, a local file, and whatever is no origin.
 */
export function siteOf(header: string | undefined): string {
  if (header === undefined) return "";
  if (header.length > MAX_ORIGIN_LENGTH || header.includes("*")) return "null";
  return pageOrigin(header) ?? "null";
}

/** A list of origins, as `pageOrigin` returns them. */
export class PageOriginList {
  readonly #exact = new Set<string>();
  /** Origins with a `*`: what is before and after it. */
  readonly #patterns: (readonly [before: string, after: string])[] = [];

  constructor(origins: readonly string[]) {
    for (const origin of origins) {
      const [before = "", after] = origin.split("*");
      if (after === undefined) this.#exact.add(origin);
      else this.#patterns.push([before, after]);
    }
  }

  /** An empty list means that pages of all origins are allowed. */
  get isEmpty(): boolean {
    return this.#exact.size + this.#patterns.length === 0;
  }

  has(origin: string): boolean {
    return (
      this.#exact.has(origin) ||
      this.#patterns.some(
        ([before, after]) =>
          origin.length > before.length + after.length && origin.startsWith(before) && origin.endsWith(after),
      )
    );
  }
}
