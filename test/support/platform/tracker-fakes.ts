import type { TestContext } from "node:test";
import { type WebSocket, WebSocketServer } from "ws";
import type { Random } from "#sdk/base/random.ts";
import { type ClientMessage, decodeClientMessage } from "#sdk/protocol/index.ts";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";

/** Timers that a test fires itself. Only those with a delay of 0 fire by themselves. */
export class FakeTimers {
  readonly pending = new Map<object, { readonly delayMs: number; readonly callback: () => void }>();

  start = (callback: () => void, delayMs: number): (() => void) => {
    const key = {};
    const entry = {
      delayMs,
      callback: () => {
        if (this.pending.delete(key)) callback();
      },
    };
    this.pending.set(key, entry);
    if (delayMs === 0) setImmediate(entry.callback);
    return () => this.pending.delete(key);
  };

  /** The delay of the only running timer. */
  get delayMs(): number {
    return this.#only.delayMs;
  }

  fire(): void {
    this.#only.callback();
  }

  get #only(): { readonly delayMs: number; readonly callback: () => void } {
    const [only, ...others] = this.pending.values();
    if (!only || others.length > 0) throw new Error(`${this.pending.size} timers run, not one.`);
    return only;
  }
}

/** Always returns the same number. 1 is the longest wait that full jitter allows. */
export function constantRandom(value: number): Random {
  return { next: () => value, below: (bound) => Math.floor(value * bound) };
}

/** A WebSocket server whose messages the test sends. */
export class FakeServer {
  readonly #server: WebSocketServer;
  readonly #sockets: WebSocket[] = [];
  readonly #received: ClientMessage[] = [];
  /** The path and query of each connection. */
  readonly targets: string[] = [];
  #wake: (() => void)[] = [];

  static async start(t: TestContext): Promise<FakeServer> {
    const server = new WebSocketServer({ port: 0, host: "127.0.0.1" });
    await new Promise((resolve) => server.once("listening", resolve));
    const fake = new FakeServer(server);
    t.after(() => fake.stop());
    return fake;
  }

  private constructor(server: WebSocketServer) {
    this.#server = server;
    server.on("connection", (socket, request) => {
      this.targets.push(request.url ?? "");
      this.#sockets.push(socket);
      socket.on("message", (data) => {
        this.#received.push(decodeClientMessage(String(data)));
        this.#notify();
      });
      this.#notify();
    });
  }

  get url(): string {
    const address = this.#server.address();
    if (typeof address !== "object" || address === null) throw new Error("The server is not listening.");
    return `ws://127.0.0.1:${address.port}`;
  }

  get connections(): number {
    return this.#sockets.length;
  }

  /** The latest connection. */
  get socket(): WebSocket {
    const socket = this.#sockets.at(-1);
    if (!socket) throw new Error("Nobody has connected.");
    return socket;
  }

  send(message: object | string): void {
    this.socket.send(typeof message === "string" ? message : JSON.stringify(message));
  }

  welcome(heartbeatMs = 30_000): void {
    this.send({ type: "welcome", version: SIGNAL_VERSION, heartbeatMs });
  }

  /** Waits until all connections together have received this many messages, and returns the last one. */
  async received(count: number): Promise<ClientMessage> {
    await this.eventually(() => this.#received.length >= count);
    const message = this.#received[count - 1];
    if (!message) throw new Error("Unreachable.");
    return message;
  }

  /** Checks the condition each time something happens here. */
  async eventually(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => this.#wake.push(resolve));
  }

  stop(): void {
    for (const socket of this.#sockets) socket.terminate();
    this.#server.close();
  }

  #notify(): void {
    for (const wake of this.#wake.splice(0)) wake();
  }
}
