import type { PeerId } from "../base/ids.ts";
import type { Connection, ConnectionEvents, Transport } from "../engine/ports.ts";

/**
 * A point on the ring. A peer's place is the first 16 bytes of the SHA-256 of its DTLS certificate, so that a connection
 * proves it. It has the shape of a peer id, and is what transports know the other end by.
 */
export type NodeId = PeerId;

/** Where a super peer listens; written `203.0.113.7:4433/HASH`, with the hash as base64url. */
export interface SuperPeerAddress {
  /** An IP address; one of version 6 without its brackets. */
  readonly host: string;
  readonly port: number;
  /** The SHA-256 of its certificate, 64 lower-case hex digits. The first 32 are its place. */
  readonly certificate: string;
}

/** Makes the connections of the network with one certificate. None opens unless the other end has that of `peer`. */
export interface Endpoint extends Transport {
  readonly nodeId: NodeId;
}

/** A page's endpoint. */
export interface Dialler extends Endpoint {
  /** Connects without any signal. `onClose` brings an error whose message tells the site's owner what is wrong. */
  dial(address: SuperPeerAddress, events: ConnectionEvents): Connection;
}

/** A super peer's endpoint. All its connections use one UDP port, and name the address that pages reach it by. */
export interface Listener extends Endpoint {
  /** For the engine's connections: on the same port, and with any certificate at the other end. */
  readonly swarm: Transport;
  /** Takes those who dial. Each begins with `onOpen`, and its `peer` is the place that its certificate proves. */
  accept(events: ConnectionEvents): void;
}
