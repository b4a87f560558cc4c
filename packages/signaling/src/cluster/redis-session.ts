import { setTimeout as sleep } from "node:timers/promises";
import { second } from "@rivulet/sdk/protocol";
import { OPEN_TIMEOUT_MS, RedisConnection, within } from "./redis-connection.ts";
import type { RedisPrimary } from "./redis-primary.ts";

/** Time between two pings. A server that takes longer to respond is gone, even if its connection is open. */
const PING_MS = 2 * second;
/** Time between two probes, each of which opens a connection. */
const PROBE_MS = 5 * second;
const CLOSE_TIMEOUT_MS = 1 * second;

interface RedisSessionParts {
  readonly primary: RedisPrimary;
  /** A channel that nobody else uses. */
  readonly probeChannel: string;
  onMessage(channel: string, text: string): void;
  onSubscribed(channel: string): void;
  /** Either connection has broken, does not keep up, or is no longer at the primary. The last event. */
  onEnd(cause: unknown): void;
}

interface Pair {
  readonly publisher: RedisConnection;
  readonly subscriber: RedisConnection;
}

/**
 * A pair of connections to Redis that is used once: when one breaks, both are dropped. So no message is lost unless the
 * session ends, and no message of an old connection arrives after those of a new one.
 */
export class RedisSession {
  readonly #parts: RedisSessionParts;
  /** Destroys all connections, and stops all timers. */
  readonly #life = new AbortController();
  #pair: Pair | undefined;
  #onProbe: (() => void) | undefined;
  #hasEnded = false;

  constructor(parts: RedisSessionParts) {
    this.#parts = parts;
  }

  /** Resolves when both connections are open and the subscriptions are active; rejects when the session has ended. */
  async open(channels: ReadonlySet<string>): Promise<void> {
    const { primary, probeChannel } = this.#parts;
    const { signal } = this.#life;
    try {
      const publisher = await primary.connect(signal);
      const subscriber = new RedisConnection(publisher.endpoint, signal);
      const pair = { publisher, subscriber };
      for (const { client } of [publisher, subscriber]) client.on("error", this.#end);
      await within(OPEN_TIMEOUT_MS, subscriber.client.connect());
      // More channels may be subscribed to before Redis has responded.
      this.#pair = pair;
      const subscribed = subscriber.client.subscribe([probeChannel, ...channels], this.#onMessage);
      await within(OPEN_TIMEOUT_MS, Promise.all([subscribed, ping(pair)]));
      signal.throwIfAborted();
      this.#repeat(PING_MS, () => within(PING_MS, ping(pair))).catch(this.#end);
      this.#repeat(PROBE_MS, () => this.#probe(publisher)).catch(this.#end);
    } catch (cause) {
      this.#end(cause);
      throw cause;
    }
  }

  publish(channel: string, text: string): void {
    this.#pair?.publisher.client.publish(channel, text).catch(this.#end);
  }

  subscribe(channel: string): void {
    const subscribed = () => {
      if (!this.#hasEnded) this.#parts.onSubscribed(channel);
    };
    this.#pair?.subscriber.client.subscribe(channel, this.#onMessage).then(subscribed, this.#end);
  }

  unsubscribe(channel: string): void {
    this.#pair?.subscriber.client.unsubscribe(channel, this.#onMessage).catch(this.#end);
  }

  /** Waits for what was published before, up to a limit. */
  async close(): Promise<void> {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    const client = this.#pair?.publisher.client;
    if (client?.isReady) await within(CLOSE_TIMEOUT_MS, client.close()).catch(() => undefined);
    this.#life.abort();
  }

  readonly #onMessage = (text: string, channel: string): void => {
    if (channel === this.#parts.probeChannel) this.#onProbe?.();
    else if (!this.#hasEnded) this.#parts.onMessage(channel, text);
  };

  readonly #end = (cause: unknown): void => {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#life.abort();
    this.#parts.onEnd(cause);
  };

  async #repeat(pauseMs: number, check: () => Promise<void>): Promise<never> {
    for (;;) {
      await sleep(pauseMs, undefined, { signal: this.#life.signal });
      await check();
    }
  }

  /**
   * A name or the Sentinels may lead to another server by now, while this one still acts as a primary. So this checks what
   * matters: that a process which starts now is heard here. While no new connection can be made, these two are kept.
   */
  async #probe(publisher: RedisConnection): Promise<void> {
    const { primary, probeChannel } = this.#parts;
    const newcomer = await primary.connect(this.#life.signal).catch(() => undefined);
    if (!newcomer) return;
    const senders = [newcomer, publisher];
    let missing = senders.length;
    const heard = new Promise<void>((resolve) => {
      this.#onProbe = () => {
        if (--missing === 0) resolve();
      };
    });
    try {
      await within(PING_MS, Promise.all(senders.map(({ client }) => client.publish(probeChannel, ""))));
    } catch {
      return;
    } finally {
      newcomer.destroy();
    }
    await within(PING_MS, heard).catch(() => {
      throw new Error("new connections lead to another server");
    });
  }
}

/** A failover leaves connections to the former primary open. */
async function ping({ publisher, subscriber }: Pair): Promise<void> {
  const roles = await Promise.all([publisher.role(), subscriber.role()]);
  if (roles.some((role) => role !== "primary")) throw new Error("the server has become a replica");
}
