import { isBelowBase, MAX_PATH_LENGTH, normalizePath } from "@rivulet/sdk/content";
import { mayLeaveFolder } from "../../admission/url-prefixes.ts";
import type { OriginMapping } from "../../config/origin-mapping.ts";
import { type Failure, failed } from "./failure.ts";

/** The operator's allowlist against SSRF. Nothing else is ever fetched. */
export class AllowedOrigins {
  readonly #origins: ReadonlySet<string>;
  /** The longest prefix first. */
  readonly #mappings: readonly OriginMapping[];
  readonly #canonical: (url: string) => string;

  /** `origins`: as `URL.origin` writes them. `canonical`: see `canonicalizer`. */
  constructor(
    origins: readonly string[],
    mappings: readonly OriginMapping[] = [],
    canonical = (url: string) => url,
  ) {
    this.#origins = new Set(origins);
    this.#mappings = [...mappings].sort((a, b) => b.prefix.length - a.prefix.length);
    this.#canonical = canonical;
  }

  /** The mapping that a public URL is below, and the rest of its canonical form. */
  mapped(url: URL): { readonly mapping: OriginMapping; readonly rest: string } | undefined {
    if (this.#mappings.length === 0 || mayLeaveFolder(url.pathname)) return undefined;
    const name = this.#canonical(url.href);
    // Removing an ignored part can form a `..`.
    if (mayLeaveFolder(name.replace(/\?.*/s, ""))) return undefined;
    for (const mapping of this.#mappings) {
      const prefix = this.#canonical(mapping.prefix);
      if (name.startsWith(prefix)) return { mapping, rest: name.slice(prefix.length) };
    }
    return undefined;
  }

  /** Whether the operator has named this place in a mapping, on either side. It may then have a private address. */
  isNamedInMap(url: URL): boolean {
    const isTarget = (one: OriginMapping) => one.type === "url" && url.href.startsWith(one.url);
    return this.mapped(url) !== undefined || (this.#mappings.some(isTarget) && !mayLeaveFolder(url.pathname));
  }

  /** Reads a URL, absolute or relative to another, without its fragment. */
  read(text: string, relativeTo?: URL): AllowedUrl | Failure {
    if (!URL.canParse(text, relativeTo))
      return failed("url-malformed", `${quoted(text)} is not an absolute URL.`);
    const url = new URL(text, relativeTo);
    url.hash = "";
    if (url.username !== "" || url.password !== "")
      return failed("url-malformed", "A URL must not contain a user name or a password.");
    if (this.#origins.has(url.origin) || this.mapped(url)) return { type: "allowed", url };
    const hasOthers = this.#mappings.some(({ prefix }) => prefix.startsWith(`${url.origin}/`));
    return failed(
      "resource-origin-not-allowed",
      hasOthers
        ? `${quoted(url.origin)} is not in the server's --origins, and this path is below no prefix of --origin-map.`
        : `${quoted(url.origin)} is not in the server's --origins: scheme, host and port must match.`,
    );
  }
}

interface AllowedUrl {
  readonly type: "allowed";
  readonly url: URL;
}

/**
 * The path under which a manifest lists a URL, relative to the root of its origin. Undefined for a URL that no manifest
 * may list: the root itself, a path with an empty first segment, or one that is too long.
 */
export function listedPath({ pathname, search }: URL): string | undefined {
  const path = normalizePath(pathname.slice(1)) + search;
  return path.length <= MAX_PATH_LENGTH && isBelowBase(path) ? path : undefined;
}

const MAX_QUOTED_CHARACTERS = 200;

/** Untrusted text for a message: on one line, and short. */
export function quoted(text: string): string {
  return JSON.stringify(
    text.length > MAX_QUOTED_CHARACTERS ? `${text.slice(0, MAX_QUOTED_CHARACTERS)}…` : text,
  );
}
