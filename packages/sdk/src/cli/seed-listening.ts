import { realpath } from "node:fs/promises";
import { isIPv6 } from "node:net";
import { homedir, networkInterfaces } from "node:os";
import { join, resolve } from "node:path";
import { formatAddress, isHost, MAX_PORT } from "../overlay/address.ts";
import { isWithin, realLocation } from "../platform/node/paths.ts";
import type { NodePlatform } from "../platform/node/peer-platform.ts";
import { badOption } from "../platform/option-rules.ts";
import { loadOrCreateCertificate, makeCertificate } from "../platform/webrtc-direct/certificate.ts";
import type { ListenerOptions, UdpListener } from "../platform/webrtc-direct/listener.ts";
import { isPrivate } from "../platform/webrtc-direct/private-hosts.ts";
import type { Values } from "./command.ts";
import type { Output } from "./output.ts";

export const LISTEN_ARGUMENTS = {
  "listen [IP:]PORT":
    "accept pages on this UDP port without a signaling server, and print the address; 0 picks a free port",
  "public-address IP[:PORT]": "the address that pages dial, behind NAT or in a container",
  "key-file FILE": `the private key and certificate that keep the address stable, created on first use;
    ~/.local/state/rivulet/super-peer-PORT.pem by default`,
  searchable: "respond to pages' searches with file names",
};

export interface Listening extends Omit<ListenerOptions, "certificate"> {
  /** Undefined when the key is for this run only. */
  readonly keyFile: string | undefined;
  readonly searchable: boolean;
}

/**
 * Undefined without `--listen`.
 * @throws RivuletError `bad-option`.
 */
export function readListening(given: Values<typeof LISTEN_ARGUMENTS>): Listening | undefined {
  const { listen, "public-address": publicAddress, "key-file": keyFile } = given;
  if (listen === undefined) {
    const stray = Object.keys(LISTEN_ARGUMENTS).find((name) => name in given);
    if (stray) throw badOption(`--${stray} needs --listen PORT.`);
    return undefined;
  }
  const { host, port } = readHostAndPort(listen.replace(/^(0\.0\.0\.0|\[::\]):/, ""));
  if (port === undefined)
    throw badOption(
      `--listen must be a port from 0 to ${MAX_PORT}, such as 4433 or 192.168.1.20:4433, not "${listen}".`,
    );
  const outside = publicAddress === undefined ? { host: host ?? ownHost() } : readHostAndPort(publicAddress);
  if (outside.host === undefined || outside.port === 0)
    throw badOption(
      `--public-address must be an IP address such as 203.0.113.7, 203.0.113.7:4433 or [2001:db8::7]:4433, not "${publicAddress}". Browsers cannot dial host names.`,
    );
  return {
    host,
    port,
    publicHost: outside.host,
    publicPort: outside.port,
    // A free port gives another address each time anyway.
    keyFile: keyFile ?? (port === 0 ? undefined : defaultKeyFile(port)),
    searchable: given.searchable === true,
  };
}

/** Reads an IP address, a port, or both. Empty for invalid input. */
function readHostAndPort(text: string): { readonly host?: string | undefined; readonly port?: number } {
  const bare = text.replace(/^\[(.*)\]$/, "$1");
  if (isHost(bare)) return { host: bare };
  const [, bracketed, host = bracketed, digits] = /^(?:\[(.+)\]:|([^:]+):)?(\d+)$/.exec(text) ?? [];
  const port = Number(digits);
  return port <= MAX_PORT && (host === undefined || isHost(host)) ? { host, port } : {};
}

/** One for each port, because two super peers with one key would have the same node id in the overlay. */
function defaultKeyFile(port: number): string {
  const state = process.env.XDG_STATE_HOME || join(homedir(), ".local", "state");
  return join(state, "rivulet", `super-peer-${port}.pem`);
}

/** The address of this machine that most pages can reach: IPv4 before IPv6, then a public one before others. */
function ownHost(): string {
  const rank = (host: string) => 2 * Number(isIPv6(host)) + Number(isPrivate(host));
  const hosts = Object.values(networkInterfaces())
    .flatMap((infos) => infos ?? [])
    .filter(({ internal, address }) => !internal && !/^(fe80:|169\.254\.)/.test(address))
    .map(({ address }) => address);
  return hosts.sort((one, other) => rank(one) - rank(other))[0] ?? "127.0.0.1";
}

/**
 * @param served the folder whose files anybody can have
 * @throws RivuletError `bad-option`, `file-unreadable`, `file-unwritable`, `connection-failed`.
 */
export async function listen(
  platform: NodePlatform,
  listening: Listening,
  served: string | undefined,
): Promise<UdpListener> {
  const { keyFile } = listening;
  if (keyFile && served !== undefined && isWithin(await realpath(served), realLocation(resolve(keyFile))))
    throw badOption(
      `The key file "${keyFile}" would be published with "${served}". Pass a --key-file outside that folder.`,
    );
  const certificate = keyFile ? await loadOrCreateCertificate(keyFile) : makeCertificate();
  const { openListener } = await import("../platform/webrtc-direct/listener.ts");
  return openListener(platform.webRtc, { ...listening, certificate });
}

export function reportAddress(listener: UdpListener, { keyFile }: Listening, output: Output): void {
  const { port } = listener;
  const { host } = listener.address;
  const address = formatAddress(listener.address);
  output.result({ type: "listening", address, port, keyFile: keyFile ?? null }, [address]);
  output.print(`Listening on UDP port ${port}. Add to the script tag: data-super-peers="${address}"`);
  output.print(
    keyFile
      ? `The address depends on the key in ${keyFile}: keep that file, and keep it secret.`
      : "The address is for this run only. Use a fixed port for a stable address.",
  );
  if (isPrivate(host))
    output.print(
      `${host} cannot be reached from the internet. Behind NAT, forward the port and pass --public-address.`,
    );
}
