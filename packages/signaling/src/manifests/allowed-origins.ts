import { isBelowBase, MAX_PATH_LENGTH, normalizePath } from "@rivulet/sdk/content";
import { type Failure, failed } from "./failure.ts";

/** The operator's allowlist against SSRF. Nothing else is ever fetched. */
export class AllowedOrigins {
  readonly #origins: ReadonlySet<string>;

  /** `origins`: as `URL.origin` writes them. */
  constructor(origins: readonly string[]) {
    this.#origins = new Set(origins);
  }

  /** Reads a URL, absolute or relative to another, without its fragment. */
  read(text: string, relativeTo?: URL): AllowedUrl | Failure {
    if (!URL.canParse(text, relativeTo))
      return failed("url-malformed", `${quoted(text)} is not an absolute URL.`);
    const url = new URL(text, relativeTo);
    url.hash = "";
    if (url.username !== "" || url.password !== "")
      return failed("url-malformed", "A URL must not contain a user name or a password.");
    if (!this.#origins.has(url.origin))
      return failed(
        "resource-origin-not-allowed",
        `${quoted(url.origin)} is not in the server's --origins: scheme, host and port must match.`,
      );
    return { type: "allowed", url };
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
