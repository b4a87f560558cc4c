import { originText, type ReadText } from "./option-kinds.ts";

/** What Chromium sends for every `file:` page that may read local files, such as a packaged TV app. Others send `null`. */
export const FILE_ORIGIN = "file://";

/**
 * A page's origin as browsers write it in the Origin header. One `*` may stand for any part of the host. Browsers send an
 * origin for the pages of apps and extensions too, such as `capacitor://localhost`, where `URL` has none.
 */
export const pageOrigin: ReadText = (text) => {
  if (text.toLowerCase() === FILE_ORIGIN) return FILE_ORIGIN;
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
 * a sandboxed frame, an ordinary local file, and whatever is no origin.
 */
export function siteOf(header: string | undefined): string {
  if (header === undefined) return "";
  if (header.length > MAX_ORIGIN_LENGTH || header.includes("*")) return "null";
  return pageOrigin(header) ?? "null";
}

/** A list of origins, as `pageOrigin` returns them. */
export class PageOriginList {
  /** An empty list means that pages of all origins are allowed. */
  readonly isEmpty: boolean;
  readonly #pattern: RegExp;

  constructor(origins: readonly string[]) {
    const sources = origins.map((origin) => origin.replace(/[^\w*]/g, "\\$&").replace("*", ".+"));
    this.isEmpty = origins.length === 0;
    this.#pattern = new RegExp(`^(?:${sources.join("|")})$`);
  }

  has(origin: string): boolean {
    return !this.isEmpty && this.#pattern.test(origin);
  }
}
