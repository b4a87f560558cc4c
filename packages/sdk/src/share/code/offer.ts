import { RivuletError } from "../../base/errors.ts";
import type { TrackerTarget } from "../../platform/tracker/connection.ts";
import {
  CodeConnection,
  type CodePlatform,
  type CodeServer,
  codeTarget,
  dataOf,
  interrupted,
} from "./code-connection.ts";
import { type Code, randomWords, writeCode } from "./code-text.ts";
import { giveLink, padLink } from "./exchange.ts";

/** A one-time code for a share's link. */
export interface ShareCode {
  /** A number and two words, such as `412-amber-tiger`. */
  readonly code: string;
  /** Milliseconds since the epoch. */
  readonly expiresAt: number;
  /**
   * Resolves when a receiver has proved that it knows the code, and the link was sent to it. Rejects when the code ends
   * otherwise: `code-wrong`, `code-expired`, `code-interrupted`, `aborted`, or a refusal of the server.
   */
  readonly done: Promise<void>;
  /** Ends the code; `done` rejects with `aborted`. */
  cancel(): void;
}

/** Ten minutes, whatever the server says. */
const MAX_LIFETIME_MS = 600_000;
const RECONNECT_MS = 2000;

/** @throws RivuletError `bad-link`, `codes-unavailable`, `code-rate-limited`, `connection-failed`, `signaling-refused`. */
export async function offerLink(
  link: string,
  server: CodeServer,
  platform: CodePlatform,
): Promise<ShareCode> {
  const padded = padLink(link);
  const target = await codeTarget(server, platform);
  const connection = new CodeConnection(target, platform);
  connection.send({ type: "code-open" });
  const opened = await connection.response();
  if (opened.type !== "code-opened") {
    connection.close();
    throw interrupted();
  }
  const code = { number: opened.number, words: randomWords(platform.randomBytes) };
  const expiresAt = platform.epochNow() + Math.min(opened.expiresInMs, MAX_LIFETIME_MS);
  const offer = new Offer({ code, expiresAt, target, platform }, connection);
  const done = offer.serve(padded);
  // Callers need not wait for it.
  done.catch(() => {});
  const cancel = (): void => offer.end(new RivuletError("aborted", "The code was cancelled."));
  return { code: writeCode(code), expiresAt, done, cancel };
}

interface OfferParts {
  readonly code: Code;
  readonly expiresAt: number;
  readonly target: TrackerTarget;
  readonly platform: CodePlatform;
}

/** Takes one guess before the code expires, and no second. The server is trusted with neither. */
class Offer {
  readonly #parts: OfferParts;
  #connection: CodeConnection;
  #ending: RivuletError | undefined;
  #endPause: (() => void) | undefined;

  constructor(parts: OfferParts, connection: CodeConnection) {
    this.#parts = parts;
    this.#connection = connection;
  }

  async serve(link: Uint8Array): Promise<void> {
    const { code, expiresAt, platform } = this.#parts;
    const stopTimer = platform.startTimer(() => this.end(expired()), expiresAt - platform.epochNow());
    try {
      const guess = await this.#firstGuess().finally(stopTimer);
      const connection = this.#connection;
      const channel = {
        send: (bytes: Uint8Array) => connection.sendData(bytes),
        receive: () => connection.receiveData(),
      };
      await giveLink({ code, channel, randomBytes: platform.randomBytes }, link, guess);
      if (this.#ending) throw this.#ending;
    } finally {
      this.#connection.close();
    }
  }

  end(reason: RivuletError): void {
    this.#ending ??= reason;
    this.#connection.close(reason);
    this.#endPause?.();
  }

  /** Reconnects meanwhile: a phone drops the socket while its user reads the code out in another app. */
  async #firstGuess(): Promise<Uint8Array> {
    const { code, expiresAt, target, platform } = this.#parts;
    for (;;) {
      const message = await this.#connection.next().catch((error: RivuletError) => {
        if (error.code !== "connection-failed") throw error;
        return this.#pause();
      });
      if (this.#ending) throw this.#ending;
      if (platform.epochNow() >= expiresAt) throw expired();
      if (message?.type === "code-data") return dataOf(message);
      if (message) continue;
      this.#connection = new CodeConnection(target, platform);
      this.#connection.send({ type: "code-open", number: code.number });
    }
  }

  #pause(): Promise<undefined> {
    return new Promise((resolve) => {
      const stopTimer = this.#parts.platform.startTimer(() => resolve(undefined), RECONNECT_MS);
      this.#endPause = () => {
        stopTimer();
        resolve(undefined);
      };
    });
  }
}

function expired(): RivuletError {
  return new RivuletError("code-expired", "The code has expired.");
}
