import { fromBase64Url, fromHex, toBase64Url, toHex } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { PEER_ID_BYTES } from "../base/ids.ts";
import type { NodeId, SuperPeerAddress } from "./ports.ts";

const ADDRESS = /^(?:\[([^\]]*)\]|([^:/]*)):(\d+)\/(.*)$/;
const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\.){4}$/;
const HASH_BYTES = 32;
export const MAX_PORT = 65_535;

/**
 * Reads `203.0.113.7:4433/HASH` or `[2001:db8::7]:4433/HASH`.
 * @throws RivuletError `bad-option`.
 */
export function parseAddress(text: unknown): SuperPeerAddress {
  const isText = typeof text === "string";
  const wrong = (what: string) =>
    new RivuletError(
      "bad-option",
      `The super peer's address ${isText ? `"${text}" ` : ""}${what}. Copy what \`rivulet seed --listen\` prints.`,
    );
  const parts = isText && ADDRESS.exec(text);
  if (!parts) throw wrong("must be a string such as 203.0.113.7:4433/HASH or [2001:db8::7]:4433/HASH");
  const [, bracketed, plain = "", digits, written = ""] = parts;
  const host = (bracketed ?? plain).toLowerCase();
  if (!isHost(host)) throw wrong("must begin with an IP address: browsers cannot dial host names");
  const port = Number(digits);
  if (port < 1 || port > MAX_PORT) throw wrong(`needs a port from 1 to ${MAX_PORT}`);
  const hash = fromBase64Url(written);
  if (hash?.length !== HASH_BYTES) throw wrong("must end with its certificate's hash, 43 characters");
  return { host, port, certificate: toHex(hash) };
}

export function formatAddress(address: SuperPeerAddress): string {
  return `${hostAndPort(address)}/${toBase64Url(fromHex(address.certificate))}`;
}

export function hostAndPort({ host, port }: Pick<SuperPeerAddress, "host" | "port">): string {
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

export function nodeIdOf({ certificate }: Pick<SuperPeerAddress, "certificate">): NodeId {
  return certificate.slice(0, 2 * PEER_ID_BYTES) as NodeId;
}

/** Whether this is an IP address, other than the one of all zeros, which names no machine. */
export function isHost(text: string): boolean {
  return /[^0.:]/.test(text) && (IPV4.test(`${text}.`) || isIpv6(text));
}

function isIpv6(text: string): boolean {
  const halves = text.split("::");
  const groups = halves.flatMap((half) => (half ? half.split(":") : []));
  const isWhole = halves.length === 1 ? groups.length === 8 : halves.length === 2 && groups.length < 8;
  return isWhole && groups.every((group) => /^[0-9a-f]{1,4}$/i.test(group));
}
