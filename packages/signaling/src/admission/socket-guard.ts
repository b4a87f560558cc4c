import { CountMap } from "../maps.ts";
import { addressKey } from "./client-address.ts";
import { type LimitScale, UNSCALED } from "./rate-limits.ts";

/** Sockets for handshakes, health checks and manifests, in addition to WebSockets: of one address, and of all. */
const ADDRESS_HEADROOM = 16;
const HEADROOM = 64;

interface SocketGuardParts {
  readonly maxConnections: number;
  /** Undefined: no limit for one address. */
  readonly maxConnectionsPerAddress: number | undefined;
  readonly scaleOf?: LimitScale;
}

/** The parts of Node's TCP socket that are used here. */
export interface GuardedSocket {
  readonly remoteAddress?: string | undefined;
  readonly destroyed?: boolean;
  destroy(): unknown;
  on(event: "close", listener: () => void): unknown;
}

/**
 * Bounds the TCP sockets of one address. `Admission` counts only requests for a WebSocket, so a client that opens
 * sockets and sends no request could otherwise take all that the server accepts. Idle sockets are kept until half of
 * the headroom is used. An address that is nearly full loses only its own.
 */
export class SocketGuard {
  /** The number of sockets that the server accepts in all. */
  readonly most: number;
  readonly #mostOf: (address: string) => number;
  readonly #open = new CountMap();
  /** Kept open for a next request. Node's `closeIdleConnections` would also close those whose first is on its way. */
  readonly #idle = new Map<string, Set<GuardedSocket>>();
  /** Of the sockets that have been idle. A closed one no longer tells. */
  readonly #addressOf = new WeakMap<GuardedSocket, string>();
  #sockets = 0;

  constructor({ maxConnections, maxConnectionsPerAddress, scaleOf = UNSCALED }: SocketGuardParts) {
    this.most = maxConnections + HEADROOM;
    this.#mostOf = (address) =>
      (maxConnectionsPerAddress ?? Number.POSITIVE_INFINITY) * scaleOf(address) + ADDRESS_HEADROOM;
  }

  /** Addresses with an open socket. */
  get addresses(): number {
    return this.#open.size;
  }

  admit(socket: GuardedSocket): void {
    const address = addressKey(socket.remoteAddress ?? "");
    const open = this.#open.of(address);
    const mostOfAddress = this.#mostOf(address);
    if (open + 1 > mostOfAddress - ADDRESS_HEADROOM / 2) this.#closeIdle(address);
    if (open >= mostOfAddress) {
      socket.destroy();
      return;
    }
    this.#open.add(address);
    this.#sockets += 1;
    if (this.#sockets > this.most - HEADROOM / 2) for (const one of this.#idle.keys()) this.#closeIdle(one);
    socket.on("close", () => {
      this.#sockets -= 1;
      this.#open.add(address, -1);
    });
  }

  /** Its response is sent. With TLS this is not the socket that was admitted, but the one on top of it. */
  idle(socket: GuardedSocket): void {
    if (socket.destroyed) return;
    if (!this.#addressOf.has(socket)) socket.on("close", () => this.busy(socket));
    const address = this.#addressOf.getOrInsertComputed(socket, () => addressKey(socket.remoteAddress ?? ""));
    this.#idle.getOrInsertComputed(address, () => new Set()).add(socket);
  }

  /** It has brought a request. */
  busy(socket: GuardedSocket): void {
    const address = this.#addressOf.get(socket) ?? "";
    const idle = this.#idle.get(address);
    if (idle?.delete(socket) && idle.size === 0) this.#idle.delete(address);
  }

  #closeIdle(address: string): void {
    for (const socket of this.#idle.get(address) ?? []) socket.destroy();
    this.#idle.delete(address);
  }
}
