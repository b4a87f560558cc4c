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
import { utf8Bytes } from "./signaling/fields.ts";

/*
 * The frames of the overlay, a DHT (contributing/protocol/network.md). Node ids and keys have 16 bytes, as peer ids do.
 * A list is a count (1) and its items; a string is a length (2) and UTF-8.
 *
 *   neighbours  0x20  member (1) | node ids
 *   taken       0x21                          acknowledges the oldest unacknowledged routed frame
 *   alive       0x22                          keep-alive
 *
 * The others are routed, and begin with      to (16) | path: node ids | route: node ids
 *
 *   locate      0x23                          finds the members nearest to `to`
 *   located     0x24  accepts a long-distance connection (1) | node ids
 *   note        0x25  holder                  holder: node id (16) | via (16) | peer id (16) | complete (1)
 *   seek        0x26                          finds the peers of the content whose key is `to`
 *   sought      0x27  steps (1) | last (1) | holders
 *   carry       0x28  dial id (8) | purpose (1) | signal; empty: refused or unreachable
 *   query       0x29  budget (1) | most (1) | words: string
 *   hits        0x2a  spent (1) | hits        hit: name, URL, manifest: strings | size (6)
 */

export const MAX_STEPS = 32;
export const MAX_NEIGHBOURS = 16;
export const MAX_HOLDERS = 16;
export const MAX_HITS = 50;
export const MAX_TEXT_BYTES = KIB;
/** A signal or the hits of one frame. */
export const MAX_BODY_BYTES = 16 * KIB;

/** The routing header of a frame. A response repeats the `request` number of its request. */
export interface Envelope extends FrameHeader {
  /** A node id, or a key. For a key, the frame ends at the nearest member. */
  readonly to: PeerId;
  /** The nodes that have sent it so far, starting with its author. */
  readonly path: readonly PeerId[];
  /** A source route to `to`, if one is known. */
  readonly route: readonly PeerId[];
}

/** A peer that is in a content's swarm. */
export interface Holder {
  readonly nodeId: PeerId;
  /** The member through which a guest is reached; for a member, its own node id. */
  readonly via: PeerId;
  /** Its id in the swarm. */
  readonly peer: PeerId;
  readonly complete: boolean;
}

/** A file that a peer claims to have. All fields are untrusted: display them as text, never as HTML. */
export interface SearchHit {
  /** Its path within its content, percent-decoded. */
  readonly name: string;
  readonly sizeBytes: number;
  /** Its origin URL, if the peer knows it: http:, https: or ipfs:. */
  readonly url?: string | undefined;
  /** The URL of the manifest that lists it, if known. */
  readonly manifest?: string | undefined;
}

const PURPOSES = ["near", "far", "swarm"] as const;
/** What a connection is for: a neighbour on the ring, a long-distance connection, or the engine. */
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
  /** The sender is a ring member, and routes frames. */
  readonly member: boolean;
  readonly nodeIds: readonly PeerId[];
}

export type NetworkFrame =
  HelloFrame | ByeFrame | NeighboursFrame | HeaderOnlyFrame<"taken"> | HeaderOnlyFrame<"alive"> | Routed;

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
  // Invalid UTF-8 grows when it is re-encoded, and the next peer would blame us for its length.
  atMost(bytes.byteLength, utf8Bytes(text));
  return text;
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
