import type { Duplex } from "node:stream";
import { SIGNAL_CLOSE_CODES, type SignalCloseReason } from "@rivulet/sdk/protocol";
import { WebSocket } from "ws";
import type { SignalingOptions } from "../config/options.ts";
import type { ConnectionId, WireMessage } from "../outgoing.ts";
import type { Incoming } from "../ports.ts";
import { Frames, type RawSocket } from "./frames.ts";

/** What receives the messages of all clients. */
interface ClientSocketHost {
  /** Another number in each turn of the event loop in which something was sent. */
  readonly turn: number;
  receive(connection: ConnectionId, incoming: Incoming): void;
  closed(connection: ConnectionId, address: string): void;
}

/** The parts of a `ws` WebSocket that are used here. */
export type WsSocket = Pick<WebSocket, "bufferedAmount" | "pause" | "resume" | "ping" | "terminate"> & {
  readonly readyState: number;
  close(code: number, reason: string): void;
};

export type ClientSocketOptions = Pick<SignalingOptions, "maxBufferedBytes" | "closeTimeoutMs">;

interface ClientSocketParts {
  readonly connection: ConnectionId;
  /** Its rate-limit key; see `addressKey`. */
  readonly address: string;
  readonly socket: WsSocket;
  readonly raw: RawSocket;
  readonly options: ClientSocketOptions;
  readonly host: ClientSocketHost;
}

/**
 * How many bytes of one client are handled before the others have their turn: a few announces with offers. Node reads
 * up to 2 MiB from one socket at a time, and so many announces would take tens of milliseconds.
 */
const TURN_BYTES = 8 * 1024;
/** What a message costs in addition to its length, in bytes. */
const MESSAGE_BYTES = 256;
/** Frames leave before the end of the turn when there are this many bytes of them. */
const WRITE_BYTES = 16 * 1024;

/**
 * One client's WebSocket. It receives in turns, so that no client delays the others, and sends all messages of a turn
 * in one write, because a system call costs more than a message.
 *
 * Frames are written to the socket beneath `ws`. So nothing may send messages through `ws` itself, whose frames could
 * overtake these, and compression stays off.
 */
export class ClientSocket {
  // Not one object of parts, which every connection would pay for in memory, and every message in time.
  readonly #connection: ConnectionId;
  readonly #address: string;
  readonly #socket: WsSocket;
  readonly #raw: RawSocket;
  readonly #options: ClientSocketOptions;
  readonly #host: ClientSocketHost;
  #turn = 0;
  #turnBytes = 0;
  /** Messages that wait for the next turn. The socket is paused meanwhile, which bounds them. */
  #waiting: Incoming[] | undefined;
  /** What leaves at the end of the turn. */
  #pending: Frames | undefined;
  /** How much may be pending, beside what waits in the socket. */
  #freeBytes = 0;
  /** Whether the socket has ever held on to a write: that of a slow client, and every TLS socket. */
  #holdsWrites = false;
  /** Whether anything has arrived since the last ping. */
  #isAlive = true;
  #closeDeadline: NodeJS.Timeout | undefined;

  constructor(parts: ClientSocketParts) {
    this.#connection = parts.connection;
    this.#address = parts.address;
    this.#socket = parts.socket;
    this.#raw = parts.raw;
    this.#options = parts.options;
    this.#host = parts.host;
  }

  message(data: Buffer, isBinary: boolean): void {
    this.#isAlive = true;
    const incoming = { data, isBinary };
    if (this.#waiting) this.#waiting.push(incoming);
    else if (this.#receive(incoming)) this.#wait([]);
  }

  pong(): void {
    this.#isAlive = true;
  }

  /** Handles one message; returns true when the client's turn is over. */
  #receive(incoming: Incoming): boolean {
    this.#host.receive(this.#connection, incoming);
    const { turn } = this.#host;
    if (turn !== this.#turn) this.#turnBytes = 0;
    this.#turn = turn;
    this.#turnBytes += incoming.data.length + MESSAGE_BYTES;
    return this.#turnBytes >= TURN_BYTES;
  }

  #wait(waiting: Incoming[]): void {
    this.#waiting = waiting;
    this.#socket.pause();
    setImmediate(() => this.#nextTurn(waiting));
  }

  #nextTurn(waiting: Incoming[]): void {
    this.#turnBytes = 0;
    for (const [at, incoming] of waiting.entries())
      if (this.#receive(incoming)) return this.#wait(waiting.slice(at + 1));
    this.#waiting = undefined;
    this.#socket.resume();
  }

  /** Whether `flush` has something to write. */
  get hasPending(): boolean {
    return this.#pending !== undefined;
  }

  /** Returns false when the client reads too slowly, and was disconnected for it. */
  send(message: WireMessage): boolean {
    // A socket passes nothing on during a turn, so it is checked once; the check reads four objects far apart in memory.
    if (!this.#pending) {
      if (this.#socket.readyState !== WebSocket.OPEN) return true;
      this.#freeBytes = this.#options.maxBufferedBytes - this.#socket.bufferedAmount;
    }
    if ((this.#pending?.bytes ?? 0) > this.#freeBytes) {
      // Without a close frame, which would wait behind everything that the client does not read.
      this.#pending = undefined;
      this.#socket.terminate();
      return false;
    }
    if (this.#pending) this.#pending.add(message);
    else this.#pending = new Frames(message);
    if (this.#pending.bytes >= WRITE_BYTES) this.flush();
    return true;
  }

  flush(): void {
    const frames = this.#pending;
    this.#pending = undefined;
    if (!frames || this.#socket.readyState !== WebSocket.OPEN) return;
    if (this.#holdsWrites) frames.copyTo(this.#raw);
    else this.#holdsWrites = frames.lendTo(this.#raw);
  }

  /** Sends a ping; returns false when nothing has arrived since the last one, and the client was disconnected for it. */
  beat(): boolean {
    const socket = this.#socket;
    if (!this.#isAlive) {
      socket.terminate();
      return false;
    }
    this.#isAlive = false;
    if (socket.readyState === WebSocket.OPEN) socket.ping();
    return true;
  }

  /** Sends a close frame. A client that does not respond is terminated after `closeTimeoutMs`. */
  close(reason: SignalCloseReason): void {
    const socket = this.#socket;
    this.flush();
    socket.close(SIGNAL_CLOSE_CODES[reason], reason);
    this.#closeDeadline ??= setTimeout(() => socket.terminate(), this.#options.closeTimeoutMs);
  }

  /** The socket is closed. */
  closed(): void {
    if (this.#waiting) this.#waiting.length = 0;
    this.#pending = undefined;
    clearTimeout(this.#closeDeadline);
    this.#host.closed(this.#connection, this.#address);
  }
}

/**
 * A WebSocket that forwards events to its `ClientSocket`. It has no listeners, whose table every idle connection would pay for.
 * Errors are dropped: after broken or oversized frames `ws` closes the connection itself, with the code of RFC 6455.
 */
export class ForwardingWebSocket extends WebSocket {
  client: ClientSocket | undefined;

  override emit(event: string | symbol, data?: unknown, isBinary?: unknown): boolean {
    if (event === "message" && Buffer.isBuffer(data)) this.client?.message(data, isBinary === true);
    else if (event === "pong") this.client?.pong();
    else if (event === "close") this.client?.closed();
    return true;
  }
}

/** An error without a listener would end the process. A named function, so that it can be removed again. */
export function destroyOnError(this: Duplex): void {
  this.destroy();
}
