import { createSocket } from "node:dgram";
import { isIPv6 } from "node:net";
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { second } from "../../base/time.ts";

/** Whether a local address was in a network that this machine has just left. */
export type IsGone = (localAddress: string) => boolean;

const CHECK_INTERVAL_MS = 1 * second;

/**
 * Watches which networks this machine is in, for example when it changes from Wi-Fi to a cable. Connections from an
 * address that is gone are dead, but nothing reports it; those of other interfaces are not affected.
 * @returns a function that ends this
 */
export function watchNetworks(
  onChange: (isGone: IsGone) => void,
  interfaces = networkInterfaces,
): () => void {
  let before = networksOf(interfaces());
  const timer = setInterval(() => {
    const now = networksOf(interfaces());
    const left = before.difference(now);
    const hasChanged = left.size > 0 || now.size !== before.size;
    before = now;
    if (hasChanged) onChange((address) => left.has(networkOf(address)));
  }, CHECK_INTERVAL_MS);
  timer.unref();
  return () => clearInterval(timer);
}

function networksOf(interfaces: NodeJS.Dict<NetworkInterfaceInfo[]>): ReadonlySet<string> {
  const external = Object.values(interfaces)
    .flatMap((infos) => infos ?? [])
    .filter(({ internal, address }) => !internal && !address.startsWith("fe80:"));
  return new Set(external.map(({ address }) => networkOf(address)));
}

/** Of an IPv6 address only the prefix, because the other half changes every day (RFC 8981). */
function networkOf(address: string): string {
  return address
    .replace(/^::ffff:(?=.*\.)/, "")
    .split(":")
    .slice(0, 4)
    .join(":");
}

/** The discard port. Any would do: connecting a UDP socket only looks up the route, and sends nothing. */
const ANY_PORT = 9;

/** The local address from which the routing table reaches a host; undefined when there is no route. */
export function localAddressFor(host: string): Promise<string | undefined> {
  const socket = createSocket(isIPv6(host) ? "udp6" : "udp4").unref();
  return new Promise<string | undefined>((resolve) => {
    socket.on("error", () => resolve(undefined));
    socket.on("connect", () => resolve(socket.address().address));
    socket.connect(ANY_PORT, host);
  }).finally(() => socket.close());
}
