import { isIPv6 } from "node:net";
import { second } from "@rivulet/sdk/protocol";
import type { RedisAddress, RedisLogin, RedisUrl } from "../config/redis-url.ts";
import { isLoginRefused, OPEN_TIMEOUT_MS, RedisConnection, reasonOf, within } from "./redis-connection.ts";

/** An address that is followed by others gets less time. */
const SKIP_TIMEOUT_MS = 2 * second;
/** Replicas may form a chain, and during a failover a circle. */
const MAX_REPLICA_HOPS = 3;

/**
 * Finds the primary: at the URL's addresses, through a replica among them, or through Sentinels. What is published at a
 * replica reaches no other server. All processes try the addresses in the same order, so that they end at the same one.
 */
export class RedisPrimary {
  readonly #url: RedisUrl;
  readonly #sentinels: RedisUrl | undefined;
  /** Tried first, so that Redis does not log a failed login for each connection. */
  readonly #accepted = new Map<RedisUrl, RedisLogin>();

  /** With `sentinels`, the host of `url` is the name under which they monitor the primary. */
  constructor(url: RedisUrl, sentinels: RedisUrl | undefined) {
    this.#url = url;
    this.#sentinels = sentinels;
  }

  /** Why something failed, without any password. */
  reasonOf(error: unknown): string {
    return reasonOf(error, [...this.#url.logins, ...(this.#sentinels?.logins ?? [])]);
  }

  /** A new connection to the current primary. The signal destroys it, and ends the search. */
  async connect(signal: AbortSignal): Promise<RedisConnection> {
    const sentinels = this.#sentinels;
    const { addresses } = sentinels ?? this.#url;
    const reasons: string[] = [];
    for (const [index, address] of addresses.entries()) {
      const attempt = { signal, timeoutMs: index < addresses.length - 1 ? SKIP_TIMEOUT_MS : OPEN_TIMEOUT_MS };
      try {
        const start = sentinels ? await this.#askSentinel(sentinels, address, attempt) : address;
        return await this.#follow(start, attempt, MAX_REPLICA_HOPS);
      } catch (error) {
        reasons.push(this.reasonOf(error));
      }
    }
    throw new Error([...new Set(reasons)].join("; "));
  }

  async #askSentinel(sentinels: RedisUrl, address: RedisAddress, attempt: Attempt): Promise<RedisAddress> {
    const name = this.#url.addresses[0]?.host ?? "";
    let sentinel: RedisConnection | undefined;
    try {
      sentinel = await this.#open(sentinels, address, attempt);
      const request = sentinel.client.sendCommand<unknown>(["SENTINEL", "GET-MASTER-ADDR-BY-NAME", name]);
      const primary = addressIn(await within(attempt.timeoutMs, request), 0);
      if (primary) return primary;
      throw new Error(`it monitors no primary named ${name}; write that name as the host of --redis-url`);
    } catch (error) {
      throw new Error(`Sentinel ${nameOf(address)}: ${this.reasonOf(error)}`);
    } finally {
      sentinel?.destroy();
    }
  }

  async #follow(address: RedisAddress, attempt: Attempt, hopsLeft: number): Promise<RedisConnection> {
    const connection = await this.#open(this.#url, address, attempt);
    const role = await within(attempt.timeoutMs, connection.role()).catch((error: unknown) => {
      connection.destroy();
      throw error;
    });
    if (role === "primary") return connection;
    if (role === "sentinel") {
      connection.destroy();
      throw new Error(`${nameOf(address)} is a Sentinel; pass it to --redis-sentinel-url`);
    }
    try {
      const request = connection.client.sendCommand<unknown>(["ROLE"]);
      const next = addressIn(await within(attempt.timeoutMs, request).finally(connection.destroy), 1);
      if (!next || hopsLeft === 0) throw new Error("it names none");
      // A host's replicas may name an address that only they can reach.
      return await this.#follow(next, { ...attempt, timeoutMs: SKIP_TIMEOUT_MS }, hopsLeft - 1);
    } catch (error) {
      throw new Error(`${nameOf(address)} is a replica whose primary was not found: ${this.reasonOf(error)}`);
    }
  }

  async #open(
    url: RedisUrl,
    address: RedisAddress,
    { signal, timeoutMs }: Attempt,
  ): Promise<RedisConnection> {
    const accepted = this.#accepted.get(url);
    let refusal: unknown;
    for (const login of new Set(accepted ? [accepted, ...url.logins] : url.logins)) {
      const connection = new RedisConnection({ ...address, isTls: url.isTls, login }, signal);
      try {
        await within(timeoutMs, connection.client.connect());
        this.#accepted.set(url, login);
        return connection;
      } catch (error) {
        connection.destroy();
        if (!isLoginRefused(error)) throw error;
        refusal = error;
      }
    }
    throw refusal;
  }
}

interface Attempt {
  readonly signal: AbortSignal;
  /** For each step. */
  readonly timeoutMs: number;
}

/** The host at this index of a reply, and the port after it. */
function addressIn(reply: unknown, index: number): RedisAddress | undefined {
  const [host, port]: readonly unknown[] = Array.isArray(reply) ? reply.slice(index) : [];
  return typeof host === "string" && Number(port) > 0 ? { host, port: Number(port) } : undefined;
}

function nameOf({ host, port }: RedisAddress): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}
