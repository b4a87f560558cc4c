import { isIP } from "node:net";
import { isPrivate } from "../../platform/webrtc-direct/private-hosts.ts";
import { type Finding, failed } from "./checklist.ts";

/** Who can reach an address, from the fewest to the most. */
const SCOPES = ["loopback", "private", "public"] as const;

export type Scope = (typeof SCOPES)[number];

/** By an IP address or a host name, without DNS. */
export function scopeOf(host: string): Scope {
  const bare = host.replace(/^\[|\]$|\.$/g, "").toLowerCase();
  if (!isIP(bare)) return /(^|\.)localhost$/.test(bare) ? "loopback" : "public";
  if (/^((::ffff:)?127\.|::ffff:7f..:|0\.0\.0\.0$|::1?$)/.test(bare)) return "loopback";
  return isPrivate(bare) ? "private" : "public";
}

export function isNarrower(scope: Scope, than: Scope): boolean {
  return SCOPES.indexOf(scope) < SCOPES.indexOf(than);
}

/** Whether browsers count a URL as secure: by TLS, or because it is on the visitor's own machine. */
export function isSecure({ protocol, hostname }: URL): boolean {
  // 0.0.0.0, which web servers print, reaches this machine without being trusted. So does an IPv4-mapped address.
  const isTrusted = scopeOf(hostname) === "loopback" && !/^(0\.|\[::(ffff|\]))/.test(hostname);
  return protocol === "https:" || protocol === "wss:" || isTrusted;
}

/** The page whose requests are repeated. */
export interface Requester {
  readonly url: URL;
  readonly scope: Scope;
}

/**
 * Why a page's visitors cannot reach a host, although this machine might: `localhost` is often left over from
 * development. Such a host is not contacted, so a page cannot name the addresses of this machine's own network.
 */
export function outOfReach(host: string, scope: Scope): Finding | undefined {
  const own = scopeOf(host);
  if (!isNarrower(own, scope)) return undefined;
  const what = own === "loopback" ? "each visitor's own machine" : "a private address";
  return failed(`${host} is ${what}.`, "Use a host name that visitors can reach.", `reach ${host}`);
}

/** Why a browser would not request this URL for the page, or not reach it. */
export function whyBlocked(url: URL, page: Requester): Finding | undefined {
  const unreachable = outOfReach(url.hostname, page.scope);
  if (unreachable || page.url.protocol !== "https:" || isSecure(url)) return unreachable;
  return failed(
    `Browsers block ${url} on an HTTPS page as mixed content.`,
    `Serve it with TLS, and use ${url.protocol.replace(":", "s:")}// in its URL.`,
    `mixed ${url.host}`,
  );
}
