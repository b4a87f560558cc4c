import { canonicalUrl, type IgnoreRules, NO_RULES, withoutSession } from "../../content/stream-urls.ts";
import { warnOfThrow } from "../../platform/console.ts";
import type { GivenOptions } from "../options.ts";
import type { Playback } from "../playback.ts";

/** `name=value` in a path or query, where the value is long and has letters and digits, as a token does. */
export const TOKEN = /([/?&])([\w-]+)=(?=[^/?&]*\d)(?=[^/?&]*[a-z])[^/?&]{12,}/i;

/** Viewers whose playlist and segments all have their own token never meet. Both names are canonical. */
export function hasOwnTokens(title: string, segment: string): boolean {
  return TOKEN.test(title) && TOKEN.test(segment);
}

export interface CanonicalNames {
  readonly title: string;
  /** The same, if the option `streamId` has named it. */
  readonly ownTitle: string | undefined;
  readonly canonical: (url: string) => string;
  /** The same by the server's rules alone. */
  readonly byService: (url: string) => string;
}

/** The names that all viewers have in common for a playlist and its segments, by the server's rules and the page's. */
export function canonicalNames(
  playlist: string,
  service: IgnoreRules = NO_RULES,
  options: Partial<GivenOptions> = {},
): CanonicalNames {
  const { ignoreQuery = [], ignorePath = [], authHeaders, streamId } = options;
  const byPage = canonicalSegments(service, options);
  // A token's claim may name the session.
  const loosely = authHeaders ? (url: string) => url : withoutSession;
  const ownTitle = ownName(streamId, playlist);
  const byService = canonicalUrl(service);
  return {
    ownTitle,
    byService,
    title: ownTitle ?? loosely(canonicalUrl({ ignoreQuery, ignorePath })(byService(playlist))),
    canonical: (url) => loosely(byPage(url)),
  };
}

/** Gives a segment's URL its canonical form, by the server's rules and the page's. A session id stays. */
export function canonicalSegments(
  service: IgnoreRules = NO_RULES,
  { ignoreQuery = [], ignorePath = [], mediaQuery }: Partial<GivenOptions> = {},
): (url: string) => string {
  return canonicalUrl({
    ignoreQuery: [...service.ignoreQuery, ...ignoreQuery, ...(mediaQuery === "ignore" ? ["*"] : [])],
    ignorePath: [...service.ignorePath, ...ignorePath],
  });
}

/** A playlist that the page has built has no URL, so the segment's folder stands for it. */
export function playlistOrFolder(url: string, { playlist = "" }: Partial<Playback> = {}): string {
  return /^https?:/.test(playlist) ? playlist : new URL(".", url).href;
}

function ownName(streamId: GivenOptions["streamId"], playlist: string): string | undefined {
  try {
    const name = streamId?.(playlist);
    return typeof name === "string" && name !== "" ? name : undefined;
  } catch (error) {
    warnOfThrow("`streamId`", error);
    return undefined;
  }
}
