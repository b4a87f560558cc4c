import { KIB } from "../base/bytes.ts";
import {
  DIAL_ID_BYTES,
  type DialId,
  PEER_ID_BYTES,
  type PeerId,
  parseDialId,
  parsePeerId,
} from "../base/ids.ts";
import { type ByeFrame, bye } from "./frames/bye.ts";
import { type HeaderOnlyFrame, headerOnly } from "./frames/header-only.ts";
import { type HelloFrame, hello } from "./frames/hello.ts";
import {
  type FrameCodec,
  type FrameHeader,
  FrameReader,
  FrameWriter,
  malformed,
  readOneOf,
  writeOneOf,
} from "./frames/wire.ts";

/*
 * What travels on the links of the network (docs/protocol/network.md). Places and keys have 16 bytes, as peer ids do.
 * A list is a count (1) and its items; a text is a length (2) and UTF-8.
 *
 *   neighbours  0x20  member (1) | places
 *   taken       0x21                          the oldest routed frame that was not confirmed yet has arrived
 *   alive       0x22                          the sender had nothing else to say
 *
 * The others are routed, and begin with      to (16) | path: places | route: places
 *
 *   locate      0x23                          who stands around `to`?
 *   located     0x24  takes a shortcut (1) | places
 *   note        0x25  holder                  holder: place (16) | via (16) | peer id (16) | complete (1)
 *   seek        0x26                          who holds the content whose key is `to`?
 *   sought      0x27  steps (1) | last (1) | holders
 *   carry       0x28  dial id (8) | purpose (1) | signal; none: refused, or nobody is there
 *   query       0x29  budget (1) | most (1) | words: text
 *   hits        0x2a  spent (1) | hits        hit: name, URL, manifest: texts | size (6)
 */

export const MAX_STEPS = 32;
export const MAX_NEIGHBOURS = 16;
export const MAX_HOLDERS = 16;
export const MAX_HITS = 50;
export const MAX_TEXT_BYTES = KIB;
/** A signal or the hits of one frame. */
export const MAX_BODY_BYTES = 16 * KIB;

/** How a frame finds its way. An answer repeats the `request` of its question. */
export interface Envelope extends FrameHeader {
  /** A place, or a key: then the frame ends at the nearest member. */
  readonly to: PeerId;
  /** Who has sent it so far, its author first. */
  readonly path: readonly PeerId[];
  /** Places that lead to `to`, where some are known. */
  readonly route: readonly PeerId[];
}

/** A peer that is in a content's swarm. */
export interface Holder {
  readonly nodeId: PeerId;
  /** The member at which a guest is reached; a member's own place. */
  readonly via: PeerId;
  /** Its id in the swarm. */
  readonly peer: PeerId;
  readonly complete: boolean;
}

/** A file that a peer says it has. All of it is a stranger's word: show it as text. */
export interface SearchHit {
  /** Its path within its content, as people write it. */
  readonly name: string;
  readonly sizeBytes: number;
  /** Where its origin has it, if the peer knows; an http:, https: or ipfs: URL. */
  readonly url?: string | undefined;
  /** The manifest that lists it, likewise. */
  readonly manifest?: string | undefined;
}

const PURPOSES = ["near", "far", "swarm"] as const;
/** What a connection is for: a link to a neighbour on the ring, a shortcut across it, or the engine. */
export type Purpose = (typeof PURPOSES)[number];

export type Message =
  | { readonly type: "locate" }
  | { readonly type: "located"; readonly hasRoom: boolean; readonly nodeIds: readonly PeerId[] }
  | { readonly type: "note"; readonly holder: Holder }
  | { readonly type: "seek" }
  | {
      readonly type: "sought";
      readonly steps: number;
      readonly last: boolean;
      readonly holders: readonly Holder[];
    }
  | { readonly type: "carry"; readonly dial: DialId; readonly purpose: Purpose; readonly signal: Uint8Array }
  | { readonly type: "query"; readonly budget: number; readonly most: number; readonly words: string }
  | { readonly type: "hits"; readonly spent: number; readonly hits: readonly SearchHit[] };

export type Routed<Type extends Message["type"] = Message["type"]> = Envelope &
  Extract<Message, { type: Type }>;

interface NeighboursFrame extends FrameHeader {
  readonly type: "neighbours";
  /** The sender stands on the ring, and passes frames on. */
  readonly member: boolean;
  readonly nodeIds: readonly PeerId[];
}

export type NetworkFrame =
  | HelloFrame
  | ByeFrame
  | NeighboursFrame
  | HeaderOnlyFrame<"taken">
  | HeaderOnlyFrame<"alive">
  | Routed;

/** In a function, so that bundles which do not use them leave them out. */
const createCodecs = (): FrameCodec<NetworkFrame>[] => [
  hello,
  bye,
  {
    type: "neighbours",
    code: 0x20,
    write: (body, { member, nodeIds }) => writeList(body.uint(1, Number(member)), nodeIds, writeNodeId),
    read: (body) => ({ member: body.uint(1) > 0, nodeIds: readList(body, MAX_NEIGHBOURS, readNodeId) }),
  } satisfies FrameCodec<NeighboursFrame>,
  headerOnly("taken", 0x21),
  headerOnly("alive", 0x22),
  routed("locate", 0x23),
  routed("located", 0x24, {
    write: (body, { hasRoom, nodeIds }) => writeList(body.uint(1, Number(hasRoom)), nodeIds, writeNodeId),
    read: (body) => ({ hasRoom: body.uint(1) > 0, nodeIds: readList(body, MAX_NEIGHBOURS, readNodeId) }),
  }),
  routed("note", 0x25, {
    write: (body, { holder }) => writeHolder(body, holder),
    read: (body) => ({ holder: readHolder(body) }),
  }),
  routed("seek", 0x26),
  routed("sought", 0x27, {
    write: (body, { steps, last, holders }) =>
      writeList(body.uint(1, steps).uint(1, Number(last)), holders, writeHolder),
    read: (body) => ({
      steps: body.uint(1),
      last: body.uint(1) > 0,
      holders: readList(body, MAX_HOLDERS, readHolder),
    }),
  }),
  routed("carry", 0x28, {
    write(body, { dial, purpose, signal }) {
      writeOneOf(body.id(dial), PURPOSES, purpose);
      body.raw(signal);
    },
    read: (body) => ({
      dial: body.id(DIAL_ID_BYTES, parseDialId),
      purpose: readOneOf(body, PURPOSES),
      signal: body.raw(atMost(MAX_BODY_BYTES, body.left)),
    }),
  }),
  routed("query", 0x29, {
    write: (body, { budget, most, words }) => writeText(body.uint(1, budget).uint(1, most), words),
    read: (body) => ({ budget: body.uint(1), most: atMost(MAX_HITS, body.uint(1)), words: readText(body) }),
  }),
  routed("hits", 0x2a, {
    write: (body, { spent, hits }) => writeList(body.uint(1, spent), hits, writeHit),
    read(body) {
      atMost(MAX_BODY_BYTES, body.left);
      return { spent: body.uint(1), hits: readList(body, MAX_HITS, readHit) };
    },
  }),
];

const CODECS = /* @__PURE__ */ createCodecs();

/** The bytes are only valid until the next frame is written. */
export function writeNetworkFrame(frame: NetworkFrame): Uint8Array {
  const codec = CODECS.find(({ type }) => type === frame.type) as FrameCodec<NetworkFrame>;
  const writer = new FrameWriter(codec.code, frame);
  codec.write(writer, frame);
  return writer.bytes;
}

/** @throws RivuletError `frame-malformed`. */
export function readNetworkFrame(bytes: Uint8Array): NetworkFrame {
  const reader = new FrameReader(bytes);
  const codec = CODECS.find(({ code }) => code === reader.code);
  if (!codec) throw malformed("unknown type");
  const frame = { type: codec.type, ...reader.header, ...codec.read(reader) } as NetworkFrame;
  if (reader.left > 0) throw malformed("too long");
  return frame;
}

function routed<Type extends Message["type"]>(
  type: Type,
  code: number,
  rest?: {
    write(body: FrameWriter, frame: Routed<Type>): void;
    read(body: FrameReader): Omit<Routed<Type>, "type" | keyof Envelope>;
  },
): FrameCodec<Routed> {
  return {
    type,
    code,
    write(body, frame) {
      writeList(body.id(frame.to), frame.path, writeNodeId);
      writeList(body, frame.route, writeNodeId);
      rest?.write(body, frame as Routed<Type>);
    },
    read: (body) => ({
      to: readNodeId(body),
      path: readList(body, MAX_STEPS, readNodeId),
      route: readList(body, MAX_STEPS, readNodeId),
      ...rest?.read(body),
    }),
  };
}

function atMost(limit: number, count: number): number {
  if (count > limit) throw malformed("over a limit");
  return count;
}

function writeList<Item>(
  body: FrameWriter,
  items: readonly Item[],
  write: (body: FrameWriter, item: Item) => void,
): void {
  body.uint(1, items.length);
  for (const item of items) write(body, item);
}

function readList<Item>(body: FrameReader, most: number, read: (body: FrameReader) => Item): Item[] {
  return Array.from({ length: atMost(most, body.uint(1)) }, () => read(body));
}

function writeNodeId(body: FrameWriter, nodeId: PeerId): void {
  body.id(nodeId);
}

function readNodeId(body: FrameReader): PeerId {
  return body.id(PEER_ID_BYTES, parsePeerId);
}

function writeHolder(body: FrameWriter, { nodeId, via, peer, complete }: Holder): void {
  body.id(nodeId).id(via).id(peer).uint(1, Number(complete));
}

function readHolder(body: FrameReader): Holder {
  return {
    nodeId: readNodeId(body),
    via: readNodeId(body),
    peer: readNodeId(body),
    complete: body.uint(1) > 0,
  };
}

function writeText(body: FrameWriter, text: string): void {
  const bytes = new TextEncoder().encode(text);
  body.uint(2, bytes.byteLength).raw(bytes);
}

function readText(body: FrameReader): string {
  const bytes = body.raw(atMost(MAX_TEXT_BYTES, body.uint(2)));
  const text = new TextDecoder().decode(bytes);
  // What is no UTF-8 grows when it is passed on, and the next peer would blame us for its length.
  atMost(bytes.byteLength, textBytes(text));
  return text;
}

export function textBytes(text: string): number {
  return new TextEncoder().encode(text).byteLength;
}

function writeHit(body: FrameWriter, { name, url = "", manifest = "", sizeBytes }: SearchHit): void {
  for (const text of [name, url, manifest]) writeText(body, text);
  body.uint(2, sizeBytes / 2 ** 32).uint(4, sizeBytes);
}

function readHit(body: FrameReader): SearchHit {
  // A page may make links of these, and `javascript:` would run in it.
  const readUrl = () => /^(https?|ipfs):\/\/[!-~]+$/.exec(readText(body))?.[0];
  return { name: readText(body), url: readUrl(), manifest: readUrl(), sizeBytes: body.uint(6) };
}
