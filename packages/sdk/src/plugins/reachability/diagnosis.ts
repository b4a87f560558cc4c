import { RivuletError } from "../../base/errors.ts";
import { isIpv6 } from "../../platform/webrtc/candidate-line.ts";
import type { NatKind } from "../../protocol/signaling/nat.ts";
import type { UnreachableCause } from "../../protocol/signaling/ping.ts";
import type { Gathered } from "./candidates.ts";

/** A dial whose offer was answered, and which never connected. */
export interface FailedDial {
  readonly local: Gathered;
  readonly remote: Gathered;
}

/** How this page's connections are configured. */
export interface IceSetup {
  /** Of all STUN and TURN servers. */
  readonly urls: readonly string[];
  readonly relayOnly: boolean;
}

/** The likely reason why all these dials failed. What is wrong on this side comes first. */
export function diagnose(dials: readonly FailedDial[], { urls, relayOnly }: IceSetup): UnreachableCause {
  if (relayOnly) return "turn-failed";
  if (!dials.some(({ local }) => local.hasCandidate)) return "webrtc-blocked";
  if (urls.length === 0) return "no-stun";
  const own = new Set(dials.flatMap(({ local }) => [...local.publicAddresses]));
  const others = dials.map(({ remote }) => [...remote.publicAddresses]).filter(({ length }) => length > 0);
  // A peer that got its public address proves that the server works.
  if (own.size === 0 && !dials.some(({ local }) => local.hasRelay))
    return others.length > 0 ? "udp-blocked" : "stun-unreachable";
  if (others.length === 0 && !dials.some(({ remote }) => remote.hasRelay)) return "peer-blocked";
  if (urls.some((url) => /^turn/i.test(url))) return "turn-failed";
  if (others.every((addresses) => addresses.some((address) => own.has(address)))) return "same-network";
  const versions = new Set([...own].map(isIpv6));
  // One STUN server cannot tell which of the two NATs maps each destination to another port.
  return others.flat().some((address) => versions.has(isIpv6(address))) ? "symmetric-nat" : "other";
}

const USE_TURN = "A TURN server (--turn-urls) can relay such connections.";

const EXPLANATIONS: Readonly<Record<UnreachableCause, string>> = {
  "no-stun": "No STUN server is set. Start rivulet-signal with --stun-port 3478, and open that UDP port.",
  "stun-unreachable":
    "Neither side got a response from the STUN server. Open its UDP port; behind a CDN or load balancer, set --stun-urls.",
  "udp-blocked":
    "The STUN server responds to peers but not to this browser: this network seems to block UDP. A TURN server over TCP or TLS (--turn-urls) can get through.",
  "webrtc-blocked": "This browser gathers no ICE candidates. Check its WebRTC settings and extensions.",
  "peer-blocked": `The peers have no public address: their networks or browsers seem to block UDP. ${USE_TURN}`,
  "same-network": `The peers are behind the same NAT, which seems to pass neither mDNS nor hairpin traffic. ${USE_TURN}`,
  "symmetric-nat": `Both sides have public addresses, so one is probably behind a symmetric NAT or a strict firewall. ${USE_TURN}`,
  "turn-failed":
    "No TURN server relayed the connection. Clients need a token for it, or the server --turn-without-tokens. Check --turn-urls, the secret, and the TURN server's ports and external address.",
  other: `The two sides have no IP version in common. ${USE_TURN}`,
};

/** `nat`: this page's, if it is known. */
export function peersUnreachable(cause: UnreachableCause, nat?: NatKind): RivuletError {
  const own = cause === "symmetric-nat" && nat ? ` This browser is behind a ${nat} NAT.` : "";
  const message = `No peer could be reached (${cause}), so files come from the origin. ${EXPLANATIONS[cause]}${own}`;
  return new RivuletError("peers-unreachable", message, { cause });
}
