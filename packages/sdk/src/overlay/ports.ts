import type { PeerId } from "../base/ids.ts";
import type { Connection, ConnectionEvents, Transport } from "../engine/ports.ts";

/**
 * A point on the ring. A node's id is the first 16 bytes of the SHA-256 of its DTLS certificate, so that a connection
 * proves it. It has the shape of a peer id, and is what transports know the other end by.
 */
export type NodeId = PeerId;

/** Where a super peer listens; written `203.0.113.7:4433/HASH`, with the hash as base64url. */
export interface SuperPeerAddress {
  /** An IP address; IPv6 without brackets. */
  readonly host: string;
  readonly port: number;
  /** The SHA-256 of its certificate, 64 lower-case hex digits. The first 32 are its node id. */
  readonly certificate: string;
}

/** Makes overlay connections with one certificate. A connection opens only if the remote certificate matches `peer`. */
export interface Endpoint extends Transport {
  readonly nodeId: NodeId;
}

/** A page's endpoint. */
export interface Dialler extends Endpoint {
  /** Connects without signaling. `onClose` brings an error whose message tells the site's owner what is wrong. */
  dial(address: SuperPeerAddress, events: ConnectionEvents): Connection;
}

/** A super peer's endpoint. All its connections use one UDP port, and name the address that pages reach it by. */
export interface Listener extends Endpoint {
  /** For the engine's connections: on the same port, and with any certificate at the other end. */
  readonly swarm: Transport;
  /** Accepts incoming dials. Each begins with `onOpen`, and its `peer` is the node id that its certificate proves. */
  accept(events: ConnectionEvents): void;
}
