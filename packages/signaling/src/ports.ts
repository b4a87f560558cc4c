import { createHash, createHmac, randomBytes, randomInt } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { type PeerId, parsePeerId, type Random, seededRandom } from "@rivulet/sdk/protocol";
import type { Caller } from "./admission/permissions.ts";
import type { LogLevel } from "./config/options.ts";
import { jsonLogger, type Logger } from "./monitoring/logger.ts";
import type { ConnectionId, Outgoing, Refusal } from "./outgoing.ts";

/** A message as it arrived. A text frame is valid UTF-8 (RFC 6455 §8.1). */
export interface Incoming {
  readonly data: Buffer;
  readonly isBinary: boolean;
}

/** One of the protocols that the server speaks. It only decides: each call returns what is to be sent and closed. */
export interface ProtocolHandler {
  open(connection: ConnectionId, caller: Caller): void;
  /** Whether a connection on another protocol's path speaks this protocol, by its first message. */
  recognizes?(first: Incoming): boolean;
  /** Takes a message that has limits of its own and needs no response; false for every other one. */
  absorb?(connection: ConnectionId, incoming: Incoming, now: number): boolean;
  receive(connection: ConnectionId, incoming: Incoming, now: number): Outgoing[];
  /** Whether the client has identified itself. */
  isGreeted(connection: ConnectionId): boolean;
  /** Called about once a second, for what expires. */
  sweep(now: number): Outgoing[];
  /** The connection is closed, by either side. */
  close(connection: ConnectionId): void;
  /** An error message in the protocol's own format. */
  refuse(connection: ConnectionId, refusal: Refusal): Outgoing[];
}

/** In place of a request's body: too much of other unfinished ones is in memory. */
export const NO_ROOM = Symbol("no room");

export interface HttpRequest {
  readonly method: string;
  /** Without the base path and the query. */
  readonly path: string;
  /** As it was sent, without its question mark. */
  readonly query: string;
  readonly headers: IncomingHttpHeaders;
  /** The client's rate-limit key; see `addressKey`. */
  readonly address: string;
  /** Undefined if it is longer, or breaks off. */
  readonly readBody?: (maxBytes: number) => Promise<string | undefined | typeof NO_ROOM>;
}

/** An object is sent as JSON; a string or bytes need a `content-type` among the headers. */
export interface HttpResponse {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>> | string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The random name of one run of one server process. */
export type ProcessId = string;

/** What other processes are sent about a member: any JSON, which the receiver checks. */
export type Entry = Readonly<Record<string, unknown>>;

/** What a swarm's key begins with. The content follows, in hex. */
export const SWARM_PREFIX = { rivulet: "r:", webtorrent: "w:" } as const;

/** The other processes that share the swarms of this one. */
export interface ClusterPort {
  /** The swarm has its first member here. */
  opened(swarm: string): void;
  /** The swarm's last member here has left. */
  emptied(swarm: string): void;
  /** A member here has joined or changed. */
  put(swarm: string, peer: string, entry: Entry): void;
  /** A member here has left. */
  gone(swarm: string, peer: string): void;
  /** Sends a payload to another process; false when that process is not known to be alive. */
  carry(home: ProcessId, payload: Entry): boolean;
  /** Sends a payload to all other processes. */
  broadcast(payload: Entry): void;
  /** How many other processes are within reach. */
  others(): number;
}

/** For a server that is the only process. */
export const NO_CLUSTER: ClusterPort = {
  opened: () => {},
  emptied: () => {},
  put: () => {},
  gone: () => {},
  carry: () => false,
  broadcast: () => {},
  others: () => 0,
};

/** What the server takes from the process in which it runs. Tests replace parts of it. */
export interface Runtime {
  /** Milliseconds on a clock that never goes back. */
  readonly now: () => number;
  /** Milliseconds since the epoch. */
  readonly epochNow: () => number;
  readonly logger: Logger;
  readonly random: Random;
  /** The first 16 bytes of SHA-256 of the secret's 32 bytes; the secret is 64 lower-case hex digits. */
  readonly peerOfSecret: (secret: string) => PeerId;
  /** HMAC-SHA1 of a string, with the key and the string as UTF-8, in base64 with padding. */
  readonly hmacSha1: (key: string, text: string) => string;
  /** The name of this run of the server among the processes that share its swarms: 16 hex digits. */
  readonly processId: ProcessId;
}

const PEER_ID_HEX_DIGITS = 32;
const PROCESS_ID_BYTES = 8;

export function nodeRuntime(logLevel: LogLevel): Runtime {
  return {
    now: () => performance.now(),
    epochNow: () => Date.now(),
    logger: jsonLogger(logLevel),
    random: seededRandom(randomInt(2 ** 32)),
    peerOfSecret: (secret) => {
      const digest = createHash("sha256").update(Buffer.from(secret, "hex")).digest("hex");
      return parsePeerId(digest.slice(0, PEER_ID_HEX_DIGITS));
    },
    hmacSha1: (key, text) => createHmac("sha1", key).update(text).digest("base64"),
    processId: randomBytes(PROCESS_ID_BYTES).toString("hex"),
  };
}
