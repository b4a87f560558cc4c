/** What two members tell each other about their call: JSON on one topic, always to one member. */
import { violation } from "../../base/errors.ts";

export const TOPIC = "rivulet:call";
export const KINDS = ["audio", "video"] as const;
export const MAX_STREAMS = 4;
export const MAX_LABEL_LENGTH = 64;
/** Requests the source resolution: no video is higher. */
export const FULL_HEIGHT = 16_384;
const MAX_SDP_LENGTH = 100_000;
const MAX_CANDIDATE_LENGTH = 1024;

export type Signal =
  /** The sender is in the call, has no connection to the receiver, and asks for its `streams`. */
  | { readonly type: "hello" }
  | { readonly type: "bye" }
  | Streams
  | Negotiation
  /** The sender has given this connection up. */
  | { readonly type: "close"; readonly connection: number };

/** All that the sender sends to the receiver and wants from it. It replaces the one before. */
export interface Streams {
  readonly type: "streams";
  readonly sent: readonly StreamEntry[];
  readonly shown: readonly { readonly id: number; readonly height: number }[];
}

export interface StreamEntry {
  readonly id: number;
  readonly label: string;
  /** Slot n is the media sections 2n (audio) and 2n + 1 (video) of the connection. */
  readonly slot: number;
  /** False while it is muted. */
  readonly audio: boolean;
  readonly video: boolean;
  /** The receiver is to ask for stereo in its descriptions. */
  readonly stereo?: true;
}

export type Negotiation =
  /** `open` is the first offer of a connection, which replaces the connection before. */
  | { readonly type: "open" | "offer" | "answer"; readonly connection: number; readonly sdp: string }
  | { readonly type: "candidate"; readonly connection: number; readonly candidate: string };

type Fields = Readonly<Record<string, unknown>>;

/** Names a stream or a connection. Not counted, as signals from before a member rejoined may still be on their way. */
export function newId(): number {
  return Math.floor(Math.random() * 2 ** 48);
}

export function isLabel(label: unknown): label is string {
  return isString(label, MAX_LABEL_LENGTH) && label !== "";
}

/**
 * Undefined for an unknown type.
 * @throws RivuletError `protocol-violation`.
 */
export function readSignal(value: unknown): Signal | undefined {
  const { type, connection, sdp, candidate, sent, shown }: Fields = Object(value);
  switch (type) {
    case "hello":
    case "bye":
      return { type };
    case "streams":
      return readStreams(sent, shown);
    case "open":
    case "offer":
    case "answer":
      check(isUint(connection) && isString(sdp, MAX_SDP_LENGTH) && hasOnlySlots(sdp));
      return { type, connection, sdp };
    case "candidate":
      check(isUint(connection) && isString(candidate, MAX_CANDIDATE_LENGTH));
      return { type, connection, candidate };
    case "close":
      check(isUint(connection));
      return { type, connection };
    default:
      check(typeof type === "string");
      return undefined;
  }
}

function readStreams(sentList: unknown, shownList: unknown): Streams {
  const sent = readList(sentList).map(({ id, label, slot, audio, video, stereo }): StreamEntry => {
    check(isUint(id) && isLabel(label) && isUint(slot) && slot < MAX_STREAMS);
    check(typeof audio === "boolean" && typeof video === "boolean");
    return { id, label, slot, audio, video, ...(stereo === true && { stereo }) };
  });
  for (const field of ["id", "label", "slot"] as const) {
    check(new Set(sent.map((entry) => entry[field])).size === sent.length);
  }
  const shown = readList(shownList).map(({ id, height }) => {
    check(isUint(id) && isUint(height) && height <= FULL_HEIGHT);
    return { id, height };
  });
  return { type: "streams", sent, shown };
}

function readList(list: unknown): Fields[] {
  check(Array.isArray(list) && list.length <= MAX_STREAMS);
  return list.map(Object);
}

/** Each further section would cost a decoder, or open data channels that nobody reads. */
function hasOnlySlots(sdp: string): boolean {
  const sections = sdp.match(/^m=\S*/gm) ?? [];
  const slots = sections.length / 2;
  return (
    isUint(slots) &&
    slots > 0 &&
    slots <= MAX_STREAMS &&
    sections.every((section, at) => section === `m=${KINDS[at % 2]}`)
  );
}

function isUint(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

function isString(value: unknown, maxLength: number): value is string {
  return typeof value === "string" && value.length <= maxLength;
}

function check(holds: boolean): asserts holds {
  if (!holds) throw violation("a malformed signal in the call");
}
