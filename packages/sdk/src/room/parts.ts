import { concatBytes, KIB, MIB } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { reportListenerError } from "../platform/console.ts";
import { abortable } from "../platform/timers.ts";
import type { MemberId, MessageOptions } from "./api.ts";
import { KEEP_MS } from "./mesh/feeds.ts";
import { type Frame, NOTHING } from "./mesh/frames.ts";

/*
 * Messages are fragmented into parts, and reassembled. Those of one kind and name to one address form a lane, in which
 * they follow each other. Lanes run side by side, so a line of chat does not wait for an image.
 */

export type Message = Pick<Frame<"part">, "kind" | "isJson" | "request" | "name" | "body">;

export const MAX_MESSAGE_BYTES = 16 * MIB;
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
  async send(message: Message, options: MessageOptions): Promise<void> {
    const { to, signal } = options;
    const cost = message.body.length + OVERHEAD_BYTES;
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
    const handedOver = lane.turn.then(() => this.#sendParts(lane, message, options));
    lane.turn = handedOver.catch(() => undefined);
    const sent = handedOver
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
    { to, signal, onProgress }: MessageOptions,
  ): Promise<Promise<void>[]> {
    const total = message.body.length;
    const parts: Promise<void>[] = [];
    for (let offset = 0; offset === 0 || offset < total; offset += PART_BYTES) {
      for (const oldest of lane.inFlight) {
        if (lane.bytes < WINDOW_BYTES) break;
        await oldest;
      }
      await this.#sink.pace();
      if (signal?.aborted) {
        // A part that does not fit makes the receivers drop those before it.
        const end = { ...message, type: "part", total, offset: total, body: NOTHING } as const;
        if (offset > 0) this.#sink.send(end, to).catch(() => undefined);
        throw signal.reason;
      }
      const body = message.body.subarray(offset, offset + PART_BYTES);
      const sent: Promise<void> = this.#sink
        .send({ ...message, type: "part", total, offset, body }, to)
        .finally(() => {
          lane.bytes -= body.length + OVERHEAD_BYTES;
          lane.inFlight.delete(sent);
        });
      lane.bytes += body.length + OVERHEAD_BYTES;
      lane.inFlight.add(sent);
      parts.push(sent);
      sent
        .then(
          () => signal?.aborted || onProgress?.({ doneBytes: offset + body.length, totalBytes: total }),
          () => undefined,
        )
        .catch(reportListenerError);
    }
    return parts;
  }
}

interface Unfinished {
  readonly source: string;
  readonly total: number;
  readonly bodies: Uint8Array[];
  bytes: number;
  at: number;
}

export class Inbox {
  readonly #unfinished = new Map<string, Unfinished>();
  readonly #reservedBytes = new Map<string, number>();

  /**
   * Gives the whole body with the last part. `ignored`: the message was aborted, began before this member came, or is
   * beyond a limit. `source` names the sender, and whether it sends to all.
   */
  add(source: string, part: Frame<"part">, now: number): Uint8Array | "more" | "ignored" {
    const { total, offset, body } = part;
    const key = `${source} ${laneOf(part)}`;
    if (offset === 0) {
      this.#drop(key);
      if (total > Math.min(MAX_MESSAGE_BYTES, MAX_QUEUED_BYTES - (this.#reservedBytes.get(source) ?? 0)))
        return "ignored";
      addTo(this.#reservedBytes, source, total);
      this.#unfinished.set(key, { source, total, bodies: [], bytes: 0, at: now });
    }
    const message = this.#unfinished.get(key);
    if (
      message?.bytes !== offset ||
      message.total !== total ||
      body.length !== Math.min(PART_BYTES, total - offset)
    ) {
      this.#drop(key);
      return "ignored";
    }
    message.bodies.push(body);
    message.bytes += body.length;
    message.at = now;
    if (message.bytes < total) return "more";
    this.#drop(key);
    return concatBytes(message.bodies);
  }

  /** Not when a member leaves: one that comes back soon resumes with the next part. */
  expire(now: number): void {
    for (const [key, { at }] of this.#unfinished) if (now - at > KEEP_MS) this.#drop(key);
  }

  #drop(key: string): void {
    const message = this.#unfinished.get(key);
    this.#unfinished.delete(key);
    if (message) addTo(this.#reservedBytes, message.source, -message.total);
  }
}

function laneOf({ kind, name }: Message): string {
  return `${kind} ${name}`;
}

function addTo<Key>(sums: Map<Key, number>, key: Key, amount: number): void {
  const sum = (sums.get(key) ?? 0) + amount;
  if (sum > 0) sums.set(key, sum);
  else sums.delete(key);
}
