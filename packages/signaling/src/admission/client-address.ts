import type { IncomingHttpHeaders } from "node:http";
import { BlockList, isIPv4, isIPv6 } from "node:net";
import ipaddr from "ipaddr.js";
import { MAX_HOPS, trustedProxy } from "../config/option-kinds.ts";
import { badOption } from "../config/option-names.ts";

/**
 * The rate-limit key of an address. IPv4 is counted by address, also when it is mapped
 * into IPv6. IPv6 is counted by its first 64 bits, because every subscriber has at least 2^64 addresses. A string that
 * is not an address is counted as it is.
 */
export function addressKey(address: string): string {
  const plain = plainAddress(address) ?? address;
  return isIPv6(plain) ? `${firstGroups(plain, 4)}::/64` : plain;
}

/** Roughly the network of an address: the first 16 bits of IPv4, and of IPv6 the first 32, a provider's. */
export function addressGroup(address: string): string {
  const plain = plainAddress(address) ?? "";
  if (isIPv4(plain)) return `${plain.split(".").slice(0, 2).join(".")}.0.0/16`;
  return plain === "" ? "" : `${firstGroups(plain, 2)}::/32`;
}

/** An address without its zone, and IPv4 that is mapped into IPv6 as IPv4; undefined for a string that is not an address. */
export function plainAddress(text: string): string | undefined {
  const bare = text.split("%")[0] ?? "";
  if (isIPv4(bare)) return bare;
  if (!isIPv6(bare)) return undefined;
  const address = parseIPv6(bare);
  return address.isIPv4MappedAddress() ? address.toIPv4Address().toString() : bare;
}

/** The 4 or 16 bytes of an address. */
export function addressBytes(address: string): number[] {
  if (address.includes(":")) return parseIPv6(address).toByteArray();
  // Without `split`, which takes a tenth of a STUN response's time.
  const bytes = [0, 0, 0, 0];
  for (let at = 0, byte = 0; at < address.length; at++)
    if (address[at] === ".") byte++;
    else bytes[byte] = 10 * (bytes[byte] ?? 0) + Number(address[at]);
  return bytes;
}

/** Drops the zone. ipaddr.js would read `::192.0.2.7` as if it were mapped IPv4. */
export function parseIPv6(address: string): ipaddr.IPv6 {
  return ipaddr.IPv6.parse(address.replace(/%.*/, "").replace(/^::(?=\d+\.)/, "::0:"));
}

function firstGroups(address: string, count: number): string {
  return parseIPv6(address).toNormalizedString().split(":", count).join(":");
}

/** Where a connection comes from. */
interface ClientAddress {
  /** As `plainAddress` writes it; empty when the socket has no address. */
  readonly address: string;
  /** Whether the socket's own peer is a trusted proxy, so that its other headers can be trusted too. */
  readonly throughProxy: boolean;
}

const NAMED_RANGES: Readonly<Record<string, readonly string[]>> = {
  // RFC 1122 §3.2.1.3, RFC 4291 §2.5.3
  loopback: ["127.0.0.0/8", "::1"],
  // RFC 1918, RFC 4193
  private: ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"],
};

/**
 * The proxies whose X-Forwarded-For is trusted. The option's entries are addresses, CIDR ranges and the names in
 * `NAMED_RANGES`; or a single number of proxies that stand between every client and this server, whatever their
 * addresses.
 *
 * Each proxy appends the address of its own client, so the header is read from its end.
 * - With addresses, the header counts only when the socket's peer is trusted. The client is the first entry that is
 *   not trusted, or the last one read when all are.
 * - With a number n, the client is the n-th entry, or the last one when there are fewer. This is safe only where
 *   nobody can reach the server without passing the proxies.
 *
 * An entry that is no address ends the reading: the client is the entry that was read before it, or else the socket's
 * peer. Ports are ignored (`192.0.2.7:5678`, `[2001:db8::7]:443`). Node joins several lines of the header by commas.
 */
export class TrustedProxies {
  readonly #trusted = new BlockList();
  readonly #hops: number | undefined;

  /** @throws RivuletError `bad-option` for an invalid entry, and for a number that is not the only entry. */
  constructor(entries: readonly string[]) {
    for (const entry of entries) {
      const isCount = /^\d+$/.test(entry);
      if (trustedProxy(entry) !== entry || (isCount && entries.length > 1))
        throw badOption(`"${entry}" is not a valid entry of trustProxy.`);
      if (isCount) this.#hops = Number(entry);
      else for (const range of NAMED_RANGES[entry] ?? [entry]) this.#trust(range);
    }
  }

  #trust(range: string): void {
    const [address = "", bits] = range.split("/");
    const family = isIPv4(address) ? "ipv4" : "ipv6";
    if (bits === undefined) this.#trusted.addAddress(address, family);
    else this.#trusted.addSubnet(address, Number(bits), family);
  }

  /** `remote` is the socket's peer, `forwarded` the header's value. Never throws, whatever they contain. */
  clientOf(remote: string | undefined, forwarded: string | undefined): ClientAddress {
    const peer = plainAddress(remote ?? "") ?? remote ?? "";
    const throughProxy = this.#hops !== undefined || this.#trusts(peer);
    if (!throughProxy || forwarded === undefined) return { address: peer, throughProxy };
    let address = peer;
    for (const entry of forwarded
      .split(",")
      .slice(-(this.#hops ?? MAX_HOPS))
      .reverse()) {
      const next = entryAddress(entry);
      if (next === undefined) break;
      address = next;
      if (this.#hops === undefined && !this.#trusts(next)) break;
    }
    return { address, throughProxy };
  }

  #trusts(address: string): boolean {
    return address !== "" && this.#trusted.check(address, isIPv4(address) ? "ipv4" : "ipv6");
  }
}

/** `192.0.2.7`, `192.0.2.7:5678`, `2001:db8::7`, `[2001:db8::7]`, `[2001:db8::7]:443`; undefined for anything else. */
function entryAddress(entry: string): string | undefined {
  const text = entry.trim();
  const bracketed = /^\[([^\]]+)\](?::\d{1,5})?$/.exec(text)?.[1];
  if (bracketed !== undefined) return isIPv4(bracketed) ? undefined : plainAddress(bracketed);
  return plainAddress(/^([\d.]+):\d{1,5}$/.exec(text)?.[1] ?? text);
}

/** More clients than one household tests a site with. A public site soon has as many. */
const ENOUGH_CLIENTS = 5;
const MAX_AGENT_LENGTH = 200;
const LOOPBACK_IPV6 = addressKey("::1");

/**
 * Detects that clients come through a proxy that is not in the option `trustProxy`. All of them then have the proxy's
 * address, and share the limits of a single one. A family or a company shares an address too, but its requests name no
 * other client, or one inside their own network. So the proxy is reported after several different clients in a row
 * were named, without a request in between that named none.
 */
export class UnknownProxyDetector {
  readonly #onDetected: (proxy: string) => void;
  #clients: Set<string> | undefined = new Set();

  /** `onDetected` is called once, with the proxy's `addressKey`. */
  constructor(onDetected: (proxy: string) => void) {
    this.#onDetected = onDetected;
  }

  /** To be called for each request for a WebSocket, with its `addressKey`. */
  observe(address: string, headers: IncomingHttpHeaders): void {
    if (this.#clients === undefined) return;
    const client = namedClient(address, headers) ?? likelyClient(address, headers);
    if (client === undefined) {
      this.#clients.clear();
      return;
    }
    if (this.#clients.add(client).size < ENOUGH_CLIENTS) return;
    this.#clients = undefined;
    this.#onDetected(address);
  }
}

/** The client for which this address passes the request on, by its headers. In a list it stands before the address. */
export function namedClient(address: string, headers: IncomingHttpHeaders): string | undefined {
  const list = headers["x-forwarded-for"] ?? forwardedFor(headers.forwarded) ?? headers["x-real-ip"] ?? "";
  const entries = list.toString().split(",").map(entryAddress);
  const keys = entries.map((entry) => entry && addressKey(entry));
  const at = keys.lastIndexOf(address);
  const client = at < 0 ? keys.at(-1) : keys[at - 1];
  return client !== undefined && (isInside(address) || !isInside(client)) ? client : undefined;
}

/** `for=192.0.2.7;proto=https, for="[2001:db8::7]"` (RFC 7239) in the format of X-Forwarded-For. */
function forwardedFor(forwarded: string | undefined): string | undefined {
  const clients = forwarded?.matchAll(/(?:^|[;,\s])for="?([^\s",;]+)/gi);
  return clients && Array.from(clients, ([, client]) => client).join();
}

/**
 * A proxy on this machine may send no such header. Its clients are told apart by their browsers: without a proxy,
 * nobody opens a public site's pages here with several of them.
 */
function likelyClient(address: string, headers: IncomingHttpHeaders): string | undefined {
  const { origin = "", "user-agent": agent } = headers;
  const isOfSite =
    URL.canParse(origin) && !/(^|\.)localhost$|^127\.|^\[::1\]$/.test(new URL(origin).hostname);
  return isLoopback(address) && isOfSite ? agent?.slice(0, MAX_AGENT_LENGTH) : undefined;
}

/** The `private` ranges, as the start of an `addressKey`. */
const PRIVATE = /^(10\.|172\.(1[6-9]|2\d|3[01])\.|192\.168\.|f[cd][\da-f]{2}:)/;

/** Shared address space (RFC 6598) and link-local addresses (RFC 3927, RFC 4291), as the start of an `addressKey`. */
const UNROUTED = /^(100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|169\.254\.|fe[89ab][\da-f]:)/;

/** Whether an `addressKey` is not a public address. */
export function isInside(address: string): boolean {
  return isLoopback(address) || PRIVATE.test(address) || UNROUTED.test(address);
}

function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address === LOOPBACK_IPV6;
}
