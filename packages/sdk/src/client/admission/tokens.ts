import type { Token } from "../../platform/tracker/connection.ts";

/** The viewer's token, which the signaling connection and requests to the manifest service share. */
export class Tokens {
  readonly #token: Token;
  #current: Promise<string> | undefined;

  constructor(token: Token) {
    this.#token = token;
  }

  current(): Promise<string> {
    return this.#current ?? this.fresh();
  }

  /** Calls the page's function. If that fails, the previous token stays the current one. */
  fresh(): Promise<string> {
    const token = this.#token;
    const previous = this.#current;
    const fresh = (async () => (typeof token === "function" ? token() : token))();
    this.#current = fresh;
    fresh.catch(() => {
      if (this.#current === fresh) this.#current = previous;
    });
    return fresh;
  }
}
