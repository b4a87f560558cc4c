import type { GivenOptions } from "../../client/options.ts";
import { findOrigin } from "../../content/origin-patterns.ts";
import { privateHeader } from "../../platform/origin/personal.ts";
import type { ManifestServiceInfo } from "../../protocol/signaling/index.ts";
import { isListedIn } from "../../segments/exclusions.ts";

/**
 * The header that keeps a shared cache from passing a segment on (RFC 9111 §3). Many origins send `no-store` with what is the
 * same for all, so it counts only where cookies may have selected the bytes.
 */
export function privateSegmentHeader(headers: Headers, mayCarryCookies: boolean): string | undefined {
  const isNoStore = mayCarryCookies && /no-store/i.test(headers.get("cache-control") ?? "");
  return privateHeader(headers) ?? (isNoStore ? "Cache-Control: no-store" : undefined);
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
