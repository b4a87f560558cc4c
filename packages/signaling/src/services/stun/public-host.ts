import type { IncomingHttpHeaders } from "node:http";
import { isIP } from "node:net";
import { TrustedProxies } from "../../admission/client-address.ts";
import type { Logger } from "../../monitoring/logger.ts";

/** From where a name or an address can be reached. */
const SCOPES = { machine: 0, network: 1, internet: 2 } as const;
const LOOPBACK = new TrustedProxies(["loopback", "0.0.0.0"]);
const PRIVATE = new TrustedProxies(["private"]);
/** RFC 1035 §2.3.4. */
const MAX_NAME_LENGTH = 253;

/**
 * Finds the host name under which a client reached this server, for the STUN URL that it is given. Only that client
 * gets it, so a forged header harms nobody else.
 */
export class PublicHosts {
  readonly #proxies: TrustedProxies;
  readonly #logger: Pick<Logger, "warn">;
  #hasWarned = false;

  constructor(trustProxy: readonly string[], logger: Pick<Logger, "warn">) {
    this.#proxies = new TrustedProxies(trustProxy);
    this.#logger = logger;
  }

  /** Undefined when the request names no host that its client can reach: nginx by default sends its upstream's name. */
  of(remoteAddress: string | undefined, headers: IncomingHttpHeaders): string | undefined {
    const { address, throughProxy } = this.#proxies.clientOf(
      remoteAddress,
      headers["x-forwarded-for"]?.toString(),
    );
    const host = hostnameOf((throughProxy ? forwardedHost(headers) : undefined) ?? headers.host);
    if (host === undefined) return undefined;
    // Behind a proxy that names no client, only the page's origin shows that the visitor is elsewhere.
    const page = hostnameOf(headers.origin?.replace(/^https?:\/\//, "")) ?? "localhost";
    if (scopeOf(host) >= Math.max(scopeOf(address), scopeOf(page))) return host;
    if (!this.#hasWarned) {
      const text =
        "The Host header has a name that visitors cannot reach, so pages of Rivulet 0.2.0 and older get no STUN server. " +
        "Make the proxy forward the Host header (nginx: proxy_set_header Host $host), or set --stun-urls.";
      this.#logger.warn({ host }, text);
    }
    this.#hasWarned = true;
    return undefined;
  }
}

/** The first entry is that of the proxy nearest to the client. */
function forwardedHost(headers: IncomingHttpHeaders): string | undefined {
  const named = headers["x-forwarded-host"]?.toString().split(",")[0]?.trim();
  return named || /(?:^|[;,\s])host="?([^\s",;]+)/i.exec(headers.forwarded ?? "")?.[1];
}

/** Without its port; an IPv6 address keeps its brackets, as in a STUN URL (RFC 7064). */
function hostnameOf(authority = ""): string | undefined {
  const host = /^(\[[0-9a-f:.]+\]|[\w.-]+)(?::\d{1,5})?$/.exec(authority.toLowerCase())?.[1];
  // A browser refuses to create a connection with a malformed URL among its ICE servers.
  return host && host.length <= MAX_NAME_LENGTH && URL.canParse(`http://${host}`) ? host : undefined;
}

function scopeOf(host: string): number {
  const bare = host.replace(/^\[|\]$/g, "");
  if (isIP(bare) !== 0) {
    if (LOOPBACK.clientOf(bare, undefined).throughProxy) return SCOPES.machine;
    return PRIVATE.clientOf(bare, undefined).throughProxy ? SCOPES.network : SCOPES.internet;
  }
  // A name without a dot is that of an upstream or a container.
  if (!bare.includes(".") || bare.endsWith(".localhost")) return SCOPES.machine;
  return /\.(local|internal|svc)$/.test(bare) ? SCOPES.network : SCOPES.internet;
}
