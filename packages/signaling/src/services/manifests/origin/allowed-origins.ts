import { findOrigin, isBelowBase, MAX_PATH_LENGTH, normalizePath } from "@rivulet/sdk/content";
import { mayLeaveFolder } from "../../../admission/url-prefixes.ts";
import { type Failure, failed } from "../common/failure.ts";
import { quoted, stripQuery } from "../common/quoting.ts";
import type { Mapped, Mapping } from "./origin-map.ts";

const LOOPBACK = /^(localhost|127\.0\.0\.1|\[::1\])$/;
const MAX_NAMED_PREFIXES = 5;

/** The operator's allowlist against SSRF. Nothing else is ever fetched. */
export class AllowedOrigins {
  readonly #origins: readonly string[];
  /** The longest prefix first. */
  readonly #mappings: readonly Mapping[];
  readonly #canonicalPrefixes: readonly string[];
  readonly #canonical: (url: string) => string;
  /** A request needs it several times, and a canonical form is costly. */
  readonly #mapped = new WeakMap<URL, Mapped | undefined>();

  /** `origins`: see `findOrigin`. `canonical`: see `canonicalizer`. */
  constructor(
    origins: readonly string[],
    mappings: readonly Mapping[] = [],
    canonical = (url: string) => url,
  ) {
    this.#origins = origins;
    this.#mappings = mappings.toSorted((a, b) => b.prefix.length - a.prefix.length);
    this.#canonicalPrefixes = this.#mappings.map(({ prefix }) => canonical(prefix));
    this.#canonical = canonical;
  }

  /** True where nothing is downloaded from a public origin. */
  get areAllMapped(): boolean {
    return this.#origins.length === 0;
  }

  /** The URL must not be changed afterwards. */
  mapped(url: URL): Mapped | undefined {
    if (this.#mappings.length === 0) return undefined;
    if (!this.#mapped.has(url)) this.#mapped.set(url, this.#findMapping(url));
    return this.#mapped.get(url);
  }

  /** What has slots of its own: a mapped folder, or an origin. The hosts below a wildcard count as one, since clients choose them. */
  sourceOf(url: URL): string {
    const mapping = this.mapped(url)?.mapping;
    return mapping?.type === "folder"
      ? mapping.prefix
      : (findOrigin(this.#origins, url.origin) ?? url.origin);
  }

  /** Whether the operator has named this place in a mapping, on either side. It may then have a private address. */
  isNamedInMap(url: URL): boolean {
    return this.mapped(url) !== undefined || this.#targetOf(url) !== undefined;
  }

  #findMapping(url: URL): Mapped | undefined {
    if (mayLeaveFolder(url.pathname)) return undefined;
    const name = this.#canonical(url.href);
    // Removing an ignored part can form a `..`.
    if (mayLeaveFolder(stripQuery(name))) return undefined;
    const at = this.#canonicalPrefixes.findIndex((prefix) => name.startsWith(prefix));
    const mapping = this.#mappings[at];
    return mapping && { mapping, rest: name.slice(this.#canonicalPrefixes[at]?.length) };
  }

  #targetOf(url: URL): Mapping | undefined {
    if (mayLeaveFolder(url.pathname)) return undefined;
    return this.#mappings.find((one) => one.type === "url" && url.href.startsWith(one.url));
  }

  /** Reads a URL, absolute or relative to another, without its fragment. */
  read(text: string, relativeTo?: URL): AllowedUrl | Failure {
    if (!URL.canParse(text, relativeTo))
      return failed("url-malformed", `${quoted(text)} is not an absolute URL.`);
    const url = new URL(text, relativeTo);
    url.hash = "";
    return this.check(url);
  }

  /** As `read`, for the target of a redirect. One from a mapping's target may also stay within that target. */
  redirected(location: string, from: URL): AllowedUrl | Failure {
    const read = this.read(location, from);
    if (read.type === "allowed" || read.code !== "resource-origin-not-allowed") return read;
    const url = new URL(location, from);
    const target = this.#targetOf(from);
    return target && target === this.#targetOf(url) ? { type: "allowed", url } : read;
  }

  /** As `read`, for a URL without a fragment. */
  check(url: URL): AllowedUrl | Failure {
    if (url.username !== "" || url.password !== "")
      return failed("url-malformed", "A URL must not contain a user name or a password.");
    if (findOrigin(this.#origins, url.origin) || this.mapped(url)) return { type: "allowed", url };
    const prefixes = this.#mappings
      .map(({ prefix }) => prefix)
      .filter((prefix) => prefix.startsWith(`${url.origin}/`));
    const refusal = (why: string) => failed("resource-origin-not-allowed", `${quoted(url.origin)} ${why}`);
    if (prefixes.length === 0)
      return refusal("is not in the server's --origins: scheme, host and port must match.");
    const why = "is mapped, but this path is below no prefix of --origin-map";
    const forOwner = refusal(
      `${why}, which has ${prefixes.slice(0, MAX_NAMED_PREFIXES).map(quoted).join(", ")}.`,
    );
    // A path may be all that protects an unlisted video.
    return LOOPBACK.test(url.hostname)
      ? forOwner
      : { ...refusal(`${why}; the server's log has those.`), forOwner: forOwner.message };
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
