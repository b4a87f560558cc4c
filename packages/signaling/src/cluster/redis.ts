import { randomUUID } from "node:crypto";
import { RivuletError, second } from "@rivulet/sdk/protocol";
import { badOption } from "../config/option-names.ts";
import { REDIS_PORT, type RedisUrl, readRedisUrl, SENTINEL_PORT } from "../config/redis-url.ts";
import { type Backplane, type BackplaneEvents, Channels } from "./backplane.ts";
import { RedisPrimary } from "./redis-primary.ts";
import { RedisSession } from "./redis-session.ts";

const FIRST_RETRY_MS = 0.25 * second;
const LAST_RETRY_MS = 2 * second;

interface RedisBackplaneOptions {
  /** See `RedisUrl`. */
  readonly url: string;
  /** The Sentinels, in the same form. The host of `url` is then the primary's name. */
  readonly sentinelUrl?: string | undefined;
  /** Of the backplane's own channel: an ACL may allow no other. */
  readonly prefix?: string;
  /** From 0 to 1: spreads the retries, so that many processes do not connect again at the same moment. */
  readonly random?: () => number;
}

/** Publishes and subscribes through the primary of Redis 6 or later, and connects again for as long as it takes. */
export class RedisBackplane implements Backplane {
  readonly #options: RedisBackplaneOptions;
  readonly #events: BackplaneEvents;
  readonly #primary: RedisPrimary;
  readonly #channels = new Set<string>();
  #session: RedisSession | undefined;
  #retry: NodeJS.Timeout | undefined;
  #failures = 0;
  #state: "connecting" | "up" | "down" | "closed" = "connecting";

  /** @throws RivuletError `bad-option` for a URL that is not one of Redis. */
  constructor(options: RedisBackplaneOptions, events: BackplaneEvents) {
    const { url, sentinelUrl } = options;
    const sentinels = sentinelUrl === undefined ? undefined : checkedUrl(sentinelUrl, SENTINEL_PORT);
    this.#primary = new RedisPrimary(checkedUrl(url, REDIS_PORT), sentinels);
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
    const session = new RedisSession({
      primary: this.#primary,
      probeChannel: new Channels(this.#options.prefix ?? "rivulet").process(randomUUID()),
      onMessage: (channel, text) => this.#events.onMessage(channel, text),
      onSubscribed: (channel) => this.#events.onSubscribed(channel),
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
    if (wasDown) return;
    // Without the cause, which the log would print with whatever Redis has repeated.
    const message = `Redis is unreachable: ${this.#primary.reasonOf(cause)}.`;
    this.#events.onDown(new RivuletError("connection-failed", message));
  }
}

/** The message does not quote the URL: there may be a password in it. */
function checkedUrl(text: string, defaultPort: number): RedisUrl {
  const url = readRedisUrl(text, defaultPort);
  if (url) return url;
  throw badOption("The Redis URL must be redis://host:port, or rediss://host:port for TLS.");
}
