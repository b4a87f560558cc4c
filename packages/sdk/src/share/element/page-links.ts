import { attempt } from "../../base/attempt.ts";
import { badOption } from "../../platform/option-rules.ts";
import { parseUrl } from "../../platform/urls.ts";
import { withoutToken } from "../transfer/link-url.ts";
import type { ShareElement } from "./api.ts";
import type { Sharing } from "./sharing.ts";

/** The start of a token of version 1, or a whole one of any version. */
const DAMAGED_TOKEN = /^#(!?\/.*[?&]share=)?(E[A-Za-f][\w-]{8}|[\w-]{44}$)/;

/**
 * The page that new links open: the `page` option or attribute, or this page without its query, which may hold a session.
 * @throws RivuletError `bad-option`.
 */
export function linkPage(element: ShareElement): URL {
  const here = new URL(location.href);
  here.search = "";
  here.hash = here.hash.replace(/\?.*/, "");
  const given = element.options?.page ?? element.getAttribute("page");
  const page = given ? parseUrl(given, here.href) : here;
  if (!page) throw badOption(`The page of <rivulet-share> must be a URL, not ${JSON.stringify(given)}.`);
  return new URL(withoutToken(page.href));
}

/** The link in the address bar. Empty when the fragment is one of the page's own, such as `#contact`. */
export function linkInAddressBar(sharing: Sharing): string {
  const { href, hash } = location;
  const isLink = attempt(() => sharing.readShareLink(href)) || DAMAGED_TOKEN.test(hash);
  return hash && isLink && !document.getElementById(hash.slice(1)) ? href : "";
}
