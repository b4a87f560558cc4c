import { RivuletError, second } from "@rivulet/sdk/protocol";
import { createClient, type RedisClientType } from "redis";
import type { Backplane, BackplaneEvents } from "./backplane.ts";

const FIRST_RETRY_MS = 0.25 * second;
const LAST_RETRY_MS = 2 * second;

interface RedisBackplaneOptions {
  /** `redis://[[user]:password@]host[:port]`, or `rediss://…` for TLS. */
  readonly url: string;
  /** From 0 to 1: spreads the retries, so that many processes do not connect again at the same moment. */
  readonly random?: () => number;
}

/**
 * Publishes and subscribes through Redis 6 or later, and connects again for as long as it takes. The client library's own
 * reconnecting is switched off: it hides that messages may have been lost.
 */
export class RedisBackplane implements Backplane {
  readonly #options: RedisBackplaneOptions;
  readonly #events: BackplaneEvents;
  readonly #channels = new Set<string>();
  #session: RedisSession | undefined;
  #retry: NodeJS.Timeout | undefined;
  #failures = 0;
  #state: "connecting" | "up" | "down" | "closed" = "connecting";

  /** @throws RivuletError `bad-option` for a URL that is not one of Redis. */
  constructor(options: RedisBackplaneOptions, events: BackplaneEvents) {
    checkRedisUrl(options.url);
    this.#options = options;
    this.#events = events;
    this.#connect();
  }

  publish(channel: string, text: string): void {
    if (this.#state === "up") this.#session?.publish(channel, text);
  }

  subscribe(channel: string): void {
    this.#channels.add(channel);
    this.#session?.subscribe(channel);
  }

  unsubscribe(channel: string): void {
    this.#channels.delete(channel);
    this.#session?.unsubscribe(channel);
  }

  async close(): Promise<void> {
    this.#state = "closed";
    clearTimeout(this.#retry);
    await this.#session?.close();
  }

  #connect(): void {
    const session = new RedisSession(this.#options.url, {
      onMessage: (channel, text) => {
        if (this.#state !== "closed") this.#events.onMessage(channel, text);
      },
      onSubscribed: (channel) => {
        if (this.#state !== "closed") this.#events.onSubscribed(channel);
      },
      onEnd: (cause) => this.#ended(cause),
    });
    this.#session = session;
    session.open(this.#channels).then(
      () => this.#opened(),
      // A failure ends the session, and `onEnd` reports it.
      () => {},
    );
  }

  #opened(): void {
    if (this.#state === "closed") return;
    this.#state = "up";
    this.#failures = 0;
    this.#events.onUp();
  }

  #ended(cause: unknown): void {
    this.#session = undefined;
    if (this.#state === "closed") return;
    const wasDown = this.#state === "down";
    this.#state = "down";
    const delayMs = Math.min(LAST_RETRY_MS, FIRST_RETRY_MS * 2 ** this.#failures++);
    const random = this.#options.random ?? Math.random;
    this.#retry = setTimeout(() => this.#connect(), delayMs * (0.5 + random() / 2));
    if (!wasDown) this.#events.onDown(connectionFailed(cause));
  }
}

/** The message does not quote the URL: there may be a password in it. */
function checkRedisUrl(url: string): void {
  const { protocol, pathname } = URL.canParse(url) ? new URL(url) : { protocol: "", pathname: "" };
  if (/^rediss?:$/.test(protocol) && /^(\/\d*)?$/.test(pathname)) return;
  throw new RivuletError(
    "bad-option",
    "The Redis URL must be redis://host:port, or rediss://host:port for TLS.",
  );
}

function connectionFailed(cause: unknown): RivuletError {
  const why = cause instanceof Error && cause.message !== "" ? cause.message : "the connection failed";
  return new RivuletError("connection-failed", `Redis is unreachable: ${why}.`, { cause });
}

const CONNECT_TIMEOUT_MS = 5 * second;
/** Time between two pings. A server that has not responded by the next one is gone, even if its connection is open. */
const PING_MS = 2 * second;
/** Commands that wait for Redis. With more than that it does not keep up, and the connections are dropped. */
const MAX_WAITING_COMMANDS = 20_000;
const CLOSE_TIMEOUT_MS = 1 * second;

interface RedisSessionEvents {
  onMessage(channel: string, text: string): void;
  onSubscribed(channel: string): void;
  /** Either connection has broken or does not keep up. The last event. */
  onEnd(cause: unknown): void;
}

/**
 * A pair of connections to Redis that is used once: when one breaks, both are dropped. So no message is lost unless the
 * session ends, and no message of an old connection arrives after those of a new one.
 */
class RedisSession {
  readonly #events: RedisSessionEvents;
  readonly #publisher: RedisClientType;
  readonly #subscriber: RedisClientType;
  #pings: NodeJS.Timeout | undefined;
  #isOpen = false;
  #hasEnded = false;

  /** Throws `TypeError` for a URL that is not one of Redis. */
  constructor(url: string, events: RedisSessionEvents) {
    this.#events = events;
    this.#publisher = this.#client(url);
    this.#subscriber = this.#client(url);
  }

  /** Resolves when both connections are open and the subscriptions are active; rejects when the session has ended. */
  async open(channels: ReadonlySet<string>): Promise<void> {
    try {
      await Promise.all([this.#publisher.connect(), this.#subscriber.connect()]);
      // More channels may be subscribed to before Redis has responded.
      this.#isOpen = true;
      if (channels.size > 0) await this.#subscriber.subscribe([...channels], this.#onMessage);
      this.#ping();
    } catch (cause) {
      this.#end(cause);
      throw cause;
    }
  }

  publish(channel: string, text: string): void {
    this.#publisher.publish(channel, text).catch(this.#end);
  }

  subscribe(channel: string): void {
    if (!this.#isOpen) return;
    const subscribed = () => {
      if (!this.#hasEnded) this.#events.onSubscribed(channel);
    };
    this.#subscriber.subscribe(channel, this.#onMessage).then(subscribed, this.#end);
  }

  unsubscribe(channel: string): void {
    if (this.#isOpen) this.#subscriber.unsubscribe(channel, this.#onMessage).catch(this.#end);
  }

  /** Waits for what was published before, up to a limit. */
  async close(): Promise<void> {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    clearTimeout(this.#pings);
    let deadline: NodeJS.Timeout | undefined;
    const overdue = new Promise<void>((resolve) => {
      deadline = setTimeout(resolve, CLOSE_TIMEOUT_MS);
    });
    if (this.#publisher.isReady) await Promise.race([this.#publisher.close(), overdue]);
    clearTimeout(deadline);
    this.#destroy();
  }

  #client(url: string): RedisClientType {
    const client: RedisClientType = createClient({
      url,
      socket: { connectTimeout: CONNECT_TIMEOUT_MS, reconnectStrategy: false },
      // Commands must not wait for a later connection.
      disableOfflineQueue: true,
      commandsQueueMaxLength: MAX_WAITING_COMMANDS,
      maintNotifications: "disabled",
    });
    client.on("error", this.#end);
    return client;
  }

  readonly #onMessage = (text: string, channel: string): void => {
    if (!this.#hasEnded) this.#events.onMessage(channel, text);
  };

  readonly #end = (cause: unknown): void => {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    clearTimeout(this.#pings);
    this.#destroy();
    this.#events.onEnd(cause);
  };

  #ping(): void {
    if (this.#hasEnded) return;
    let hasResponded = false;
    const responded = () => {
      hasResponded = true;
    };
    Promise.all([this.#publisher.ping(), this.#subscriber.ping()]).then(responded, this.#end);
    this.#pings = setTimeout(() => {
      if (hasResponded) this.#ping();
      else this.#end(new Error(`no response within ${PING_MS} ms`));
    }, PING_MS);
  }

  #destroy(): void {
    for (const client of [this.#publisher, this.#subscriber]) if (client.isOpen) client.destroy();
  }
}
