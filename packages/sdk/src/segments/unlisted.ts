import { RivuletError } from "../base/errors.ts";
import { serviceMessageOf } from "../client/manifest/manifest-loader.ts";
import type { Advice } from "../protocol/advice/causes.ts";
import { asProblem } from "../protocol/advice/problems.ts";
import { notMapped, serviceOff, serviceRefused } from "../protocol/advice/server-advice.ts";
import type { ManifestServiceInfo } from "../protocol/signaling/index.ts";

/** Fewer may be the first segments, which load before any manifest, or a short advert. */
const MIN_UNLISTED = 5;

/** Notices when most segments of one stream are unlisted. */
export class UnlistedCount {
  readonly #min: number;
  #listed = 0;
  #unlisted = 0;

  constructor(min = MIN_UNLISTED) {
    this.#min = min;
  }

  get isMostlyUnlisted(): boolean {
    return this.#unlisted >= this.#min && this.#unlisted > this.#listed;
  }

  add(isListed: boolean): void {
    if (isListed) this.#listed++;
    else this.#unlisted++;
  }
}

function unlisted(why: string, cause?: unknown): RivuletError {
  const message = `Most of the player's segments are not listed, so they come from the origin. ${why}`;
  return new RivuletError("segments-unlisted", message, { cause });
}

/** A query may be a credential. */
function shown(url: string): string {
  return url.replace(/\?.*/s, "?…");
}

/** See `OpenManifest`. */
interface SearchedManifest {
  readonly file: { readonly url: string };
  readonly manifest: { readonly live?: unknown };
}

/** `manifests`: those that were searched for the segment. */
export function notListed(url: string, manifests: readonly SearchedManifest[]): RivuletError {
  const [open] = manifests;
  if (!open)
    return unlisted(
      "The page has no manifest: set `manifest`, or pass `playback.playlist` with each request.",
    );
  const missing = `${shown(open.file.url)} does not list ${shown(url)}`;
  const rules = "If its URL has a session name or a token, set `ignorePath` or `ignoreQuery`";
  return unlisted(
    open.manifest.live
      ? `${missing} in time. Check that its publisher runs. ${rules}.`
      : `${missing}. Generate the manifest again. ${rules}; for another host, \`mirrors\`.`,
  );
}

interface SearchedSegment {
  readonly manifest: string;
  readonly segment: string;
}

/** The manifest of a playlist did not load. `service`: what the signaling server offers for other hosts. */
export function notFound(
  searched: SearchedSegment,
  error: RivuletError,
  service?: ManifestServiceInfo,
): RivuletError {
  const isBesidePlaylist = new URL(searched.manifest).pathname.endsWith("/rivulet.json");
  return isBesidePlaylist ? notBesidePlaylist(searched, error, service) : refused(error);
}

/** As `notFound`, for the rivulet.json beside a playlist. */
export function notBesidePlaylist(
  { manifest, segment }: SearchedSegment,
  error: RivuletError,
  service?: ManifestServiceInfo,
): RivuletError {
  const isMissing = error.code === "manifest-unreachable" || error.code === "manifest-malformed";
  if (!isMissing) return unlisted(error.message, error);
  return asProblem("segments-unlisted", notHashed(manifest, segment, service), error);
}

/** The signaling server does not read from the host of this playlist, nor from that of its segment. */
export function notHashed(
  playlist: string,
  segment: string,
  service: ManifestServiceInfo | undefined,
): Advice {
  const { href } = new URL(".", playlist);
  const folder = segment.startsWith(href) ? href : new URL(".", segment).href;
  return service ? notMapped(folder, service) : serviceOff(folder);
}

/** The origin gives this viewer other bytes than those that are listed. */
export function otherBytes(url: string): RivuletError {
  return new RivuletError(
    "segments-differ",
    `The origin sent this viewer other bytes for ${shown(url)} than the manifest service got, so this stream comes from the origin until a segment matches. ` +
      "Segments that differ by cookie, by region or with each request cannot be shared: make them the same for all, or exclude them.",
  );
}

export function mustMatch(): RivuletError {
  return unlisted(
    'The manifest service lists them without their signatures, which `mediaQuery: "match"` forbids.',
  );
}

/** A request to the manifest service failed. */
export function refused(error: RivuletError): RivuletError {
  const { cause, message } = error;
  if (error.code !== "manifest-unreachable") return unlisted(message, error);
  if (cause instanceof Response)
    return asProblem("segments-unlisted", serviceRefused(cause.status, serviceMessageOf(cause)), error);
  return unlisted(
    "The manifest service is unreachable. Allow its https: URL in the CSP's connect-src, and forward /segments and /manifest to it.",
    error,
  );
}
