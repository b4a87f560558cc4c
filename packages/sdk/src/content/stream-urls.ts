import { globMatcher } from "../base/glob.ts";
import { unsigned } from "./signed-urls.ts";
import { normalizePath } from "./url-path.ts";
import { withoutParameters } from "./url-query.ts";

/** The parts of URLs that the site's owner declares not to select other bytes. */
export interface IgnoreRules {
  /** Names of query parameters, or globs. */
  readonly ignoreQuery: readonly string[];
  /** Regular expressions, whose matches are removed from the percent-encoded path. */
  readonly ignorePath: readonly string[];
}

export const NO_RULES: IgnoreRules = { ignoreQuery: [], ignorePath: [] };

/** What players add to a request: CMCD (CTA-5004), and the delivery directives of LL-HLS. */
const OF_PLAYER = /^(CMCD$|_HLS_)/;

/**
 * Returns the function that gives all viewers' URLs of one playlist or segment the same form: without a CDN's signature,
 * a player's parameters, the fragment, and what the rules name. It takes an absolute URL as `URL.href` writes it.
 */
export function canonicalUrl(rules: IgnoreRules): (url: string) => string {
  const withoutIgnored = ignoring(rules);
  // The signature goes first: it is recognized by all of its parameters, of which the rules may name one.
  return (url) => withoutIgnored(unsigned(withoutPlayerParameters(url)));
}

/** The names under which streaming servers and packagers put a viewer's session into each URL. */
const SESSION = /^([\w.-]*sess(ion)?[_-]?(id)?|sid|hls_ctx)$/i;
/** A shorter value is more likely the number of a programme. */
const MIN_SESSION_LENGTH = 6;

/** The URL without a session id in its query. That is a guess, so equal results do not prove equal bytes. */
export function withoutSession(url: string): string {
  return withoutParameters(url, (name, value) => SESSION.test(name) && value.length >= MIN_SESSION_LENGTH);
}

/** Whether a segment's URL comes before another one of its track, from which it differs only in its numbers. */
export function isBefore(url: string, other: string): boolean {
  const padded = (text: string) => text.replace(/\d+/g, (digits) => digits.padStart(20, "0"));
  return padded(url) < padded(other);
}

/** The URL as its playlist names it, with its signature. */
export function withoutPlayerParameters(url: string): string {
  return withoutParameters(url, (name) => OF_PLAYER.test(name));
}

/** Returns the function that removes what the rules name from an HTTP or HTTPS URL, and normalizes its path. */
export function ignoring({ ignoreQuery, ignorePath }: IgnoreRules): (url: string) => string {
  const isIgnored = globMatcher(ignoreQuery);
  const tokens = ignorePath.map((source) => new RegExp(source, "g"));
  return (url) => {
    const [, scheme, host, path = "", query = ""] =
      /^(https?:\/\/)(?:[^/?#]*@)?([^/?#]*)([^?#]*)(.*)$/s.exec(url) ?? [];
    if (!scheme) return url;
    const rest = tokens.reduce((left, token) => left.replace(token, ""), normalizePath(path));
    // A pattern that takes the first slash must not turn the path into a part of the host.
    return withoutParameters(scheme + host + rest.replace(/^\/?/, "/") + query, isIgnored);
  };
}
