import { type Destination, FrameSocket } from "./frame-socket.ts";
import type { Tally } from "./tally.ts";

/** One of this many long messages is read as a whole. A prime number, so that no regularity of the load hides errors. */
const CHECKED_EACH = 101;
/** Responses are shorter than this, relayed messages longer. */
const LONG_BYTES = 400;
const JOIN_LIMIT_MS = 15_000;

/** One client of the load. */
export abstract class LoadPeer {
  protected readonly tally: Tally;
  readonly destination: Destination;
  #socket: FrameSocket | undefined;
  #sentAt = 0;
  #isWaiting = false;
  /** What the last valid response looked like. */
  #replyLength = 0;
  #replyMark = 0;
  #joining: { resolve(): void; reject(error: Error): void } | undefined;
  /** In a closed loop, the next request is sent on the last one's response. */
  isLooping = false;
  /** For each message that others caused, one is sent. */
  isAnswering = false;

  constructor(destination: Destination, tally: Tally) {
    this.destination = destination;
    this.tally = tally;
  }

  /** Opens the connection. Rejects as FrameSocket.opened does. */
  async open(): Promise<void> {
    const socket: FrameSocket = new FrameSocket(this.destination, {
      frame: (bytes, start, end) => this.#receive(bytes, start, end),
      closed: () => this.#lost(socket),
    });
    this.#socket = socket;
    await socket.opened();
  }

  /** Sends its id and joins its swarm; settles when the server has responded. */
  async join(): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error("joining timed out")), JOIN_LIMIT_MS);
      const done = (act: () => void) => () => {
        clearTimeout(timer);
        this.#joining = undefined;
        act();
      };
      this.#joining = { resolve: done(resolve), reject: (error) => done(() => reject(error))() };
      for (const frame of this.joinFrames()) this.write(frame);
    });
  }

  protected get isJoining(): boolean {
    return this.#joining !== undefined;
  }

  /** What waits for the server to take it, in bytes. */
  get waiting(): number {
    return this.#socket?.waiting ?? 0;
  }

  write(frame: Buffer): void {
    this.#socket?.write(frame);
  }

  /** Sends a request whose response is timed; false when the last one has none yet. */
  request(frame: Buffer): boolean {
    if (this.#isWaiting) return false;
    this.#isWaiting = true;
    this.#sentAt = performance.now();
    this.write(frame);
    return true;
  }

  /** What is measured of it: responses or relayed messages per second. */
  abstract readonly work: "responses" | "relays";
  /** Sends a large request. */
  spin(): void {
    this.request(this.floodFrame());
  }
  /** A large request that makes the server send to others. */
  abstract floodFrame(): Buffer;
  protected abstract joinFrames(): readonly Buffer[];
  /** Parses a response: `joined` ends joining, `reply` ends a request; any other string describes an error. */
  protected abstract readShort(message: Readonly<Record<string, unknown>>): string;
  /** Validates a relayed message; returns a description of the error, or undefined. */
  protected abstract complaint(message: Readonly<Record<string, unknown>>): string | undefined;
  #receive(bytes: Buffer, start: number, end: number): void {
    if (end - start < LONG_BYTES) this.#short(bytes, start, end);
    // A response may list many peers, and is then as long as what is relayed.
    else if (this.#joining && this.#onResponse(this.#readShort(bytes, start, end))) return;
    else {
      if (++this.tally.relayed % CHECKED_EACH === 0) this.#check(bytes, start, end);
      if (this.isAnswering) this.write(this.floodFrame());
    }
  }

  #short(bytes: Buffer, start: number, end: number): void {
    // An expected response that looks like the last valid one is not parsed.
    const isReply =
      this.#isWaiting && end - start === this.#replyLength && bytes[start + 2] === this.#replyMark;
    const what = isReply ? "reply" : this.#readShort(bytes, start, end);
    if (this.#onResponse(what) || what === "") return;
    this.tally.error(what);
    this.#joining?.reject(new Error(what));
  }

  /** Whether it was one. */
  #onResponse(what: string): boolean {
    if (what === "joined") this.#joining?.resolve();
    else if (what === "reply") {
      this.tally.replies += 1;
      if (this.#isWaiting) this.tally.took(performance.now() - this.#sentAt);
      this.#isWaiting = false;
      if (this.isLooping) this.spin();
    } else return false;
    return true;
  }

  #readShort(bytes: Buffer, start: number, end: number): string {
    const message = parsed(bytes, start, end);
    const what = message === undefined ? "no JSON" : this.readShort(message);
    if (what === "reply") {
      this.#replyLength = end - start;
      this.#replyMark = bytes[start + 2] ?? 0;
    }
    return what;
  }

  #check(bytes: Buffer, start: number, end: number): void {
    const message = parsed(bytes, start, end);
    const wrong = message === undefined ? "no JSON" : this.complaint(message);
    if (wrong === undefined) this.tally.checked += 1;
    else this.tally.error(wrong);
  }

  #lost(socket: FrameSocket): void {
    this.#joining?.reject(new Error("closed while joining"));
    if (socket !== this.#socket) return;
    this.#isWaiting = false;
    this.tally.closed += 1;
  }
}

function parsed(bytes: Buffer, start: number, end: number): Readonly<Record<string, unknown>> | undefined {
  try {
    const message: unknown = JSON.parse(bytes.toString("utf8", start, end));
    return typeof message === "object" && message !== null ? { ...message } : undefined;
  } catch {
    return undefined;
  }
}
