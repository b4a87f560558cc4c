import { MIB } from "../../base/bytes.ts";
import { parseUrl } from "../../platform/urls.ts";
import { CspPolicy } from "../csp-policy.ts";
import { attributeOf, type Element, HtmlPage } from "../prepare/html-page.ts";
import { isPolicy } from "../prepare/page-policy.ts";
import { isSecure, outOfReach, type Scope, scopeOf } from "./addresses.ts";
import { bounded } from "./bounded.ts";
import { type Finding, type Found, fail, failed, ok, optional, stop, warning } from "./checklist.ts";
import { type HttpClient, type HttpResponse, isHtml, mediaTypeIn } from "./http-client.ts";
import { authorizationFor, type Login, Visitor } from "./visitor.ts";

export interface Page {
  /** After redirects. */
  readonly url: URL;
  readonly scope: Scope;
  /** What its relative URLs refer to. */
  readonly base: string;
  readonly headers: Headers;
  readonly body: Buffer;
  readonly html: HtmlPage;
  /** Each with the `<meta>` that it comes from, if it does. */
  readonly policies: ReadonlyMap<CspPolicy, Element | undefined>;
  readonly visitor: Visitor;
}

const MAX_PAGE_BYTES = 8 * MIB;

export async function checkPage(http: HttpClient, given: URL, login?: Login): Promise<Found<Page>> {
  // A name may be an intranet's, which may redirect to a private address.
  const reach = scopeOf(given.hostname) === "loopback" ? "loopback" : "private";
  const response = await http.get(given, {
    maxBytes: MAX_PAGE_BYTES,
    headers: { accept: "text/html,application/xhtml+xml,*/*;q=0.8" },
    before: (url) => {
      const unreachable = outOfReach(url.hostname, reach);
      return unreachable ? stop(unreachable) : authorizationFor(url, login);
    },
  });
  const { url, status, headers, body } = response;
  if (status >= 300) fail(`${url} returned HTTP ${status}.`, adviceFor(status));
  const type = mediaTypeIn(response);
  if (type ? !/html/.test(type) : !isHtml(response))
    fail(`${url} is ${type || "of no type"}, not HTML.`, "Pass the URL of a page that uses Rivulet.");

  const html = bounded(() => new HtmlPage(body), http.timeoutMs, "Parsing the page's HTML");
  const policies = new Map<CspPolicy, Element | undefined>();
  for (const policy of CspPolicy.ofHeaders(headers, url)) policies.set(policy, undefined);
  // Browsers ignore a policy outside `<head>`.
  for (const meta of html.all("meta").filter((one) => isPolicy(one) && one.parentNode?.nodeName === "head"))
    policies.set(new CspPolicy(attributeOf(meta, "content") ?? "", url), meta);
  const upgradesRequests = [...policies.keys()].some(
    (policy) => !policy.isReportOnly && policy.values("upgrade-insecure-requests"),
  );
  const base = parseUrl(html.baseHref, url.href)?.href ?? url.href;
  const scope = scopeOfPage(response);
  const visitor = new Visitor(http, { url, scope, upgradesRequests, login });
  return {
    ...ok(response.isRedirected ? `${given} redirects to ${url}` : url.href),
    value: { url, scope, base, headers, body, html, policies, visitor },
  };
}

function adviceFor(status: number): string {
  if (status === 401) return "For Basic authentication, pass https://USER:PASSWORD@host/.";
  return status === 403 || status === 429
    ? "Pass a public page, or let the user agent rivulet-check through your bot protection."
    : "Check the URL, and that the site is deployed.";
}

/** An intranet's name resolves to a private address. Through a proxy that is unknown, and assumed. */
function scopeOfPage({ url, address }: HttpResponse): Scope {
  const named = scopeOf(url.hostname);
  return named === "public" && (!address || scopeOf(address) !== "public") ? "private" : named;
}

export async function checkHttps(url: URL, http: Pick<HttpClient, "get">): Promise<Finding> {
  if (!isSecure(url))
    return failed(
      "The page is served over plain HTTP, where browsers disable Web Crypto and Service Workers.",
      "Serve the site over HTTPS, and redirect HTTP to it.",
    );
  if (url.protocol === "http:") return ok("Plain HTTP, which is a secure context on localhost only.");
  const valid = "The certificate is valid";
  if (url.port) return ok(`${valid}.`);
  let isRedirected = false;
  const before = (next: URL) => {
    isRedirected = next.protocol === "https:";
    return isRedirected ? stop(ok(valid)) : {};
  };
  const plain = await optional(
    http.get(new URL(url.pathname, `http://${url.host}`), { maxBytes: 0, before }),
  );
  if (plain?.status !== 200) return ok(`${valid}${isRedirected ? ", and HTTP redirects to HTTPS" : ""}.`);
  return warning("The page is also served over plain HTTP, where Rivulet is off.", "Redirect HTTP to HTTPS.");
}
