import { fromBase64Url, toBase64Url } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { createIdentity, webCryptoSha256 } from "../../platform/crypto.ts";
import {
  type OpenSocket,
  refusal,
  type StartTimer,
  type Token,
  TrackerConnection,
  type TrackerTarget,
} from "../../platform/tracker/connection.ts";
import {
  type CodeClientMessage,
  type CodeServerMessage,
  decodeCodeServerMessage,
} from "../../protocol/signaling/code.ts";
import type { ErrorMessage } from "../../protocol/signaling/error.ts";

export interface CodeServer {
  readonly signal: string;
  readonly token: Token;
}

export interface CodePlatform {
  readonly WebSocket: OpenSocket;
  readonly startTimer: StartTimer;
  /** Milliseconds since the epoch. Unlike timers, this clock runs on while a device sleeps. */
  readonly epochNow: () => number;
  readonly randomBytes: (length: number) => Uint8Array;
}

/**
 * Under a peer id of its own, so that the server is not told which share a code belongs to.
 * @throws RivuletError `insecure-context`.
 */
export async function codeTarget(
  { signal, token }: CodeServer,
  platform: CodePlatform,
): Promise<TrackerTarget> {
  return { url: signal, token, ...(await createIdentity(webCryptoSha256(), platform.randomBytes)) };
}

/** How long the server, or a code's other end, may take for each step. */
const STEP_TIMEOUT_MS = 15_000;
/** More than an exchange has, so that a server cannot fill the memory. */
const MAX_UNREAD = 4;

/** One connection to the signaling server, whose messages about a code are read in order. */
export class CodeConnection {
  readonly #connection: TrackerConnection;
  readonly #startTimer: StartTimer;
  readonly #url: string;
  readonly #unread: CodeServerMessage[] = [];
  /** Undefined once the server has said that it pairs codes. */
  #unsent: CodeClientMessage[] | undefined = [];
  #hasCodes = false;
  #failure: RivuletError | undefined;
  #wake: (() => void) | undefined;

  constructor(target: TrackerTarget, { WebSocket, startTimer }: CodePlatform) {
    const receive = (data: unknown): void => this.#receive(data);
    this.#url = target.url;
    this.#startTimer = startTimer;
    this.#connection = new TrackerConnection({
      ...target,
      // Every page loads `TrackerConnection`, so it knows nothing of codes, and their messages are read beside it.
      WebSocket: class extends WebSocket {
        constructor(url: string) {
          super(url);
          this.addEventListener("message", ({ data }) => receive(data));
        }
      },
      connectTimeoutMs: STEP_TIMEOUT_MS,
      followsPolicy: false,
      startTimer,
      events: {
        onReached: () => {},
        onWelcome: () => this.#welcome(),
        onMessage: (message) => message.type === "error" && this.close(errorOf(message)),
        onMalformed: (error) => error.code === "message-unknown-type" || this.close(error),
        onEnd: (refused) => this.close(refused ?? this.#unreachable()),
      },
    });
  }

  send(message: CodeClientMessage): void {
    if (this.#unsent) this.#unsent.push(message);
    else if (!this.#failure) this.#connection.send(message);
  }

  sendData(bytes: Uint8Array): void {
    this.send({ type: "code-data", data: toBase64Url(bytes) });
  }

  /** Waits without a time limit. Rejects when the connection has ended, and nothing is left to read. */
  async next(): Promise<CodeServerMessage> {
    for (;;) {
      const message = this.#unread.shift();
      if (message) return message;
      if (this.#failure) throw this.#failure;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** @throws RivuletError `connection-failed` or `code-interrupted` when no message comes in time. */
  async response(): Promise<CodeServerMessage> {
    const stopTimer = this.#startTimer(
      () => this.close(this.#unsent ? this.#unreachable() : interrupted()),
      STEP_TIMEOUT_MS,
    );
    return this.next().finally(stopTimer);
  }

  /** The next step of the key exchange. Once the server was reached, a lost connection has used up the code. */
  async receiveData(): Promise<Uint8Array> {
    const message = await this.response().catch((error: RivuletError) => {
      throw error.code === "connection-failed" && !this.#unsent ? interrupted(error) : error;
    });
    return dataOf(message);
  }

  /** `next` rejects with `reason` from now on. What was sent still leaves. */
  close(reason: RivuletError = interrupted()): void {
    this.#failure ??= reason;
    this.#connection.close();
    this.#wake?.();
  }

  #receive(data: unknown): void {
    if (this.#failure || typeof data !== "string") return;
    try {
      const message = decodeCodeServerMessage(data);
      if (message?.type === "welcome") this.#hasCodes = message.codes;
      else if (message && this.#unread.length < MAX_UNREAD) this.#unread.push(message);
      this.#wake?.();
    } catch (error) {
      if (!(error instanceof RivuletError)) throw error;
      this.close(error);
    }
  }

  #welcome(): void {
    if (!this.#hasCodes) {
      const message = `The signaling server ${this.#url} has short codes turned off. Use the link instead.`;
      return this.close(new RivuletError("codes-unavailable", message));
    }
    const unsent = this.#unsent ?? [];
    this.#unsent = undefined;
    for (const message of unsent) this.send(message);
  }

  #unreachable(): RivuletError {
    return new RivuletError("connection-failed", `The signaling server ${this.#url} cannot be reached.`);
  }
}

/** Empty for any other message, which then fails like a wrong key. */
export function dataOf(message: CodeServerMessage): Uint8Array {
  return (message.type === "code-data" && fromBase64Url(message.data)) || new Uint8Array(0);
}

export function interrupted(cause?: unknown): RivuletError {
  const message = "The connection broke off before the link was passed on. A new code is needed.";
  return new RivuletError("code-interrupted", message, { cause });
}

function errorOf(cause: ErrorMessage): RivuletError {
  switch (cause.code) {
    case "unknown-code":
      return new RivuletError(
        "code-unknown",
        "No code with this number is open. Check the number. If it is right, the code has expired or was used: ask for a new one.",
        { cause },
      );
    case "too-many-codes":
    case "too-many-guesses":
      return new RivuletError(
        "code-rate-limited",
        `Too many codes were ${cause.code === "too-many-codes" ? "made" : "tried"} from your network. Wait a minute, then try again.`,
        { cause },
      );
    case "code-taken":
      return interrupted(cause);
    default:
      return refusal(cause);
  }
}
