import type { LookupAddress } from "node:dns";
import { lookup } from "node:dns/promises";
import { isIP, isIPv4, isIPv6, type LookupFunction } from "node:net";
import { second } from "@rivulet/sdk/protocol";
import ipaddr from "ipaddr.js";
import { addressBytes, parseIPv6 } from "../../../admission/client-address.ts";
import { nodeClock, within } from "../common/clock.ts";

/** All addresses of a name; rejects when it has none. */
export type Resolve = (hostname: string) => Promise<readonly LookupAddress[]>;

export const systemResolve: Resolve = (hostname) => lookup(hostname, { all: true });

/** The `code` of a connection's error when its address is not allowed. */
export const ADDRESS_REFUSED = "RIVULET_ADDRESS_REFUSED";

/** Whether a URL has an address in place of a name, and that is not allowed. Sockets make no look-up for it. */
export function isRefusedLiteral(url: URL, allowPrivate: boolean): boolean {
  const host = url.hostname.replace(/^\[(.*)\]$/, "$1");
  return isIP(host) !== 0 && !allowPrivate && !isPublicAddress(host);
}

/**
 * A look-up for sockets, which then connect to the very addresses that were checked: a second look-up after the check
 * could give others (DNS rebinding).
 */
export function pinnedLookup(options: {
  readonly resolve: Resolve;
  readonly allowPrivate: boolean;
}): LookupFunction {
  const { resolve, allowPrivate } = options;
  const resolveChecked = async (hostname: string): Promise<readonly LookupAddress[]> => {
    const addresses = await resolve(hostname);
    // A single private address is enough to refuse the name: it is either a mistake or a trap.
    if (!allowPrivate)
      for (const { address } of addresses)
        if (!(await isAllowed(address, resolve)))
          throw Object.assign(new Error(`${hostname} leads to ${address}`), { code: ADDRESS_REFUSED });
    if (addresses.length === 0) throw new Error(`${hostname} has no address`);
    return addresses;
  };
  return (hostname, { all, family }, callback) => {
    resolveChecked(hostname).then(
      (addresses) => {
        const found = addresses.filter(
          (one) => !family || family === one.family || family === `IPv${one.family}`,
        );
        const [first] = found;
        if (all) callback(null, [...found]);
        else if (first) callback(null, first.address, first.family);
        else callback(new Error(`${hostname} has no address of family ${family}`), "");
      },
      (error: Error) => callback(error, ""),
    );
  };
}

/** In a network with its own prefix for NAT64, an IPv6 address that looks public may stand for a private IPv4 address. */
async function isAllowed(address: string, resolve: Resolve): Promise<boolean> {
  const isPublic = isPublicAddress(address);
  if (!isIPv6(address) || !(isPublic || parseIPv6(address).match(LOCAL_NAT64))) return isPublic;
  const behind = await ipv4Behind(address, resolve);
  return behind === undefined ? isPublic : isPublicAddress(behind);
}

const GLOBAL_UNICAST = ipaddr.IPv6.parseCIDR("2000::/3");
/** The prefix under which networks with IPv6 only reach IPv4, whose address is in the last 32 bits (RFC 6052 §2.1). */
const NAT64 = ipaddr.IPv6.parseCIDR("64:ff9b::/96");
/** NAT64 prefixes for local use (RFC 8215). Only the network knows which IPv4 address is behind an address there. */
const LOCAL_NAT64 = ipaddr.IPv6.parseCIDR("64:ff9b:1::/48");

/**
 * SSRF protection: whether a string is an address outside IANA's special-purpose registries (RFC 6890). Otherwise anyone
 * who names a URL could reach what only this machine can: its own loopback, the machines beside it, and the metadata
 * service of its cloud (169.254.169.254). Mapped IPv4, Teredo and 6to4 carry an IPv4 address, and are refused too.
 */
export function isPublicAddress(text: string): boolean {
  if (isIPv4(text)) return ipaddr.IPv4.parse(text).range() === "unicast";
  if (!isIPv6(text)) return false;
  const address = parseIPv6(text);
  if (address.match(NAT64)) return isPublicAddress(address.toByteArray().slice(-4).join("."));
  return address.match(GLOBAL_UNICAST) && address.range() === "unicast";
}

/** This name has IPv4 addresses only. An IPv6 address for it shows the network's NAT64 prefix (RFC 7050). */
const PROBE = "ipv4only.arpa";
const PROBE_ADDRESSES: ReadonlySet<string> = new Set(["192.0.0.170", "192.0.0.171"]);
/** A resolver that does not respond to this query must not block the fetch. */
const PROBE_TIMEOUT_MS = 2 * second;
/** Lengths that a prefix may have, bytes (RFC 6052 §2.2). */
const PREFIX_LENGTHS = [12, 8, 7, 6, 5, 4];
/** Always zero, and not a part of the IPv4 address. */
const UNUSED_BYTE = 8;

/** The IPv4 address that this network translates an IPv6 address to; undefined when it does not translate it. */
export async function ipv4Behind(address: string, resolve: Resolve): Promise<string | undefined> {
  const bytes = addressBytes(address);
  const response = (await within(nodeClock, PROBE_TIMEOUT_MS, resolve(PROBE)).catch(() => [])) ?? [];
  for (const probe of response.filter(({ family }) => family === 6).map((one) => addressBytes(one.address)))
    for (const length of PREFIX_LENGTHS)
      if (
        PROBE_ADDRESSES.has(embedded(probe, length)) &&
        probe.slice(0, length).every((byte, index) => byte === bytes[index])
      )
        return embedded(bytes, length);
  return undefined;
}

function embedded(bytes: readonly number[], prefixLength: number): string {
  return bytes
    .filter((_, index) => index >= prefixLength && index !== UNUSED_BYTE)
    .slice(0, 4)
    .join(".");
}
