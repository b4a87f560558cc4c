/** What two members tell each other about their call: JSON on one topic, always to one member. */
import { violation } from "../../base/errors.ts";

export const TOPIC = "rivulet:call";
export const KINDS = ["audio", "video"] as const;
export const MOST_STREAMS = 4;
export const LONGEST_LABEL = 64;
/** Asks for a picture as it is: none has more lines. */
export const FULL_HEIGHT = 16_384;
const LONGEST_SDP = 100_000;
const LONGEST_CANDIDATE = 1024;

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
  return isText(label, LONGEST_LABEL) && label !== "";
}

/**
 * Undefined for a type of a later release.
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
      check(isWhole(connection) && isText(sdp, LONGEST_SDP) && hasOnlySlots(sdp));
      return { type, connection, sdp };
    case "candidate":
      check(isWhole(connection) && isText(candidate, LONGEST_CANDIDATE));
      return { type, connection, candidate };
    case "close":
      check(isWhole(connection));
      return { type, connection };
    default:
      check(typeof type === "string");
      return undefined;
  }
}

function readStreams(sentList: unknown, shownList: unknown): Streams {
  const sent = readList(sentList).map(({ id, label, slot, audio, video }) => {
    check(isWhole(id) && isLabel(label) && isWhole(slot) && slot < MOST_STREAMS);
    check(typeof audio === "boolean" && typeof video === "boolean");
    return { id, label, slot, audio, video };
  });
  for (const field of ["id", "label", "slot"] as const) {
    check(new Set(sent.map((entry) => entry[field])).size === sent.length);
  }
  const shown = readList(shownList).map(({ id, height }) => {
    check(isWhole(id) && isWhole(height) && height <= FULL_HEIGHT);
    return { id, height };
  });
  return { type: "streams", sent, shown };
}

function readList(list: unknown): Fields[] {
  check(Array.isArray(list) && list.length <= MOST_STREAMS);
  return list.map(Object);
}

/** Each further section would cost a decoder, or open data channels that nobody reads. */
function hasOnlySlots(sdp: string): boolean {
  const sections = sdp.match(/^m=\S*/gm) ?? [];
  const slots = sections.length / 2;
  return (
    isWhole(slots) &&
    slots > 0 &&
    slots <= MOST_STREAMS &&
    sections.every((section, at) => section === `m=${KINDS[at % 2]}`)
  );
}

function isWhole(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

function isText(value: unknown, longest: number): value is string {
  return typeof value === "string" && value.length <= longest;
}

function check(holds: boolean): asserts holds {
  if (!holds) throw violation("a malformed signal in the call");
}
