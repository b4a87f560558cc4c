import { servedResources } from "../client/manifest/served-resources.ts";
import type { ServiceOffer } from "../client/media/service-offer.ts";
import type { CheckedOptions } from "../client/options.ts";
import { NO_RULES } from "../content/stream-urls.ts";
import { parseUrl } from "../platform/urls.ts";
import { MAX_TITLE_LENGTH } from "../protocol/signaling/report.ts";
import { titleExclusion } from "./exclusions.ts";
import { StreamNames } from "./stream-names.ts";

/**
 * A video's name in reports: the one under which its viewers meet. A query may hold a login, and is left out. Empty for an
 * excluded title, and for a playlist that the page has made itself, as a `blob:` or `data:` URL.
 * @param requested one of its segments
 */
export function reportedTitle(
  url: string,
  requested: string,
  {
    offer,
    options,
  }: { readonly offer: Pick<ServiceOffer, "for" | "info">; readonly options: CheckedOptions },
): string {
  const { href = "" } = parseUrl(url, "") ?? {};
  if (!/^(https?|ipfs):/.test(href)) return "";
  if (titleExclusion(options)(offer.info, requested, href) || !servedResources(options)(requested)) return "";
  const { title } = new StreamNames(href, offer.for(href) ?? NO_RULES, options);
  return shortTitle(title);
}

export function shortTitle(title: string): string {
  return title.replace(/^https?:\/\/|[?#].*/gs, "").slice(0, MAX_TITLE_LENGTH);
}
