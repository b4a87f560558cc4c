import { KIB, MIB } from "../../base/bytes.ts";
import { type BodyPart, bodyPartOf } from "../../bodies/resumable-body.ts";
import type { CallerInit } from "../../client/http.ts";
import type { MessageSender, RemoteFetchReply, RemoteFetchRequest } from "./messages.ts";

/** The flow-control window: how much of a response may be in flight or unread. */
const WINDOW_BYTES = 2 * MIB;
/** How much has to be read before the leader may send as much again. */
const WINDOW_STEP_BYTES = 256 * KIB;

/** A script that was busy has received by then what was sent to it meanwhile. */
const BACKLOG_MS = 50;

const LEADER_GONE = new Error("The leader tab is gone.");
const LEADER_SILENT = new Error("The leader tab stopped responding.");

/** The leader replies `taken` to this, which shows that it is awake, and nothing else. */
const ARE_YOU_AWAKE = { type: "ask", id: 0, url: "", range: null, room: 0 } as const;

/** The leader's response to a request. `read` throws when the leader is gone, or its engine failed. */
export interface RemoteResponse extends BodyPart {
  readonly status: number;
  readonly headers: Headers;
}

type Ask = Extract<RemoteFetchRequest, { type: "ask" }>;
type Head = Extract<RemoteFetchReply, { type: "head" }>;

/** A request in flight. */
interface PendingRequest {
  isTaken: boolean;
  /** Bytes that were received and not read yet. */
  readonly received: Uint8Array[];
  error: Error | undefined;
  readonly onHead: (head: Head | undefined) => void;
  /** Continues a reader that waits for bytes. */
  wake: () => void;
}

/** Fetches resources from the leader; the messages are described in messages.ts. */
export class RemoteFetchClient {
  readonly #leader: MessageSender<RemoteFetchRequest>;
  readonly #onSilent: () => void;
  readonly #pending = new Map<number, PendingRequest>();
  #nextId = 1;
  /** Something was received since the last check. */
  #isAwake = false;
  #checks: ReturnType<typeof setInterval> | undefined;

  /** `onSilent`: the leader did not take a request in time, or stopped replying. */
  constructor(leader: MessageSender<RemoteFetchRequest>, onSilent: () => void = () => undefined) {
    this.#leader = leader;
    this.#onSilent = onSilent;
  }

  /** How many requests are in flight. */
  get pendingCount(): number {
    return this.#pending.size;
  }

  /**
   * Undefined when only the origin can serve the request, or when the leader does not acknowledge it within
   * `takenWithinMs`: so busy a tab would respond late. `gone` when the leader closed before it responded. After that
   * acknowledgement the leader may wait for peers as long as it is awake, which is checked every `takenWithinMs`.
   */
  async fetch(
    request: Omit<Ask, "type" | "id" | "room">,
    takenWithinMs: number,
  ): Promise<RemoteResponse | "gone" | undefined> {
    const id = this.#nextId++;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let pending!: PendingRequest;
    const head = await new Promise<Head | undefined>((onHead) => {
      const wake = () => undefined;
      pending = { isTaken: false, received: [], error: undefined, onHead, wake };
      this.#pending.set(id, pending);
      timer = setTimeout(() => {
        if (this.#pending.get(id)?.isTaken !== false) return;
        this.#cancel(id);
        this.#onSilent();
      }, takenWithinMs);
      if (this.#checks === undefined) {
        this.#isAwake = false;
        this.#checks = setInterval(() => this.#checkLeader(), takenWithinMs);
      }
      this.#leader.post({ type: "ask", id, ...request, room: WINDOW_BYTES });
    });
    clearTimeout(timer);
    if (!head) return pending.error === LEADER_GONE ? "gone" : undefined;
    let readBytes = 0;
    return {
      status: head.status,
      headers: new Headers(head.headers.map(([name, value]): [string, string] => [name, value])),
      read: async () => {
        while (pending.received.length === 0 && this.#pending.has(id))
          await new Promise<void>((resolve) => {
            pending.wake = resolve;
          });
        const bytes = pending.received.shift();
        if (!bytes) {
          if (pending.error) throw pending.error;
          return undefined;
        }
        readBytes += bytes.byteLength;
        if (readBytes >= WINDOW_STEP_BYTES && this.#pending.has(id)) {
          this.#leader.post({ type: "more", id, bytes: readBytes });
          readBytes = 0;
        }
        return bytes;
      },
      cancel: () => this.#cancel(id),
    };
  }

  receive(reply: RemoteFetchReply): void {
    this.#isAwake = true;
    const pending = this.#pending.get(reply.id);
    if (!pending) return;
    switch (reply.type) {
      case "taken":
        pending.isTaken = true;
        return;
      case "head":
        pending.isTaken = true;
        return pending.onHead(reply);
      case "bytes":
        pending.received.push(reply.bytes);
        return pending.wake();
      case "end":
      case "refused":
        return this.#end(reply.id);
      case "failed":
        pending.error = new Error(reply.message);
        return this.#end(reply.id);
      default:
        return reply satisfies never;
    }
  }

  /** The leader is gone. Bytes that were received can still be read, then each response fails. */
  close(): void {
    this.#cancelAll(LEADER_GONE);
  }

  /** A leader that the browser froze in the background has taken requests, and does not reply any more. */
  #checkLeader(): void {
    if (this.#isAwake) {
      this.#isAwake = false;
      return this.#leader.post(ARE_YOU_AWAKE);
    }
    // This script may have been busy itself: replies that came meanwhile are received first.
    setTimeout(() => {
      if (this.#isAwake || this.#pending.size === 0) return;
      this.#cancelAll(LEADER_SILENT);
      this.#onSilent();
    }, BACKLOG_MS);
  }

  #cancelAll(reason: Error): void {
    for (const [id, pending] of [...this.#pending]) {
      pending.error = reason;
      this.#cancel(id);
    }
  }

  /** Sent even to a leader that seems gone: it may wake up, and would send a response that nobody reads. */
  #cancel(id: number): void {
    if (!this.#pending.has(id)) return;
    this.#end(id);
    this.#leader.post({ type: "cancel", id });
  }

  #end(id: number): void {
    const pending = this.#pending.get(id);
    if (!pending) return;
    this.#pending.delete(id);
    if (this.#pending.size === 0) {
      clearInterval(this.#checks);
      this.#checks = undefined;
    }
    // Without a head there is no response at all. After the head this does nothing.
    pending.onHead(undefined);
    pending.wake();
  }
}

/** Fetches from the engine; undefined for what only the origin can serve. */
export type FetchListed = (url: string, init: CallerInit) => Promise<Response | undefined>;

/** A response that is being sent. */
interface OutgoingResponse {
  readonly abort: AbortController;
  /** How many bytes may be sent now. */
  roomBytes: number;
  /** Continues sending that waits for room. */
  wake: () => void;
}

/** The leader's end: fetches what a client requests, and sends no more than the client has room for. */
export class RemoteFetchServer {
  readonly #client: MessageSender<RemoteFetchReply>;
  readonly #fetch: FetchListed;
  readonly #responses = new Map<number, OutgoingResponse>();

  constructor(client: MessageSender<RemoteFetchReply>, fetch: FetchListed) {
    this.#client = client;
    this.#fetch = fetch;
  }

  receive(request: RemoteFetchRequest): void {
    const outgoing = this.#responses.get(request.id);
    switch (request.type) {
      case "ask":
        if (request.url === "") return this.#client.post({ type: "taken", id: request.id });
        return void this.#respond(request);
      case "more":
        if (!outgoing) return;
        outgoing.roomBytes += request.bytes;
        return outgoing.wake();
      case "cancel":
        outgoing?.abort.abort();
        return outgoing?.wake();
      default:
        return request satisfies never;
    }
  }

  /** Aborts all responses: the client is gone, or this tab leads no more. */
  close(): void {
    for (const id of this.#responses.keys()) this.receive({ type: "cancel", id });
  }

  async #respond(request: Ask): Promise<void> {
    const { id, url, range, playback, login, isRest, mayWaitMs, room } = request;
    const abort = new AbortController();
    const { signal } = abort;
    const outgoing: OutgoingResponse = { abort, roomBytes: room, wake: () => undefined };
    this.#responses.set(id, outgoing);
    this.#client.post({ type: "taken", id });
    try {
      const headers = { ...login?.headers, ...(range !== null && { range }) };
      const response = await this.#fetch(url, {
        ...login,
        headers,
        signal,
        ...(playback && { playback }),
        ...(isRest && { isRest }),
        ...(mayWaitMs && { mayWaitMs }),
      });
      if (!response) return this.#client.post({ type: "refused", id });
      this.#client.post({ type: "head", id, status: response.status, headers: [...response.headers] });
      await this.#sendBody(id, outgoing, response);
      if (!signal.aborted) this.#client.post({ type: "end", id });
    } catch (error) {
      if (!signal.aborted) this.#client.post({ type: "failed", id, message: String(error) });
    } finally {
      this.#responses.delete(id);
    }
  }

  async #sendBody(id: number, outgoing: OutgoingResponse, response: Response): Promise<void> {
    const { signal } = outgoing.abort;
    const reader = bodyPartOf(response);
    try {
      for (;;) {
        while (outgoing.roomBytes <= 0 && !signal.aborted)
          await new Promise<void>((resolve) => {
            outgoing.wake = resolve;
          });
        const value = await reader.read();
        if (!value || signal.aborted) return;
        // Moving a view would move its whole buffer, which others may be reading.
        const bytes = value.byteLength < value.buffer.byteLength ? value.slice() : value;
        outgoing.roomBytes -= bytes.byteLength;
        this.#client.post({ type: "bytes", id, bytes }, [bytes.buffer as ArrayBuffer]);
      }
    } finally {
      reader.cancel();
    }
  }
}
