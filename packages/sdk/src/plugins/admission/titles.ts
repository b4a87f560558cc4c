import type { ContentId } from "../../base/ids.ts";
import type { SwarmTitle } from "../../client/admission/guarded-tracker.ts";
import type { ManifestFile } from "../../client/manifest/manifest-loader.ts";
import type { ServiceOffer } from "../../client/media/service-offer.ts";
import type { CheckedOptions } from "../../client/options.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import { canonicalUrl } from "../../content/stream-urls.ts";

interface Naming {
  readonly options: Pick<CheckedOptions, "signal" | "ignoreQuery" | "ignorePath">;
  readonly offer: Pick<ServiceOffer, "for">;
}

/** What a swarm of these contents stands for: a manifest, a title or a track. Undefined for a file swarm. */
export function titleOf(
  swarm: ContentId,
  contents: readonly OpenManifest[],
  naming: Naming,
): SwarmTitle | undefined {
  const own = contents.find(({ manifest }) => manifest.content === swarm);
  if (own) return { url: urlToAllow(own.file, naming), admits: [swarm] };
  const url = contents.map(({ meeting }) => meeting?.names.get(swarm)).find(Boolean);
  const admits = contents
    .filter(({ meeting }) => meeting?.title === swarm)
    .map(({ manifest }) => manifest.content);
  return url === undefined ? undefined : { url, admits };
}

/** The URL that a token has to allow for a manifest: its own, or for one of the service that of what it lists. */
export function urlToAllow(
  { url: manifest, isBesidePlaylist }: Pick<ManifestFile, "url" | "isBesidePlaylist">,
  { options, offer }: Naming,
): string {
  const canonical = (url: string) => canonicalUrl(options)(canonicalUrl(offer.for(url) ?? options)(url));
  // The playlist's query only admits this viewer to the folder.
  if (isBesidePlaylist) return canonical(manifest.replace(/[?#].*/s, ""));
  if (!isOfService(manifest, options.signal)) return canonical(manifest);
  const [first = "", ...others] = new URL(manifest).searchParams.getAll("url").map(canonical);
  let common = first;
  while (common !== "" && others.some((url) => !url.startsWith(common) || !common.endsWith("/")))
    common = common.replace(/[^/]*\/?$/, "");
  return common;
}

/** Whether a URL is a request to the signaling server's manifest service, which may share its host with the site. */
export function isOfService(url: string, signal: string): boolean {
  const { origin, pathname, searchParams } = new URL(url);
  if (origin !== new URL(signal.replace(/^ws/, "http")).origin) return false;
  return pathname.endsWith("/manifest")
    ? searchParams.has("url")
    : pathname.endsWith("/segments") && searchParams.has("playlist");
}
