import { attempt } from "../../base/attempt.ts";
import { badOption } from "../../platform/option-rules.ts";
import { parseUrl } from "../../platform/urls.ts";
import type { Sharing } from "./sharing.ts";

/* Where a link has its token: as the whole fragment, or in the query of a hash router's route, `#/files?share=TOKEN`. */

const ROUTE = /^#!?\//;
const IN_ROUTE = /([?&])share=[^&]*(&?)/;
/** The start of a token of version 1, or a whole one of any version. */
const DAMAGED_TOKEN = /^#(!?\/.*[?&]share=)?(E[A-Za-f][\w-]{8}|[\w-]{44}$)/;

/**
 * The page that new links open: the `page` attribute, or this page without its query, which may hold a session.
 * @throws RivuletError `bad-option`.
 */
export function linkPage(element: Element): URL {
  const here = new URL(location.href);
  here.search = "";
  here.hash = here.hash.replace(/\?.*/, "");
  const given = element.getAttribute("page");
  const page = given ? parseUrl(given, here.href) : here;
  if (!page) throw badOption(`The page of <rivulet-share> must be a URL, not ${JSON.stringify(given)}.`);
  return new URL(withoutToken(page.href));
}

export function withToken(page: string, token: string): string {
  const url = new URL(withoutToken(page));
  url.hash = url.hash === "" ? token : `${url.hash}${url.hash.includes("?") ? "&" : "?"}share=${token}`;
  return url.href;
}

/** Keeps a route, and no other fragment. */
export function withoutToken(link: string): string {
  const url = new URL(link);
  const route = url.hash.replace(IN_ROUTE, (_, before: string, after: string) => after && before);
  url.hash = ROUTE.test(route) ? route : "";
  return url.href;
}

/** The link in the address bar. Empty when the fragment is one of the page's own, such as `#contact`. */
export function linkInAddressBar(sharing: Sharing): string {
  const { href, hash } = location;
  const isLink = attempt(() => sharing.readShareLink(href)) || DAMAGED_TOKEN.test(hash);
  return hash && isLink && !document.getElementById(hash.slice(1)) ? href : "";
}
