import type { GivenOptions } from "../../client/options.ts";
import { isListedIn } from "../../client/segments/exclusions.ts";
import { findOrigin } from "../../content/origin-patterns.ts";
import type { ManifestServiceInfo } from "../../protocol/signaling/index.ts";

/**
 * The header by which a response may differ between viewers, so that a shared cache must not pass it on (RFC 9111 §3, §4.1).
 * Many origins send `no-store` with what is the same for all, so it counts only where cookies may have selected the bytes.
 */
export function privateHeader(headers: Headers, mayCarryCookies: boolean): string | undefined {
  const find = (name: string, values: string) => {
    const value = new RegExp(`(?:^|,)\\s*(${values})\\s*(?:,|$)`, "i").exec(headers.get(name) ?? "")?.[1];
    return value && `${name}: ${value}`;
  };
  return (
    find("Cache-Control", mayCarryCookies ? "private|no-store" : "private") ??
    find("Vary", "cookie|authorization|\\*")
  );
}

export function mayCarryCookies(
  url: string,
  credentials: RequestCredentials | undefined,
  pageUrl: string,
): boolean {
  return credentials === "include" || (credentials !== "omit" && pageUrl.startsWith(new URL("/", url).href));
}

/** Whether the owner has declared that all viewers of a segment get the same bytes, whatever its headers say. */
export function sharesPrivate(
  url: string,
  { authHeaders, shareBehindLogin }: Pick<GivenOptions, "authHeaders" | "shareBehindLogin">,
  service: ManifestServiceInfo | undefined,
): boolean {
  const needsToken = service?.requiresToken && findOrigin(service.origins, new URL(url).origin);
  return Boolean(authHeaders || shareBehindLogin || needsToken) || isListedIn(service, "sharePrivate", url);
}
