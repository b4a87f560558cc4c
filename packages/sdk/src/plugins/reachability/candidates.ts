import { candidatesIn, isPublicIpv4 } from "../../platform/webrtc/candidate-line.ts";

/** What the ICE candidates of one side say about its network. */
export interface Gathered {
  hasCandidate: boolean;
  hasRelay: boolean;
  /** Server-reflexive addresses, and host addresses that are public. */
  readonly publicAddresses: Set<string>;
}

export function nothingGathered(): Gathered {
  return { hasCandidate: false, hasRelay: false, publicAddresses: new Set() };
}

/** The other side's signals are untrusted. */
const MAX_ADDRESSES = 8;

/** Adds the candidates of a signal: one that trickles, or those in a session description. */
export function gather(gathered: Gathered, signal: object): void {
  const { sdp, candidate } = signal as { sdp?: unknown; candidate?: { candidate?: unknown } | null };
  const text = sdp ?? candidate?.candidate;
  if (typeof text !== "string") return;
  for (const { address, type } of candidatesIn(text)) {
    gathered.hasCandidate = true;
    gathered.hasRelay ||= type === "relay";
    // A browser drops a reflexive candidate that equals a host candidate, so a public IPv4 host address counts as one.
    const isPublic = type === "srflx" || (type === "host" && isPublicIpv4(address));
    if (isPublic && gathered.publicAddresses.size < MAX_ADDRESSES) gathered.publicAddresses.add(address);
  }
}
