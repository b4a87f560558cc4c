import { RivuletError } from "../../base/errors.ts";
import {
  type ContentId,
  type DialId,
  type PeerId,
  parseContentId,
  parseDialId,
  parsePeerId,
} from "../../base/ids.ts";
import { type Fields, isRecord, malformed, utf8Bytes } from "./fields.ts";
import { MAX_SIGNAL_BYTES, MAX_SIGNAL_DEPTH } from "./limits.ts";

/*
 * peer -> server
 *
 *   { "type": "introduce", "to": <32 hex digits>, "content": <64 hex digits>, "dial": <16 hex digits>, "signal": { … } }
 *
 * server -> the peer that `to` named
 *
 *   { "type": "introduce", "from": <32 hex digits>, "content": …, "dial": …, "signal": { … } }
 *
 * One signal (offer, answer or candidate) between two members of the same swarm. The server fills in `from`, and never
 * takes it from the sender. `dial` is chosen by the peer that dials and is the same in every signal of one attempt, so
 * that a late answer to an attempt that was given up is not taken for the answer to a new one.
 */
export interface IntroduceMessage {
  readonly type: "introduce";
  readonly to: PeerId;
  readonly content: ContentId;
  readonly dial: DialId;
  readonly signal: SignalData;
}

/** An `introduce` message as relayed to its recipient. */
export interface IntroducedMessage {
  readonly type: "introduce";
  readonly from: PeerId;
  readonly content: ContentId;
  readonly dial: DialId;
  readonly signal: SignalData;
}

/** An SDP offer, answer or ICE candidate. Only its size and shape are checked here. */
export type SignalData = Readonly<Record<string, unknown>>;

/** Peers ignore a candidate of an unknown dial. It wakes a waiting page, and shows whether a peer has left. */
export const PROBE = { dial: "0000000000000000" as DialId, signal: { type: "candidate" } };

export function decodeIntroduceMessage(fields: Fields): IntroduceMessage {
  return { ...decodeIntroduction(fields, readSignal), to: parsePeerId(fields.raw("to")) };
}

export function decodeIntroducedMessage(fields: Fields): IntroducedMessage {
  return { ...decodeIntroduction(fields, readRelayedSignal), from: parsePeerId(fields.raw("from")) };
}

function decodeIntroduction(
  fields: Fields,
  read: (signal: unknown) => SignalData,
): Omit<IntroduceMessage, "to"> {
  return {
    type: "introduce",
    content: parseContentId(fields.raw("content")),
    dial: parseDialId(fields.raw("dial")),
    signal: read(fields.raw("signal")),
  };
}

/** Reads a `signal` as the server does, which relays all of it; throws `message-malformed` or `message-too-large`. */
function readSignal(value: unknown): SignalData {
  const signal = readRelayedSignal(value);
  checkShape(signal, MAX_SIGNAL_DEPTH);
  checkSignalSize(signal);
  return signal;
}

/** Reads a `signal` as its receiver does, which only copies the fields that it knows; throws `message-malformed`. */
function readRelayedSignal(value: unknown): SignalData {
  if (!isRecord(value)) throw malformed(`"signal" must be a JSON object.`);
  return value;
}

/** Measures the signal as it will be sent: numbers and escapes may get longer when they are serialized again. */
export function checkSignalSize(signal: SignalData): void {
  if (utf8Bytes(JSON.stringify(signal)) > MAX_SIGNAL_BYTES) {
    throw new RivuletError(
      "message-too-large",
      `A "signal" must be at most ${MAX_SIGNAL_BYTES} bytes of JSON.`,
    );
  }
}

/** A receiver that merges or clones a signal carelessly would write these to a prototype that all objects share. */
const POISONED = /* @__PURE__ */ new Set(["__proto__", "constructor", "prototype"]);

function checkShape(value: unknown, depthLeft: number): void {
  if (typeof value !== "object" || value === null) return;
  if (depthLeft === 0) throw malformed(`A "signal" must be at most ${MAX_SIGNAL_DEPTH} levels deep.`);
  for (const [key, child] of Object.entries(value)) {
    if (POISONED.has(key)) throw malformed(`A "signal" must not have a field named "${key}".`);
    checkShape(child, depthLeft - 1);
  }
}
