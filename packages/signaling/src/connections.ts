import { type SignalCloseReason, second } from "@rivulet/sdk/protocol";
import type { Admission } from "./admission/admission.ts";
import type { Caller } from "./admission/permissions.ts";
import { MessageRate, type MessageRateOptions } from "./admission/rate-limits.ts";
import type { SignalingOptions } from "./config/options.ts";
import type { Counts, Protocol } from "./monitoring/counts.ts";
import type { ConnectionId, Outgoing, Refusal } from "./outgoing.ts";
import type { Incoming, ProtocolHandler } from "./ports.ts";

interface ConnectionsParts {
  readonly options: MessageRateOptions & Pick<SignalingOptions, "greetingTimeoutMs">;
  readonly protocols: Readonly<Record<Protocol, ProtocolHandler>>;
  readonly admission: Pick<Admission, "enterWithToken" | "exitWithToken" | "message">;
  readonly counts: Counts;
}

/** What is known of a client when its connection opens. */
export interface NewConnection {
  readonly protocol: Protocol;
  readonly caller: Caller;
  /** When its token expires, in ms of the same clock as `now`; undefined: never. */
  readonly expiresAt: number | undefined;
}

interface Connection {
  protocol: Protocol;
  readonly caller: Caller;
  /** Undefined before its first message. */
  rate: MessageRate | undefined;
}

/** An error after which the server closes the connection. */
interface ClosingRefusal extends Refusal {
  readonly reason: SignalCloseReason;
}

const SWEEPS_PER_TIMEOUT = 4;
const SLOWEST_SWEEP_MS = 1 * second;

/**
 * Follows each connection from its upgrade to its close, and gives its messages to the handler of its protocol. It
 * only decides: each call returns what is to be sent and closed. A connection that a decision closes is forgotten at
 * once, and what it still sends is ignored.
 */
export class Connections {
  readonly #parts: ConnectionsParts;
  readonly #connections = new Map<ConnectionId, Connection>();
  readonly #openByProtocol: Record<Protocol, number> = { rivulet: 0, webtorrent: 0 };
  /** When the time for a client to identify itself ends, ms. All have equally long, so the oldest entry is due first. */
  readonly #greetBy = new Map<ConnectionId, number>();
  /** When tokens expire, ms. */
  readonly #expiresAt = new Map<ConnectionId, number>();
  #lastId = 0;

  constructor(parts: ConnectionsParts) {
    this.#parts = parts;
  }

  get size(): number {
    return this.#connections.size;
  }

  countOf(protocol: Protocol): number {
    return this.#openByProtocol[protocol];
  }

  /** For a connection that is about to be opened or refused. */
  nextId(): ConnectionId {
    return ++this.#lastId as ConnectionId;
  }

  open(id: ConnectionId, { protocol, caller, expiresAt }: NewConnection, now: number): Outgoing[] {
    const { protocols, admission, options } = this.#parts;
    const code = admission.enterWithToken(caller, now);
    if (code !== undefined) {
      const message =
        code === "connecting-too-fast"
          ? "The token holder connects too often; wait before reconnecting."
          : "The token holder has too many connections; close one, or wait.";
      return this.refuse(id, protocol, { code, message });
    }
    this.#connections.set(id, { protocol, caller, rate: undefined });
    this.#openByProtocol[protocol] += 1;
    this.#greetBy.set(id, now + options.greetingTimeoutMs);
    if (expiresAt !== undefined) this.#expiresAt.set(id, expiresAt);
    protocols[protocol].open(id, caller);
    return [];
  }

  /** Refuses a client on its WebSocket, because a page cannot read the response to a refused upgrade. */
  refuse(id: ConnectionId, protocol: Protocol, refusal: Refusal): Outgoing[] {
    this.#parts.counts.refusals.add(refusal.code);
    return [
      ...this.#parts.protocols[protocol].refuse(id, refusal),
      { type: "close", to: id, reason: "token-refused" },
    ];
  }

  receive(id: ConnectionId, incoming: Incoming, now: number): Outgoing[] {
    const connection = this.#connections.get(id);
    if (!connection) return [];
    const { counts, admission, options } = this.#parts;
    if (!connection.rate) {
      connection.rate = new MessageRate(options);
      this.#detectProtocol(id, connection, incoming);
    }
    counts[connection.protocol].messagesReceived += 1;
    if (this.#handlerOf(connection).absorb?.(id, incoming, now)) return [];
    // The connection's own rate comes first: a client that exceeds it takes nothing from what its address shares.
    const verdict = connection.rate.judge(now);
    if (verdict === "close") {
      const message = "Too many messages for too long.";
      return this.#close(id, { reason: "rate-limited", code: "rate-limited", message }, now);
    }
    if (verdict === "refuse" || !admission.message(connection.caller, now)) {
      counts.refusals.add("rate-limited");
      const message = "Too many messages; slow down.";
      return this.#handlerOf(connection).refuse(id, { code: "rate-limited", message });
    }
    return this.#handlerOf(connection).receive(id, incoming, now);
  }

  /** The response to a message that led to an exception in the server. */
  failed(id: ConnectionId): Outgoing[] {
    const connection = this.#connections.get(id);
    const message = "The server failed to handle this message.";
    return connection ? this.#handlerOf(connection).refuse(id, { code: "internal", message }) : [];
  }

  /** How often `sweep` is to be called, ms. */
  get sweepMs(): number {
    const { greetingTimeoutMs } = this.#parts.options;
    return Math.max(1, Math.min(SLOWEST_SWEEP_MS, greetingTimeoutMs / SWEEPS_PER_TIMEOUT));
  }

  /** Closes connections whose client has not identified itself in time, or whose token has expired; renews credentials. */
  sweep(now: number): Outgoing[] {
    const { protocols, options } = this.#parts;
    const late = {
      reason: "not-greeted",
      code: "not-greeted",
      message: `No hello arrived within ${options.greetingTimeoutMs} ms.`,
    } as const;
    const expired = {
      reason: "token-refused",
      code: "token-expired",
      message: "The token has expired; reconnect with a new one.",
    } as const;
    const outgoing: Outgoing[] = [];
    for (const [id, greetBy] of this.#greetBy) {
      const connection = this.#connections.get(id);
      if (!connection || this.#handlerOf(connection).isGreeted(id)) this.#greetBy.delete(id);
      else if (greetBy > now) break;
      else outgoing.push(...this.#close(id, late, now));
    }
    for (const [id, at] of this.#expiresAt) if (at <= now) outgoing.push(...this.#close(id, expired, now));
    return [...outgoing, ...Object.values(protocols).flatMap((handler) => handler.sweep(now))];
  }

  /** The connection is closed, by either side. */
  disconnect(id: ConnectionId, now: number): void {
    const connection = this.#connections.get(id);
    if (!connection) return;
    this.#connections.delete(id);
    this.#openByProtocol[connection.protocol] -= 1;
    this.#greetBy.delete(id);
    this.#expiresAt.delete(id);
    this.#handlerOf(connection).close(id);
    this.#parts.admission.exitWithToken(connection.caller, now);
  }

  /** Disconnects this many clients of a server that is about to stop, the oldest connections first. */
  drain(count: number, now: number): Outgoing[] {
    const leaving = [...this.#connections.keys()].slice(0, count);
    const message = "The server is shutting down; reconnect.";
    return leaving.flatMap((id) => this.#close(id, { reason: "draining", code: "draining", message }, now));
  }

  /** WebTorrent clients are often given no path, because other trackers respond on every path. */
  #detectProtocol(id: ConnectionId, connection: Connection, first: Incoming): void {
    if (connection.protocol === "webtorrent") return;
    if (!this.#parts.protocols.webtorrent.recognizes?.(first)) return;
    this.#handlerOf(connection).close(id);
    this.#openByProtocol[connection.protocol] -= 1;
    connection.protocol = "webtorrent";
    this.#openByProtocol[connection.protocol] += 1;
    this.#handlerOf(connection).open(id, connection.caller);
  }

  #handlerOf({ protocol }: Connection): ProtocolHandler {
    return this.#parts.protocols[protocol];
  }

  /** Sends the error before it closes, for clients that do not read close codes. */
  #close(id: ConnectionId, { reason, ...refusal }: ClosingRefusal, now: number): Outgoing[] {
    const connection = this.#connections.get(id);
    if (!connection) return [];
    this.#parts.counts.refusals.add(refusal.code);
    // Before the connection is forgotten: a WebTorrent error names one of its swarms.
    const error = this.#handlerOf(connection).refuse(id, refusal);
    this.disconnect(id, now);
    return [...error, { type: "close", to: id, reason }];
  }
}
