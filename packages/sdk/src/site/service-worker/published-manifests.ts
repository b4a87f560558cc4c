import { toHex } from "../../base/bytes.ts";
import type { ManifestVersion } from "../../client/manifest/manifest-index.ts";
import { fetchNetwork } from "./network.ts";

/** By URL. Concurrent validations share a request; its result is not reused, as a rollback may come at any time. */
const pending = new Map<string, Promise<string | undefined>>();

/** Whether the origin serves this version of a manifest now. Usually that costs a 304. */
export async function isPublished({ url, content }: ManifestVersion): Promise<boolean> {
  const hashing =
    pending.get(url) ??
    hashOf(url)
      .catch(() => undefined)
      .finally(() => pending.delete(url));
  pending.set(url, hashing);
  return (await hashing) === content;
}

/** Manifests with `no-store`, which the HTTP cache cannot revalidate. */
const uncached = new Map<string, { readonly etag: string; readonly content: string }>();

async function hashOf(url: string): Promise<string> {
  const known = uncached.get(url);
  const response = await fetchNetwork(url, {
    cache: "no-cache",
    headers: known ? { "if-none-match": known.etag } : {},
  });
  if (known && response.status === 304) return known.content;
  const content = toHex(new Uint8Array(await crypto.subtle.digest("SHA-256", await response.arrayBuffer())));
  const etag = response.headers.get("etag");
  if (etag && /no-store/i.test(response.headers.get("cache-control") ?? ""))
    uncached.set(url, { etag, content });
  return content;
}

/** Whether the origin has a file that is not HTML; undefined while it fails. Many hosts send the home page for a missing one. */
export async function isServed(url: string): Promise<boolean | undefined> {
  const response = await fetchNetwork(url, { method: "HEAD", cache: "no-store" }).catch(() => undefined);
  if (response?.ok) return !response.headers.get("content-type")?.startsWith("text/html");
  return response?.status === 404 || response?.status === 410 ? false : undefined;
}
