import { createHash, randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { connect, isIP, type Socket } from "node:net";
import { connect as connectSecurely } from "node:tls";
import { minute, second } from "../../base/time.ts";
import {
  ATTRIBUTES,
  type Attribute,
  KINDS,
  METHODS,
  padded,
  readAddress,
  readStun,
  type SocketAddress,
  type StunMessage,
  writeAddress,
  writeStun,
} from "./stun-message.ts";

export interface TurnServer {
  readonly host: string;
  readonly port: number;
  readonly transport: "udp" | "tcp" | "tls";
  readonly username: string;
  readonly password: string;
}

/** The TURN servers among these. STUN servers are left out. */
export function turnServersOf(iceServers: readonly RTCIceServer[]): TurnServer[] {
  return iceServers.flatMap(({ urls, username = "", credential = "" }) =>
    [urls].flat().flatMap((url) => {
      const parts = /^(turns?):(?:\[([^\]]+)\]|([^:?]+))(?::(\d+))?(?:\?transport=(udp|tcp))?$/i.exec(url);
      if (!parts) return [];
      const [, scheme = "", bracketed, name = "", port, transport] = parts;
      const isSecure = scheme.toLowerCase() === "turns";
      return {
        host: bracketed ?? name,
        port: Number(port ?? (isSecure ? 5349 : 3478)),
        transport: isSecure ? "tls" : transport?.toLowerCase() === "tcp" ? "tcp" : "udp",
        username,
        password: credential,
      } as const;
    }),
  );
}

interface AllocationEvents {
  /** Data from the address to which this channel is bound. */
  onChannelData(channel: number, data: Buffer): void;
  /** Data from another port of such an address (a Data indication). */
  onDataIndication(from: SocketAddress, data: Buffer): void;
  /** The connection to the server was lost. */
  onLost(): void;
}

const FIRST_CHANNEL = 0x4000;
/** Over UDP a request without a response is retransmitted after this time, then after twice that, and so on. */
const REPEAT_AFTER_MS = second / 4;
const REQUEST_TIMEOUT_MS = 8 * second;
/** A permission lasts five minutes, a channel and an allocation ten (RFC 8656). */
const REFRESH_EVERY_MS = 4 * minute;
/** The protocol number of UDP. */
const UDP = 17;

/** An address at a TURN server that relays to this machine. */
export class TurnAllocation {
  readonly #server: TurnServer;
  readonly #events: AllocationEvents | undefined;
  readonly #socket: TurnSocket;
  #relayed: SocketAddress | undefined;
  readonly #channels = new Map<number, SocketAddress>();
  /** Called with the response to a request, or with why there is none. By the request's id. */
  readonly #requests = new Map<string, (response: StunMessage | Error) => void>();
  /** The realm and nonce for them come with the error response to the first request. */
  #credentials: { readonly attributes: readonly Attribute[]; readonly key: Buffer } | undefined;
  readonly #refreshTimer: ReturnType<typeof setInterval>;
  #isClosed = false;

  private constructor(server: TurnServer, events?: AllocationEvents) {
    this.#server = server;
    this.#events = events;
    const openSocket = server.transport === "udp" ? overUdp : overTcp;
    this.#socket = openSocket(server, {
      onMessage: (message) => this.#receive(message),
      onFailure: (error) => this.#fail(error),
    });
    this.#refreshTimer = setInterval(() => this.#refresh(), REFRESH_EVERY_MS);
    this.#refreshTimer.unref();
  }

  /** Rejects when the server does not respond, or refuses. */
  static async open(server: TurnServer, events?: AllocationEvents): Promise<TurnAllocation> {
    const allocation = new TurnAllocation(server, events);
    try {
      const { id, attributes } = await allocation.#request(METHODS.allocate, () => [
        [ATTRIBUTES.transport, Uint8Array.of(UDP, 0, 0, 0)],
      ]);
      allocation.#relayed = readAddress(attributes.get(ATTRIBUTES.relayed), id);
      if (!allocation.#relayed) throw new Error("The TURN server returned no relayed address.");
      return allocation;
    } catch (error) {
      allocation.close();
      throw error;
    }
  }

  /** The address at the server. */
  get relayed(): SocketAddress {
    return this.#relayed as SocketAddress;
  }

  get host(): string {
    return this.#server.host;
  }

  /** Opens a channel to an address, and returns its number. */
  async bind(peer: SocketAddress): Promise<number> {
    const channel = FIRST_CHANNEL + this.#channels.size;
    this.#channels.set(channel, peer);
    await this.#bind(channel, peer);
    return channel;
  }

  send(channel: number, data: Uint8Array): void {
    const head = Buffer.alloc(4);
    head.writeUInt16BE(channel);
    head.writeUInt16BE(data.length, 2);
    this.#socket.send(Buffer.concat([head, data]));
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearInterval(this.#refreshTimer);
    // Without this the server would keep the address for ten minutes.
    if (this.#relayed) this.#write(METHODS.refresh, randomBytes(12), [[ATTRIBUTES.lifetime, uint32(0)]]);
    setImmediate(() => this.#socket.close());
    this.#fail(new Error("The TURN allocation was closed."));
  }

  #refresh(): void {
    const ignore = () => undefined;
    this.#request(METHODS.refresh, () => []).catch(ignore);
    for (const [channel, peer] of this.#channels) this.#bind(channel, peer).catch(ignore);
  }

  async #bind(channel: number, peer: SocketAddress): Promise<void> {
    await this.#request(METHODS.bind, (id) => [
      [ATTRIBUTES.channel, uint32(channel * 0x10000)],
      [ATTRIBUTES.peer, writeAddress(peer, id)],
    ]);
  }

  /** Sends a request, and again with credentials when the server requires them or its nonce has expired. */
  async #request(
    method: number,
    attributes: (id: Buffer) => readonly Attribute[],
    attempt = 1,
  ): Promise<StunMessage> {
    const id = randomBytes(12);
    const response = await this.#responseTo(id, () => this.#write(method, id, attributes(id)));
    if ((response.type & KINDS.error) === KINDS.success) return response;
    const [, , hundreds = 0, rest = 0, ...reason] = response.attributes.get(ATTRIBUTES.error) ?? [];
    const code = 100 * (hundreds & 7) + rest;
    if ((code !== 401 || attempt > 1) && (code !== 438 || attempt > 3))
      throw new Error(`The TURN server returned error ${code} (${Buffer.from(reason)}).`);
    this.#setCredentials(response);
    return this.#request(method, attributes, attempt + 1);
  }

  #setCredentials({ attributes }: StunMessage): void {
    const { username, password } = this.#server;
    const nonce = attributes.get(ATTRIBUTES.nonce) ?? Buffer.alloc(0);
    const realm = attributes.get(ATTRIBUTES.realm) ?? Buffer.alloc(0);
    this.#credentials = {
      attributes: [
        [ATTRIBUTES.username, Buffer.from(username)],
        [ATTRIBUTES.realm, Buffer.from(realm)],
        [ATTRIBUTES.nonce, Buffer.from(nonce)],
      ],
      key: createHash("md5").update(`${username}:${realm}:${password}`).digest(),
    };
  }

  #write(method: number, id: Buffer, attributes: readonly Attribute[]): void {
    const { attributes: own = [], key } = this.#credentials ?? {};
    this.#socket.send(writeStun({ type: method | KINDS.request, id }, [...attributes, ...own], key));
  }

  #responseTo(id: Buffer, write: () => void): Promise<StunMessage> {
    return new Promise((resolve, reject) => {
      let timer: ReturnType<typeof setTimeout>;
      const settle = (response: StunMessage | Error) => {
        clearTimeout(timer);
        this.#requests.delete(id.toString("hex"));
        if (response instanceof Error) reject(response);
        else resolve(response);
      };
      const send = (waitMs: number, leftMs: number) => {
        if (leftMs <= 0) return settle(new Error("The TURN server does not respond."));
        write();
        timer = setTimeout(() => send(2 * waitMs, leftMs - waitMs), waitMs);
      };
      this.#requests.set(id.toString("hex"), settle);
      send(this.#server.transport === "udp" ? REPEAT_AFTER_MS : REQUEST_TIMEOUT_MS, REQUEST_TIMEOUT_MS);
    });
  }

  #receive(message: Buffer): void {
    if (isChannelData(message)) {
      const data = message.subarray(4, 4 + message.readUInt16BE(2));
      return this.#events?.onChannelData(message.readUInt16BE(0), data);
    }
    const stun = readStun(message);
    if (!stun) return;
    if (stun.type !== (METHODS.data | KINDS.indication))
      return this.#requests.get(stun.id.toString("hex"))?.(stun);
    const from = readAddress(stun.attributes.get(ATTRIBUTES.peer), stun.id);
    const data = stun.attributes.get(ATTRIBUTES.data);
    if (from && data) this.#events?.onDataIndication(from, data);
  }

  #fail(error: Error): void {
    for (const settle of [...this.#requests.values()]) settle(error);
    if (this.#relayed && !this.#isClosed) this.#events?.onLost();
  }
}

const uint32 = (value: number): Buffer => Buffer.from(value.toString(16).padStart(8, "0"), "hex");

/** Channel data begins with the channel's number, 0x4000 or more. STUN messages begin with smaller numbers. */
function isChannelData(message: Buffer): boolean {
  return message.length >= 4 && (message[0] ?? 0) >= 0x40;
}

/** Carries messages to and from a TURN server. */
interface TurnSocket {
  send(message: Uint8Array): void;
  close(): void;
}

interface SocketEvents {
  onMessage(message: Buffer): void;
  onFailure(error: Error): void;
}

function overUdp({ host, port }: TurnServer, { onMessage, onFailure }: SocketEvents): TurnSocket {
  let isClosed = false;
  // The socket's type has to fit the address, and some hosts have IPv6 addresses only.
  const connected = lookup(host).then(async ({ address, family }) => {
    const socket = createSocket(family === 6 ? "udp6" : "udp4");
    // A connected socket receives from the server only.
    socket.on("message", onMessage).on("error", onFailure).connect(port, address);
    await once(socket, "connect");
    return socket;
  });
  return {
    // Node throws when a closed socket sends.
    send: (message) => void connected.then((socket) => isClosed || socket.send(message), onFailure),
    close: () => {
      isClosed = true;
      connected.then((socket) => socket.close(), onFailure);
    },
  };
}

function overTcp({ host, port, transport }: TurnServer, { onMessage, onFailure }: SocketEvents): TurnSocket {
  const socket: Socket =
    transport === "tls"
      ? connectSecurely({ host, port, ...(!isIP(host) && { servername: host }) })
      : connect({ host, port });
  let received: Buffer = Buffer.alloc(0);
  socket.setNoDelay(true);
  socket.on("data", (data: Buffer) => {
    received = received.length === 0 ? data : Buffer.concat([received, data]);
    while (received.length >= 4) {
      const headerBytes = isChannelData(received) ? 4 : 20;
      const length = received.readUInt16BE(2) + headerBytes;
      if (received.length < padded(length)) return;
      onMessage(received.subarray(0, length));
      received = received.subarray(padded(length));
    }
  });
  socket
    .on("error", onFailure)
    .on("close", () => onFailure(new Error("The TURN server closed the connection.")));
  return {
    send: (message) => {
      socket.write(message);
      const missing = padded(message.length) - message.length;
      if (missing > 0) socket.write(Buffer.alloc(missing));
    },
    close: () => socket.destroy(),
  };
}
