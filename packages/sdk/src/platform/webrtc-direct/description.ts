import { toHex } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { nodeIdOf } from "../../overlay/address.ts";
import type { NodeId, SuperPeerAddress } from "../../overlay/ports.ts";
import { MAX_FRAME_BYTES } from "../../protocol/limits.ts";
import { certificateFingerprint } from "../webrtc/fingerprint.ts";

/** All that differs between the session descriptions of two data channels. */
export interface Description {
  /** For ICE. */
  readonly name: string;
  readonly password: string;
  /** Its SHA-256, as hex digits. */
  readonly certificate: string;
  /** The `active` end begins the DTLS handshake. */
  readonly setup: string;
}

/** RFC 8839, section 5.4. libdatachannel's binding ends the process when it is given others as its own. */
const NAME = /^[A-Za-z0-9+/]{4,256}$/;
const PASSWORD = /^[A-Za-z0-9+/]{22,256}$/;
const SETUP = /^(actpass|active|passive)$/;

/**
 * @param nodeId the node whose certificate must be the only one in the description
 * @throws RivuletError `peer-untrusted`, `message-malformed`.
 */
export function readDescription(sdp: string, nodeId?: NodeId): Description {
  const certificate = toHex(certificateFingerprint({ sdp }) ?? new Uint8Array());
  if (!certificate || (nodeId && nodeIdOf({ certificate }) !== nodeId))
    throw new RivuletError(
      "peer-untrusted",
      "The session description must have exactly one certificate fingerprint, the peer's.",
    );
  const read = (attribute: string, shape: RegExp): string => {
    const value = new RegExp(`^a=${attribute}:(.*)`, "m").exec(sdp)?.[1] ?? "";
    if (shape.test(value)) return value;
    throw new RivuletError("message-malformed", `Malformed signal: no valid ${attribute}.`);
  };
  return {
    name: read("ice-ufrag", NAME),
    password: read("ice-pwd", PASSWORD),
    certificate,
    setup: read("setup", SETUP),
  };
}

export function writeDescription({ name, password, certificate, setup }: Description): string {
  return [
    "v=0",
    "o=- 0 0 IN IP4 0.0.0.0",
    "s=-",
    "t=0 0",
    "a=group:BUNDLE 0",
    "m=application 9 UDP/DTLS/SCTP webrtc-datachannel",
    "c=IN IP4 0.0.0.0",
    "a=mid:0",
    `a=ice-ufrag:${name}`,
    `a=ice-pwd:${password}`,
    `a=fingerprint:sha-256 ${certificate.toUpperCase().replace(/..\B/g, "$&:")}`,
    `a=setup:${setup}`,
    "a=sctp-port:5000",
    `a=max-message-size:${MAX_FRAME_BYTES}`,
    "",
  ].join("\r\n");
}

export function candidateAt({ host, port }: Pick<SuperPeerAddress, "host" | "port">): string {
  return `candidate:0 1 UDP 2130706431 ${host} ${port} typ host`;
}

/*
 * A direct dial has no signals: each end writes the other's description. The page leaves its own offer as it is, and
 * chooses the super peer's ICE username fragment, which is also its ICE password:
 *
 *     rivulet+1/ | the SHA-256 of the page's certificate (64 hex digits) | the page's ICE password
 *
 * Every STUN request carries this name and the page's own. The DTLS handshake then checks both certificates.
 */
const DIALLED_NAME = /^rivulet\+1\/([0-9a-f]{64})(.{22,})$/;

/** What the super peer at this address would answer. */
export function answerFrom(address: SuperPeerAddress, offer: Description): string {
  const name = `rivulet+1/${offer.certificate}${offer.password}`;
  const sdp = writeDescription({ name, password: name, certificate: address.certificate, setup: "passive" });
  return `${sdp}a=${candidateAt(address)}\r\n`;
}

/** What a page has offered, by the two names in its STUN request; undefined unless they are those of a direct dial. */
export function offerIn(dialledName: string, name: string): Description | undefined {
  const [, certificate, password] = DIALLED_NAME.exec(dialledName) ?? [];
  if (!certificate || !password || !NAME.test(dialledName) || !NAME.test(name)) return undefined;
  return { name, password, certificate, setup: "active" };
}
