import {
  type ClientMessage,
  decodeServerMessage,
  encodeClientMessage,
  type ServerMessage,
  SIGNAL_VERSION,
  seededRandom,
} from "@rivulet/sdk/protocol";
import type { Admission } from "#signaling/admission/admission.ts";
import { EVERYTHING, type Permissions } from "#signaling/admission/permissions.ts";
import { DEFAULTS, type SignalingOptions } from "#signaling/config/assemble.ts";
import type { Connections } from "#signaling/connections.ts";
import { type Core, createCore } from "#signaling/core.ts";
import type { Counts, Protocol } from "#signaling/monitoring/counts.ts";
import { type ConnectionId, joined, type Outgoing } from "#signaling/outgoing.ts";
import { nodeRuntime } from "#signaling/ports.ts";
import { contentNo, dialNo, type Identity, identity } from "./identities.ts";

export const content = contentNo(1);
export const dial = dialNo(1);
export const signal = { type: "offer", sdp: "v=0" };
export const [ann, bob, eve] = [identity(1), identity(2), identity(3)];

/** A client that differs from the default one. */
export interface Newcomer {
  readonly protocol?: Protocol;
  readonly address?: string;
  readonly group?: string;
  readonly site?: string;
  readonly permissions?: Partial<Permissions>;
  readonly expiresAt?: number;
}

/** The server's core in virtual time, without sockets and services. */
export class Stage {
  readonly service: Connections;
  readonly core: Core;
  readonly counts: Counts;
  readonly rivulet: Core["rivulet"];
  readonly webTorrent: Core["webTorrent"];
  readonly #admission: Admission;
  readonly #addresses = new Map<ConnectionId, string>();
  now = 0;

  constructor(given: Partial<SignalingOptions> = {}) {
    const options = { ...DEFAULTS, ...given };
    const runtime = {
      ...nodeRuntime("silent"),
      random: seededRandom(1),
      now: () => this.now,
      epochNow: () => this.now,
    };
    this.core = createCore(options, runtime);
    this.counts = this.core.counts;
    this.rivulet = this.core.rivulet;
    this.webTorrent = this.core.webTorrent;
    this.service = this.core.connections;
    this.#admission = this.core.admission;
  }

  /** How much is stored about peers that speak Rivulet's own protocol. */
  get held() {
    const { sessions, directory } = this.rivulet;
    return { peers: sessions.peers, swarms: directory.swarms, members: directory.members };
  }

  /** Connects, and returns what the server sends for it. */
  arrive(newcomer: Newcomer = {}): { readonly connection: ConnectionId; readonly outgoing: Outgoing[] } {
    const { protocol = "rivulet", address = "192.0.2.1", group = "here", site = "", expiresAt } = newcomer;
    const connection = this.service.nextId();
    this.#admission.enter(address, this.now);
    this.#addresses.set(connection, address);
    const permissions = { ...EVERYTHING, ...newcomer.permissions };
    const arriving = { protocol, caller: { address, group, site, permissions }, expiresAt };
    return { connection, outgoing: this.service.open(connection, arriving, this.now) };
  }

  connect(newcomer: Newcomer = {}): ConnectionId {
    return this.arrive(newcomer).connection;
  }

  disconnect(connection: ConnectionId): void {
    this.service.disconnect(connection, this.now);
    this.#admission.exit(this.#addresses.get(connection) ?? "", this.now);
  }

  sweep(): Outgoing[] {
    return this.service.sweep(this.now);
  }

  text(connection: ConnectionId, text: string, isBinary = false): Outgoing[] {
    return this.service.receive(connection, { data: Buffer.from(text), isBinary }, this.now);
  }

  send(connection: ConnectionId, message: ClientMessage): Outgoing[] {
    return this.text(connection, encodeClientMessage(message));
  }

  hello(connection: ConnectionId, { peer, secret }: Identity): Outgoing[] {
    return this.send(connection, { type: "hello", version: SIGNAL_VERSION, peer, secret });
  }

  /** Connects, sends `hello` and joins. */
  member(who: Identity, newcomer: Newcomer = {}): ConnectionId {
    const connection = this.connect(newcomer);
    this.hello(connection, who);
    this.join(connection);
    return connection;
  }

  join(connection: ConnectionId, complete = false): Outgoing[] {
    return this.send(connection, { type: "announce", content, want: 50, complete });
  }

  introduce(connection: ConnectionId, to: Identity): Outgoing[] {
    return this.send(connection, { type: "introduce", to: to.peer, content, dial, signal });
  }
}

/** The text of a message, as a client receives it. */
export function readText(delivery: Outgoing | undefined): string {
  return delivery?.type === "send" ? Buffer.from(joined(delivery.text), "latin1").toString("utf8") : "";
}

/** A message of Rivulet's own protocol; undefined when the delivery is none. */
export function messageOf(delivery: Outgoing | undefined): ServerMessage | undefined {
  return delivery?.type === "send" ? decodeServerMessage(readText(delivery)) : undefined;
}

/** What was sent and closed, in a few words each: the connection, and the message, error or reason. */
export function summarize(outgoing: readonly Outgoing[]): string[] {
  return outgoing.map((delivery) => {
    if (delivery.type === "close") return `${delivery.to} closed: ${delivery.reason}`;
    const text = readText(delivery);
    return `${delivery.to} ${text.startsWith('{"action"') ? trackerWord(text) : word(decodeServerMessage(text))}`;
  });
}

function word(message: ServerMessage): string {
  return message.type === "error" ? `error: ${message.code}` : message.type;
}

function trackerWord(text: string): string {
  const message: Record<string, unknown> = JSON.parse(text);
  const failure = message["failure reason"];
  if (failure !== undefined) return `failure: ${/\((.+)\)$/.exec(String(failure))?.[1]}`;
  if (message.action === "scrape") return "scrape";
  return ["offer", "answer"].find((kind) => kind in message) ?? "reply";
}
