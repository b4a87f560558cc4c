import type { ClientOptions, WebSocket } from "ws";
import type { OpenSocket } from "../tracker/connection.ts";
import type { IsGone } from "./networks.ts";
import { type Connect, proxyFor, withoutPassword } from "./proxy.ts";

/** WebSockets through the network's proxies. Records why the last one failed to open. */
export class SignalingSockets {
  /** For the end of a sentence; undefined when nothing has failed since a socket was open. */
  failure: string | undefined;
  readonly open: OpenSocket;
  /** With the local address of each, once it is open. */
  readonly #alive = new Map<WebSocket, string | undefined>();

  constructor({
    WebSocket: Base,
    connect,
    env = process.env,
  }: {
    readonly WebSocket: new (url: string, options: ClientOptions) => WebSocket;
    readonly connect: Connect;
    readonly env?: NodeJS.ProcessEnv;
  }) {
    const sockets = this;
    this.open = class extends Base {
      constructor(address: string) {
        const url = new URL(address);
        super(address, { agent: connect(url) });
        sockets.#alive.set(this, undefined);
        this.on("upgrade", ({ socket }) => sockets.#alive.set(this, socket.localAddress));
        this.on("close", () => sockets.#alive.delete(this));
        this.on("open", () => {
          sockets.failure = undefined;
        });
        this.on("error", (error) => {
          sockets.failure = failureReason(error, proxyFor(url, env));
        });
      }
    };
  }

  /** Ends the sockets of a network that is gone, which would notice much later. */
  drop(isGone: IsGone): void {
    for (const [socket, address] of this.#alive) if (address && isGone(address)) socket.terminate();
  }
}

/** Why a server was not reached, for the end of a sentence. */
export function failureReason(cause: unknown, proxy?: URL): string {
  const { code = "", name = "", message = "" } = (cause ?? {}) as NodeJS.ErrnoException;
  const known = REASONS.find(([pattern]) => pattern.test(`${code} ${name} ${message}`))?.[1];
  const [, status] = /response: (\d{3})/.exec(message) ?? [];
  const unknown = status ? `it returned HTTP ${status}` : message || code || "it does not respond";
  const detail = /certificate/.test(known ?? "") ? ` (${message || code})` : "";
  const through = proxy ? `, via the proxy ${withoutPassword(proxy)}` : "";
  return `${known ?? unknown}${detail}${through}`;
}

/** By the code, name or message of Node's error. */
const REASONS: readonly (readonly [pattern: RegExp, reason: string])[] = [
  [/CERT|UNABLE_TO_|HOSTNAME_MISMATCH/, "its certificate is not trusted"],
  [/ECONNREFUSED/, "the connection was refused, nothing listens on that port"],
  [/ENOTFOUND/, "unknown host"],
  [/EAI_AGAIN/, "the DNS lookup failed; is this machine online?"],
  [/ENETUNREACH|EHOSTUNREACH|EADDRNOTAVAIL/, "there is no route to the host; is this machine online?"],
  [/ETIMEDOUT|TimeoutError|ABORT_ERR|before the connection was established/, "it does not respond"],
  [/ECONNRESET|EPIPE|socket hang up/, "it closed the connection"],
  [/WRONG_VERSION_NUMBER|EPROTO/, "it does not use TLS"],
  [/response: 401/, "it returned HTTP 401, authentication is required"],
  [/response: 403/, "it returned HTTP 403, access is denied"],
  [/response: 407/, "the proxy returned HTTP 407: add the user name and password to its URL"],
  [/response: 429/, "it returned HTTP 429, too many requests"],
];
