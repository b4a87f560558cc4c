import { RivuletError } from "../../base/errors.ts";
import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import {
  type ClientMessage,
  decodeServerMessage,
  type ErrorMessage,
  encodeClientMessage,
  type PongMessage,
  type ServerMessage,
  SIGNAL_CLOSE_CODES,
  SIGNAL_VERSION,
  type SignalErrorCode,
  type WelcomeMessage,
} from "../../protocol/signaling/index.ts";
import { refusalText, versionMismatch } from "../../protocol/signaling/version.ts";

/** The signaling server, and the peer that connects to it. */
export interface TrackerTarget {
  /** The signaling server, such as `wss://signal.example`. */
  readonly url: string;
  readonly token: Token;
  readonly peer: PeerId;
  /** What the peer id is the hash of; see `createIdentity`. */
  readonly secret: string;
  /** See `HelloMessage.seeder`. */
  readonly isSeeder?: boolean;
}

/** Admits a peer to the server, in the URL's query. Empty: none. A function is called for each connection. */
export type Token = string | (() => string | Promise<string>);

interface ConnectionEvents {
  /** The socket is open and the hello was sent. */
  onReached(): void;
  /** The server knows this peer, and messages can be sent. */
  onWelcome(welcome: WelcomeMessage): void;
  /** The welcome's ICE servers come as a message of their own. */
  onMessage(message: Exclude<ServerMessage, WelcomeMessage | PongMessage>): void;
  /** The server sent something that this version does not understand. */
  onMalformed(error: RivuletError): void;
  /**
   * Comes once, and not after `close()`. With `refused` the server would refuse the same again; without it the
   * connection was lost.
   */
  onEnd(refused: RivuletError | undefined): void;
}

/** How long the server may take to respond to `check()`. */
const CHECK_TIMEOUT_MS = 2 * second;
/** With a shorter heartbeat than this from the server, clients would do nothing but ping. */
const MIN_HEARTBEAT_MS = 1 * second;

interface ConnectionOptions extends TrackerTarget {
  readonly WebSocket: OpenSocket;
  /** From now until the server's welcome. */
  readonly connectTimeoutMs: number;
  /** See `HelloMessage.policy`. */
  readonly followsPolicy: boolean;
  readonly startTimer: StartTimer;
  readonly events: ConnectionEvents;
}

/** The life of one WebSocket: hello, welcome, messages, and a ping in each heartbeat to notice a dead connection. */
export class TrackerConnection {
  /** Undefined while the token is awaited. */
  #socket: TrackerWebSocket | undefined;
  readonly #events: ConnectionEvents;
  readonly #startTimer: StartTimer;
  #state: "handshake" | "up" | "ended" = "handshake";
  /** Of the wait for the welcome, and then of the heartbeat. */
  #stopTimer: () => void;
  /** Something was received since the last ping. */
  #isAlive = true;
  #heartbeatMs = MIN_HEARTBEAT_MS;

  constructor(options: ConnectionOptions) {
    this.#events = options.events;
    this.#startTimer = options.startTimer;
    this.#stopTimer = this.#startTimer(() => this.#end(), options.connectTimeoutMs);
    void this.#open(options);
  }

  /** Bytes that were sent and have not left this machine. */
  get queuedBytes(): number {
    return this.#socket?.bufferedAmount ?? 0;
  }

  /** From the server's welcome until the connection ends. */
  get isUp(): boolean {
    return this.#state === "up";
  }

  /** @throws RivuletError `message-too-large` for an `introduce` message that no server would accept. */
  send(message: ClientMessage): void {
    this.#socket?.send(encodeClientMessage(message));
  }

  /** Ends the connection unless the server responds within `CHECK_TIMEOUT_MS`. */
  check(): void {
    if (this.isUp) this.#ping(CHECK_TIMEOUT_MS);
  }

  close(): void {
    if (this.#state === "ended") return;
    this.#stopTimer();
    this.#state = "ended";
    this.#socket?.close();
  }

  async #open({
    url,
    token,
    peer,
    secret,
    WebSocket,
    followsPolicy,
    isSeeder,
  }: ConnectionOptions): Promise<void> {
    const role = { policy: followsPolicy, ...(isSeeder && { seeder: true }) };
    const isFunction = typeof token === "function";
    try {
      const text = await (isFunction ? token() : token);
      if (this.#state === "ended") return;
      const socket = new WebSocket(socketUrl(url, text));
      this.#socket = socket;
      const greet = () => {
        if (this.#state !== "handshake") return;
        this.send({ type: "hello", version: SIGNAL_VERSION, peer, secret, ...role });
        this.#events.onReached();
      };
      if (socket.readyState === OPEN) greet();
      else socket.addEventListener("open", greet);
      socket.addEventListener("message", ({ data }) => this.#receive(data));
      socket.addEventListener("close", ({ code }) => {
        const reason = FINAL_CLOSES.get(code);
        this.#end(reason === undefined ? undefined : new RivuletError("signaling-refused", reason));
      });
      // A close event follows. Without a listener `ws` would throw the error.
      socket.addEventListener("error", () => {});
    } catch (cause) {
      // Browsers throw for a malformed URL, and for ws: on a page that came over https. All else is an event.
      const error = cannotConnect(url, cause);
      if (!isFunction) return this.#end(error);
      // The page's token function may have failed, and may work the next time.
      this.#events.onMalformed(error);
      this.#end();
    }
  }

  #end(refused?: RivuletError): void {
    if (this.#state === "ended") return;
    this.close();
    this.#events.onEnd(refused);
  }

  #receive(data: unknown): void {
    if (this.#state === "ended") return;
    this.#isAlive = true;
    const message = this.#decode(data);
    const { isUp } = this;
    if (message?.type === "welcome") this.#welcome(message);
    else if (message?.type === "error") {
      // The token was valid when this connection opened. The next connection requests a fresh one.
      if (isUp && message.code === "token-expired") this.#end();
      // An orderly restart refuses nobody: connect again.
      else if (message.code === "draining") this.#end();
      else if (FINAL_ERRORS.has(message.code)) this.#end(refusal(message));
      else this.#events.onMessage(message);
    } else if (message && message.type !== "pong" && isUp) {
      this.#events.onMessage(message);
    }
  }

  #decode(data: unknown): ServerMessage | undefined {
    try {
      if (typeof data === "string") return decodeServerMessage(data);
      throw new RivuletError(
        "message-malformed",
        "The signaling server sent a binary message instead of text.",
      );
    } catch (error) {
      if (!(error instanceof RivuletError)) throw error;
      this.#events.onMalformed(error);
      return undefined;
    }
  }

  #welcome(welcome: WelcomeMessage): void {
    const { version, heartbeatMs, ice } = welcome;
    if (this.#state !== "handshake") return;
    if (version !== SIGNAL_VERSION) {
      const message = versionMismatch({ server: version, client: SIGNAL_VERSION });
      return this.#end(new RivuletError("signaling-refused", message));
    }
    this.#heartbeatMs = Math.max(heartbeatMs, MIN_HEARTBEAT_MS);
    this.#state = "up";
    this.#startHeartbeat(this.#heartbeatMs);
    if (ice) this.#events.onMessage({ type: "ice", ice });
    this.#events.onWelcome(welcome);
  }

  /** Any message is a sign of life. Without one since the last ping the connection ends. */
  #startHeartbeat(delayMs: number): void {
    const beat = () => (this.#isAlive ? this.#ping(this.#heartbeatMs) : this.#end());
    this.#stopTimer();
    this.#stopTimer = this.#startTimer(beat, delayMs);
  }

  #ping(timeoutMs: number): void {
    this.#isAlive = false;
    this.send({ type: "ping" });
    this.#startHeartbeat(timeoutMs);
  }
}

/** Errors that would only be repeated. Browsers hide refusals that come before the WebSocket opens. */
export const FINAL_ERRORS: ReadonlySet<string> = new Set<SignalErrorCode>([
  "version",
  "bad-secret",
  "token-missing",
  "token-invalid",
  "token-expired",
  "too-many-connections-with-token",
]);
const FINAL_CLOSES = new Map<number, string>([
  [SIGNAL_CLOSE_CODES["rate-limited"], "This peer exceeded the signaling server's rate limit."],
  [SIGNAL_CLOSE_CODES.replaced, "Another connection with the same peer id replaced this one."],
]);

/** The server's refusal as an error, with the server's message as its `cause`. */
export function refusal(message: ErrorMessage): RivuletError {
  const text = `The signaling server refused (${message.code}): ${refusalText(message)}`;
  return new RivuletError("signaling-refused", text, { cause: message });
}

/** The server speaks another protocol version. */
export function isVersionRefusal({ code, cause }: RivuletError): boolean {
  return code === "signaling-refused" && Object(cause).code === "version";
}

/** The socket could not be created, or the token function has thrown. */
export function cannotConnect(url: string, cause: unknown): RivuletError {
  const detail = cause instanceof RivuletError ? ` ${cause.message}` : "";
  return new RivuletError("signaling-refused", `Cannot connect to ${url}.${detail}`, { cause });
}

/** @throws TypeError for a malformed URL. */
export function socketUrl(signal: string, token: string): string {
  const url = new URL(signal);
  if (token) url.searchParams.set("token", token);
  return url.href;
}

/** Makes a connection to a URL. */
export type OpenSocket = new (url: string) => TrackerWebSocket;

/** The part of a WebSocket that is used here. The browser's own has it, and that of `ws`. */
interface TrackerWebSocket {
  readonly url: string;
  readonly readyState: number;
  readonly bufferedAmount: number;
  send(text: string): void;
  close(): void;
  addEventListener(type: "open" | "error", listener: () => void): void;
  addEventListener(type: "message", listener: (event: { readonly data: unknown }) => void): void;
  addEventListener(type: "close", listener: (event: { readonly code: number }) => void): void;
}

/** `WebSocket.OPEN`. 0 is connecting, 2 and 3 are closing and closed. */
const OPEN = 1;

/** Uses a socket that was opened early for the first connection, if it leads to the same URL and is not closed yet. */
export function reuseSocket(early: TrackerWebSocket, WebSocket: OpenSocket): OpenSocket {
  let unused: TrackerWebSocket | undefined = early;
  return new Proxy(WebSocket, {
    construct(_, [url]: [string]) {
      const opened = unused;
      unused = undefined;
      if (opened?.url === url && opened.readyState <= OPEN) return opened;
      opened?.close();
      return new WebSocket(url);
    },
  });
}

/** Starts a timer and returns a function that stops it. */
export type StartTimer = (callback: () => void, delayMs: number) => () => void;

export const startTimer: StartTimer = (callback, delayMs) => {
  const timer = setTimeout(callback, delayMs);
  return () => clearTimeout(timer);
};
