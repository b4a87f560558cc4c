/* Where a link has its token: as the whole fragment, or in the query of a hash router's route, `#/files?share=TOKEN`. */

const ROUTE = /^#!?\//;
const IN_ROUTE = /([?&])share=[^&]*(&?)/;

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
