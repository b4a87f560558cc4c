import { minute } from "../../base/time.ts";
import type { Tracker, TrackerEvents } from "../../engine/ports.ts";
import type { Token } from "../../platform/tracker/connection.ts";
import { Expiry } from "./expiry.ts";
import type { Tokens } from "./tokens.ts";

export type OpenWithToken = (events: TrackerEvents, token: Token) => Tracker;

const RENEW_AHEAD_MS = minute;

/**
 * A tracker connection that is replaced by one with the next token before the current one expires, so that neighbours
 * can extend this peer's admission in time. The new one knows no announces, and reports `onUp` without an `onDown`.
 */
export class RenewingTracker {
  current: Tracker;
  readonly #open: (token: string | undefined) => Tracker;
  readonly #tokens: Tokens;
  #used: string | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(open: OpenWithToken, tokens: Tokens, events: TrackerEvents) {
    this.#tokens = tokens;
    const onGuard: TrackerEvents["onGuard"] = (guard) => {
      if (guard) this.#renewBefore(new Expiry(guard.expiresInMs));
      events.onGuard?.(guard);
    };
    this.#open = (first) => {
      let next = first;
      return open({ ...events, onGuard }, async () => {
        const token = next ?? tokens.fresh();
        next = undefined;
        this.#used = await token;
        return this.#used;
      });
    };
    this.current = this.#open(undefined);
  }

  /** Connects again if the page has another token. Resolves with whether it has. */
  async renew(): Promise<boolean> {
    const token = await this.#tokens.fresh().catch(() => undefined);
    if (!token || token === this.#used || this.#isClosed) return false;
    clearTimeout(this.#timer);
    this.#used = token;
    this.current.close();
    this.current = this.#open(token);
    return true;
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.current.close();
  }

  #renewBefore(expiry: Expiry): void {
    clearTimeout(this.#timer);
    const timer = setTimeout(async () => {
      const isRenewed = await this.renew();
      if (!isRenewed && !this.#isClosed && this.#timer === timer && expiry.leftMs > 0)
        this.#renewBefore(expiry);
    }, expiry.retryInMs(RENEW_AHEAD_MS));
    this.#timer = timer;
  }
}
