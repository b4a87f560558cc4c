import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { isIP } from "node:net";
import { localAddressFor } from "./networks.ts";
import type { SocketAddress } from "./stun-message.ts";
import { TurnAllocation, type TurnServer } from "./turn.ts";

/** A connection that may use relays only is bound to this address, so that it cannot send to any other machine. */
export const LOOPBACK = "127.0.0.1";

/** A local socket that stands for one address of the other peer: the relay carries there what is sent to it. */
type Forwarder = Socket;

/** How many addresses of the other peer are used. */
const MAX_FORWARDERS = 64;
const CANDIDATE = /^(?:a=)?candidate:(\S+) (\d+) udp \d+ (\S+) (\d+) typ /i;
/** The priority of a relayed candidate, so that every direct path is preferred (RFC 8445, section 5.1.2). */
const PRIORITY = 2 ** 24 - 1;

interface PathEvents {
  /** Receives the candidate by which the other peer reaches this one. */
  readonly onCandidate: (candidate: string) => void;
  /** No server relays. Receives the first server's error, or undefined when there is no server. */
  readonly onFailure: (error: Error | undefined) => void;
  /** The connection to the server was lost. */
  readonly onLost: () => void;
}

const ignore = () => undefined;

/**
 * Routes a connection through a TURN server. libjuice itself reaches TURN servers by UDP only, and sends to every
 * address that the other peer names even when it should use relays only (libdatachannel, issue 1587). So the connection
 * gets forwarders on this machine in place of those addresses.
 */
export class RelayedPath {
  readonly #allocation: Promise<TurnAllocation>;
  /** By the address for which each one stands. */
  readonly #forwarders = new Map<string, Promise<Forwarder>>();
  readonly #byChannel = new Map<number, Forwarder>();
  /** The connection's own port: the first one that sends to a forwarder. */
  #port: number | undefined;
  #isClosed = false;

  /** Uses the first of these servers that responds. */
  constructor(servers: readonly TurnServer[], { onCandidate, onFailure, onLost }: PathEvents) {
    const events = {
      onLost: () => {
        if (!this.#isClosed) onLost();
      },
      onChannelData: (channel: number, data: Buffer) => this.#deliver(this.#byChannel.get(channel), data),
      onDataIndication: (from: SocketAddress, data: Buffer) =>
        void this.#forwarderTo(from).then((forwarder) => this.#deliver(forwarder, data), ignore),
    };
    const opening = servers.map((server) => TurnAllocation.open(server, events));
    this.#allocation = Promise.any(opening);
    this.#allocation.then(
      (chosen) => {
        for (const each of opening)
          each.then((allocation) => (allocation !== chosen || this.#isClosed) && allocation.close(), ignore);
        const { ip, port } = chosen.relayed;
        if (!this.#isClosed)
          onCandidate(`candidate:1 1 UDP ${PRIORITY} ${ip} ${port} typ relay raddr 0.0.0.0 rport 0`);
      },
      ({ errors: [error] }: AggregateError) => {
        if (!this.#isClosed) onFailure(error);
      },
    );
  }

  /** Returns a candidate on this machine for one of the other peer; undefined when no relay reaches that. */
  async localCandidate(candidate: string): Promise<string | undefined> {
    const [, foundation, component, ip = "", port] = CANDIDATE.exec(candidate) ?? [];
    // A host name would have to be looked up, and others could see that.
    if (!isIP(ip)) return undefined;
    const socket = await this.#forwarderTo({ ip, port: Number(port) });
    return `candidate:${foundation} ${component} UDP ${PRIORITY} ${LOOPBACK} ${socket.address().port} typ host`;
  }

  /** The address from which the TURN server is reached; undefined when none relays. */
  localAddress(): Promise<string | undefined> {
    return this.#allocation.then(
      ({ host }) => localAddressFor(host),
      () => undefined,
    );
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#allocation.then((allocation) => allocation.close(), ignore);
    for (const forwarder of this.#forwarders.values()) forwarder.then((socket) => socket.close(), ignore);
  }

  #forwarderTo(peer: SocketAddress): Promise<Forwarder> {
    const key = `${peer.ip} ${peer.port}`;
    const known = this.#forwarders.get(key);
    if (known) return known;
    if (this.#isClosed || this.#forwarders.size >= MAX_FORWARDERS)
      return Promise.reject(new Error("The relayed path is closed, or has too many addresses."));
    const forwarder = this.#openForwarder(peer);
    this.#forwarders.set(key, forwarder);
    return forwarder;
  }

  async #openForwarder(peer: SocketAddress): Promise<Forwarder> {
    const allocation = await this.#allocation;
    const channel = await allocation.bind(peer);
    const socket = createSocket("udp4");
    socket.on("error", () => undefined);
    socket.on("message", (data, { port }) => {
      this.#port ??= port;
      if (port === this.#port) allocation.send(channel, data);
    });
    await once(socket.bind(0, LOOPBACK), "listening");
    this.#byChannel.set(channel, socket);
    return socket;
  }

  #deliver(forwarder: Forwarder | undefined, data: Buffer): void {
    // Until the connection has sent something its port is unknown. The other peer repeats what is lost.
    if (forwarder && this.#port !== undefined && !this.#isClosed) forwarder.send(data, this.#port, LOOPBACK);
  }
}
