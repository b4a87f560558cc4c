import { isIP } from "node:net";
import { second } from "@rivulet/sdk/protocol";
import { ErrorReply, RedisClient } from "redis";
import type { RedisAddress, RedisLogin } from "../config/redis-url.ts";

/** Commands that wait for Redis. With more than that it does not keep up, and the connections are dropped. */
const MAX_WAITING_COMMANDS = 20_000;
/** For the connection, its handshakes and the first requests together. */
export const OPEN_TIMEOUT_MS = 5 * second;

/** The library's own `createClient` builds its classes again for each new address, which blocks for tens of ms. */
const createClient = RedisClient.factory();

export interface RedisEndpoint extends RedisAddress {
  readonly isTls: boolean;
  readonly login: RedisLogin;
}

/** A node of a Redis Cluster counts as a primary: even a replica there sends what is published to all nodes. */
export type RedisRole = "primary" | "replica" | "sentinel";

/** One connection to one server. The client library's own reconnecting is off: it hides that messages may have been lost. */
export class RedisConnection {
  readonly endpoint: RedisEndpoint;
  readonly client: ReturnType<typeof createClient>;
  readonly #socket = new AbortController();
  readonly #owner: AbortSignal;

  /** Connects with `client.connect()`. @param owner destroys the connection when it is aborted */
  constructor(endpoint: RedisEndpoint, owner: AbortSignal) {
    owner.throwIfAborted();
    const { host, port, isTls, login } = endpoint;
    // The signal also ends a socket that is still connecting, which the client's `destroy` does not.
    const socket = { host, port, reconnectStrategy: false, signal: this.#socket.signal } as const;
    // Hosted Redis finds the database by this name. It is never an address, and has no final dot (RFC 6066 §3).
    const name = isIP(host) === 0 ? { servername: host.replace(/\.$/, "") } : {};
    this.endpoint = endpoint;
    this.client = createClient({
      ...login,
      socket: isTls ? { ...socket, ...name, tls: true } : socket,
      // Commands must not wait for a later connection.
      disableOfflineQueue: true,
      commandsQueueMaxLength: MAX_WAITING_COMMANDS,
      maintNotifications: "disabled",
    });
    // Commands reject with the same error. Without a listener it would end the process.
    this.client.on("error", () => {});
    this.#owner = owner;
    owner.addEventListener("abort", this.destroy);
  }

  /** By `HELLO`, which every user may send; ACLs and hosts often deny `ROLE` and `INFO`. */
  async role(): Promise<RedisRole> {
    const reply = await this.client.hello(3).catch((error: unknown) => {
      // A proxy may take it only as the first command, and routes to the primary itself.
      if (error instanceof ErrorReply) return undefined;
      throw error;
    });
    const [mode, role] = [String(reply?.mode), String(reply?.role)];
    if (mode === "sentinel") return "sentinel";
    return mode !== "cluster" && (role === "replica" || role === "slave") ? "replica" : "primary";
  }

  readonly destroy = (): void => {
    this.#owner.removeEventListener("abort", this.destroy);
    if (this.client.isOpen) this.client.destroy();
    this.#socket.abort();
  };
}

/** Rejects when the work is not done in time. A server that hangs still accepts connections. */
export function within<Result>(timeoutMs: number, work: Promise<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`no response within ${timeoutMs} ms`)), timeoutMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

export function isLoginRefused(error: unknown): boolean {
  return error instanceof ErrorReply && /^(WRONGPASS|NOAUTH)/.test(error.message);
}

/** Why something failed, fit for the log: a server that does not know `HELLO` repeats its arguments, the password too. */
export function reasonOf(error: unknown, logins: readonly RedisLogin[]): string {
  if (error instanceof AggregateError) return reasonOf(error.errors[0], logins);
  if (!(error instanceof Error) || error.message === "") return "the connection failed";
  const message = error.message.replace(/\.$/, "");
  if (!(error instanceof ErrorReply)) return message;
  if (/unknown command\W+hello/i.test(message)) return "it does not know HELLO; use Redis 6 or later";
  return logins.reduce(
    (text, { password }) => (password ? text.replaceAll(password, "(secret)") : text),
    message.replace(/,? with args.*/s, ""),
  );
}
