import { concatBytes, KIB, MIB } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { abortReason } from "../platform/abort.ts";
import { reportListenerError } from "../platform/console.ts";
import { abortable } from "../platform/timers.ts";
import type { MemberId, MessageProgress } from "./api.ts";
import { KEEP_MS } from "./mesh/feeds.ts";
import { type Frame, NOTHING } from "./mesh/frames.ts";
import { MAX_MESSAGE_BYTES, type Payload } from "./payload.ts";

/*
 * Messages are fragmented into parts, and reassembled. Those of one kind and name to one address form a lane, in which
 * they follow each other. Lanes run side by side, so a line of chat does not wait for an image.
 */

export type Message = Pick<Frame<"part">, "kind" | "request" | "name"> & Payload;

export interface Delivery {
  /** Undefined for a broadcast. */
  readonly to: MemberId | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: MessageProgress) => void) | undefined;
}

/** The part with a message's header. */
const HEADER = { isJson: 2, total: 0, offset: 1 } as const;
/** With all the frames around it, a part fits into one message of a channel. */
const PART_BYTES = 63 * KIB;
/** In flight per lane. */
const WINDOW_BYTES = 256 * KIB;
/** Of all messages to one address that are not sent yet. */
const MAX_QUEUED_BYTES = 64 * MIB;
/** What a message or part costs beside its bytes. */
const OVERHEAD_BYTES = 1 * KIB;

interface Lane {
  /** Settles when the last message so far has handed over its last part. */
  turn: Promise<unknown>;
  readonly inFlight: Set<Promise<void>>;
  bytes: number;
  messages: number;
}

export interface PartSink {
  /** Settles when the next part may go. */
  pace(): Promise<void>;
  /** Settles when the part counts as sent. */
  send(part: Frame<"part">, to: MemberId | undefined): Promise<void>;
}

export class Outbox {
  readonly #sink: PartSink;
  readonly #lanes = new Map<string, Lane>();
  readonly #queuedBytes = new Map<MemberId | undefined, number>();

  constructor(sink: PartSink) {
    this.#sink = sink;
  }

  /** Rejects with the reason of `signal` as soon as that aborts. */
  async send(message: Message, options: Delivery): Promise<void> {
    const { to, signal } = options;
    const cost = message.sizeBytes + (message.header?.length ?? 0) + OVERHEAD_BYTES;
    if ((this.#queuedBytes.get(to) ?? 0) + cost > MAX_QUEUED_BYTES)
      throw new RivuletError(
        "send-queue-full",
        "64 MiB are waiting to be sent. Await `send` before you send more.",
      );
    const key = `${to} ${laneOf(message)}`;
    const lane: Lane = this.#lanes.get(key) ?? {
      turn: Promise.resolve(),
      inFlight: new Set(),
      bytes: 0,
      messages: 0,
    };
    this.#lanes.set(key, lane);
    lane.messages++;
    addTo(this.#queuedBytes, to, cost);
    const queued = lane.turn.then(() => this.#sendParts(lane, message, options));
    lane.turn = queued.catch(() => undefined);
    const sent = queued
      .then((parts) => Promise.all(parts))
      .finally(() => {
        addTo(this.#queuedBytes, to, -cost);
        if (--lane.messages === 0) this.#lanes.delete(key);
      });
    await abortable(sent, signal);
  }

  async #sendParts(
    lane: Lane,
    message: Message,
    { to, signal, onProgress }: Delivery,
  ): Promise<Promise<void>[]> {
    const { sizeBytes: total } = message;
    const sending: Promise<void>[] = [];
    for (const part of partsOf(message, await abortable(message.read(), signal))) {
      for (const oldest of lane.inFlight) {
        if (lane.bytes < WINDOW_BYTES) break;
        await oldest;
      }
      await this.#sink.pace();
      if (signal?.aborted) {
        // A part that does not fit makes the receivers drop those before it.
        const end = { ...part, offset: total, body: NOTHING };
        if (part.offset >= PART_BYTES) this.#sink.send(end, to).catch(() => undefined);
        throw abortReason(signal);
      }
      const { offset, body } = part;
      const sent: Promise<void> = this.#sink.send(part, to).finally(() => {
        lane.bytes -= body.length + OVERHEAD_BYTES;
        lane.inFlight.delete(sent);
      });
      lane.bytes += body.length + OVERHEAD_BYTES;
      lane.inFlight.add(sent);
      sending.push(sent);
      const progress = { doneBytes: offset + body.length, totalBytes: total };
      sent
        .then(
          () => signal?.aborted || part.isJson === HEADER.isJson || onProgress?.(progress),
          () => undefined,
        )
        .catch(reportListenerError);
    }
    return sending;
  }
}

function* partsOf(
  { kind, request, name, isJson, header }: Message,
  body: Uint8Array,
): Iterable<Frame<"part">> {
  const common = { type: "part", kind, request, name } as const;
  const total = body.length;
  if (header) yield { ...common, ...HEADER, body: header };
  for (let offset = 0; offset === 0 || offset < total; offset += PART_BYTES)
    yield { ...common, isJson, total, offset, body: body.subarray(offset, offset + PART_BYTES) };
}

interface Unfinished {
  readonly source: string;
  readonly request: number;
  /** Undefined while only its header is here. */
  readonly total: number | undefined;
  readonly header: Uint8Array | undefined;
  readonly reservedBytes: number;
  readonly bodies: Uint8Array[];
  bytes: number;
  at: number;
}

export class Inbox {
  readonly #unfinished = new Map<string, Unfinished>();
  readonly #reservedBytes = new Map<string, number>();

  /**
   * Gives the whole body with the last part. Undefined for a header, and for a message that was aborted, began before this
   * member came, or is beyond a limit. `source` names the sender, and whether it sends to all.
   */
  add(
    source: string,
    part: Frame<"part">,
    now: number,
  ): { readonly header: Uint8Array | undefined; readonly body: Uint8Array | undefined } | undefined {
    const { request, total, offset, body } = part;
    const key = `${source} ${laneOf(part)}`;
    if (part.isJson === HEADER.isJson)
      return void this.#begin(key, { source, request, total: undefined, header: body.slice(), at: now });
    if (offset === 0) {
      const before = this.#unfinished.get(key);
      const header = before?.total === undefined && before?.request === request ? before.header : undefined;
      this.#begin(key, { source, request, total, header, at: now });
    }
    const message = this.#unfinished.get(key);
    if (
      message?.bytes !== offset ||
      message.total !== total ||
      body.length !== Math.min(PART_BYTES, total - offset)
    )
      return void this.#drop(key);
    message.bodies.push(body);
    message.bytes += body.length;
    message.at = now;
    if (message.bytes < total) return { header: message.header, body: undefined };
    this.#drop(key);
    return { header: message.header, body: concatBytes(message.bodies) };
  }

  /** Not when a member leaves: one that comes back soon resumes with the next part. */
  expire(now: number): void {
    for (const [key, { at }] of this.#unfinished) if (now - at > KEEP_MS) this.#drop(key);
  }

  #begin(key: string, message: Pick<Unfinished, "source" | "request" | "total" | "header" | "at">): void {
    const { source, total = 0, header } = message;
    const reservedBytes = total + (header?.length ?? 0) + OVERHEAD_BYTES;
    this.#drop(key);
    if (
      total > MAX_MESSAGE_BYTES ||
      reservedBytes + (this.#reservedBytes.get(source) ?? 0) > MAX_QUEUED_BYTES
    )
      return;
    addTo(this.#reservedBytes, source, reservedBytes);
    this.#unfinished.set(key, { ...message, reservedBytes, bodies: [], bytes: 0 });
  }

  #drop(key: string): void {
    const message = this.#unfinished.get(key);
    this.#unfinished.delete(key);
    if (message) addTo(this.#reservedBytes, message.source, -message.reservedBytes);
  }
}

function laneOf({ kind, name }: Pick<Message, "kind" | "name">): string {
  return `${kind} ${name}`;
}

function addTo<Key>(sums: Map<Key, number>, key: Key, amount: number): void {
  const sum = (sums.get(key) ?? 0) + amount;
  if (sum > 0) sums.set(key, sum);
  else sums.delete(key);
}
