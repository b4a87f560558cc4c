import { violation } from "../../base/errors.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import { RateMeter } from "../../base/rates.ts";
import { Bitfield } from "../../content/bitfield.ts";
import { CAN_GZIP } from "../../protocol/capabilities.ts";
import { type InterestedFrame, SPARE_ONLY } from "../../protocol/frames/interested.ts";
import type { OpenFrame } from "../../protocol/frames/open.ts";
import { MAX_LIVE_PIECES } from "../../protocol/limits.ts";
import { inMergedRuns, mergedRuns, type PieceRun } from "../../protocol/piece-run.ts";
import type { EngineOptions } from "../options.ts";
import type { Bridge } from "./bridge.ts";
import { PromiseRecord } from "./promise-record.ts";
import { RequestPipeline } from "./request-pipeline.ts";
import type { UplinkMark } from "./uplink.ts";
import { UploadQueue } from "./upload-queue.ts";

/** One connected peer: its contents, who chokes whom, and the requests in both directions. It never sends anything. */
export class Peer {
  readonly id: PeerId;
  readonly connectedAt: number;
  /** Our requests to the peer. */
  readonly pipeline: RequestPipeline;
  /** The peer's requests to us. */
  readonly uploads: UploadQueue;
  /** Bytes that we sent to the peer, as on the wire. */
  readonly sent = new RateMeter();

  /** The peer's hello frame has arrived. */
  hasHello = false;
  /** The capability bits of its hello; see protocol/capabilities.ts. */
  capabilities = 0;
  /** Set by its hello, if both sides share files between manifests. */
  bridge: Bridge | undefined;
  /** Those of our meeting swarms that its proofs list. */
  meetingSwarms: ReadonlySet<ContentId> = new Set();
  /** It is or was in one of our meeting swarms. */
  wasMet = false;
  /** The connection was made in a watched title's swarm. */
  cameForWatched = false;
  /** It wants a watched title, and none that we play. */
  isGuest = false;
  /** The contents that it has shown to know; see `admits`. */
  readonly askedFor = new Set<ContentId>();
  /** When we last added a content, or connected. What the peer has of it may still be on its way. */
  contentAddedAt: number;
  /** When the last frame arrived. */
  lastFrameAt: number;
  /** A ping was sent since then. */
  pinged = false;
  /** The last ping that measured the uplink's queue, with its request number until it is answered. */
  probe: (UplinkMark & { request: number | undefined }) | undefined;
  /** The round trip without a queue. */
  baseRoundTripMs = Number.POSITIVE_INFINITY;
  /** Offences that may have been mistakes. */
  strikes = 0;

  /** The peer chokes us. */
  choked = true;
  /** While it does: the time until which it may still be responding to our interest. */
  unchokeBy = Number.POSITIVE_INFINITY;
  /** It chokes all its peers, so no upload slot is worth waiting for. */
  hasUploadsOff = false;
  /** We choke the peer. */
  choking = true;
  /** We have told it that our uploads are off. It no longer waits for us, so it gets a slot back unasked. */
  isPaused = false;
  /** When we first unchoked the peer; undefined if never. */
  servedSince: number | undefined;
  /** When something was last read for the peer, or when it began to wait. */
  lastReadAt = 0;
  /** The channel is above its high watermark: nothing is read for the peer until it drains. */
  congested = false;

  /** When it last had a video segment before us, or was connected because the tracker said that it would. */
  sourceAt: number | undefined;

  /** When it last got a piece of a video segment after us. */
  playedAt = Number.NEGATIVE_INFINITY;

  readonly promises = new PromiseRecord();

  /** We have sent the peer a non-empty interest. */
  sentInterest = false;
  /** The peer downloads but does not upload, as of the last choke round. */
  freeRider = false;
  /** The peer had pieces that we needed and did not send them, as of the last choke round in which we needed any. */
  withholds = false;
  /** Bytes that we sent to only this peer, and how many of them other peers have received since. */
  exclusiveBytes = 0;
  forwardedBytes = 0;

  readonly #options: EngineOptions;
  /** Each side numbers the contents that it opens on this connection: ours by content, the peer's by its handle. */
  readonly #localHandles = new Map<ContentId, number>();
  readonly #remotes = new Map<number, PeerContent>();
  #nextHandle = 1;
  #nextBridgeHandle = -1;
  /** A cache of the last lookup, which is nearly always the next too: each plan looks up all peers. */
  #lastRemote: PeerContent | undefined;
  #lastContent: ContentId | undefined;
  #lastHandle: number | undefined;

  constructor(peer: PeerId, options: EngineOptions, now: number) {
    this.id = peer;
    this.connectedAt = now;
    this.lastFrameAt = now;
    this.contentAddedAt = now;
    this.#options = options;
    this.pipeline = new RequestPipeline(options);
    this.uploads = new UploadQueue(options.maxQueuedUploads);
  }

  /**
   * The peer chokes us although we are interested, and has never sent data. An honest newcomer unchokes immediately.
   */
  get nonReciprocating(): boolean {
    return this.choked && this.sentInterest && this.pipeline.meter.total === 0;
  }

  /** It chokes us although it knows that we are interested, so nothing waits for it. */
  refuses(now: number): boolean {
    return this.hasUploadsOff || (this.choked && now >= this.unchokeBy);
  }

  /** It is worth waiting for what it says that it is getting. */
  mayPromise(now: number): boolean {
    return !this.refuses(now) && this.promises.isTrusted(now);
  }

  /** The peer only prefetches, so it gets the upload capacity that others leave. */
  get usesSpare(): boolean {
    let usesSpare = false;
    for (const { interest } of this.#remotes.values()) {
      if (interest?.any) return false;
      usesSpare ||= interest?.isSpareOnly === true;
    }
    return usesSpare;
  }

  /** Both sides have announced gzip chunks. */
  get usesGzip(): boolean {
    return this.#options.gzip && (this.capabilities & CAN_GZIP) !== 0;
  }

  /** Assigns our handle for a content on this connection. */
  open(content: ContentId, way: "by-id" | "bridged" = "by-id"): number {
    const handle = way === "by-id" ? this.#nextHandle++ : this.#nextBridgeHandle--;
    this.#localHandles.set(content, handle);
    this.#lastContent = undefined;
    return handle;
  }

  /** Our handle for a content; undefined when we have not opened it here. */
  handle(content: ContentId): number | undefined {
    if (content !== this.#lastContent) {
      this.#lastContent = content;
      this.#lastHandle = this.#localHandles.get(content);
    }
    return this.#lastHandle;
  }

  /** True if only the content's files are shared, because the peer has other manifests. */
  isBridged(content: ContentId): boolean {
    return (this.handle(content) ?? 0) < 0;
  }

  /** The content that one of our own handles stands for. */
  contentOf(handle: number): ContentId | undefined {
    for (const [content, ours] of this.#localHandles) if (ours === handle) return content;
    return undefined;
  }

  /** True if the peer has opened one of these contents by its id. */
  sharesAny(contents: ReadonlyMap<ContentId, unknown>): boolean {
    for (const [handle, { content }] of this.#remotes) if (handle > 0 && contents.has(content)) return true;
    return false;
  }

  /** Releases our handle for a content and returns it. */
  close(content: ContentId): number | undefined {
    const handle = this.#localHandles.get(content);
    this.#localHandles.delete(content);
    this.#lastContent = undefined;
    return handle;
  }

  /**
   * The peer opened a content.
   * @throws RivuletError `protocol-violation` for a handle or content used twice, or too many contents or live pieces;
   * `frame-malformed` for a wrong bitfield.
   */
  remoteOpened({ handle, content, bits, first, pieces }: OpenFrame): PeerContent {
    if (this.#remotes.has(handle) || this.remote(content)) throw violation("opened twice");
    // Each content costs us memory. The bridged ones, whose handles are negative, are our own.
    if (
      handle > 0 &&
      [...this.#remotes.keys()].filter((one) => one > 0).length >= this.#options.maxContentsPerPeer
    )
      throw violation("too many contents");
    const sliding = first === undefined ? undefined : { first };
    if (handle > 0 && sliding && pieces > MAX_LIVE_PIECES) throw violation("too many live pieces");
    const have = Bitfield.fromBytes(bits, pieces, sliding);
    const remote = { content, have, interest: undefined, fetching: undefined, suggested: undefined };
    this.#remotes.set(handle, remote);
    return remote;
  }

  remoteClosed(handle: number): PeerContent | undefined {
    const remote = this.#remotes.get(handle);
    this.#remotes.delete(handle);
    this.#lastRemote = undefined;
    return remote;
  }

  /** All contents that the peer has open. */
  get remotes(): Iterable<PeerContent> {
    return this.#remotes.values();
  }

  remote(content: ContentId): PeerContent | undefined {
    if (this.#lastRemote?.content === content) return this.#lastRemote;
    for (const remote of this.#remotes.values()) {
      if (remote.content !== content) continue;
      this.#lastRemote = remote;
      return remote;
    }
    return undefined;
  }

  /**
   * The content that the peer's handle stands for.
   * @throws RivuletError `protocol-violation` when the peer has not opened it.
   */
  byHandle(handle: number): PeerContent {
    const remote = this.#remotes.get(handle);
    if (remote) return remote;
    throw violation("unknown handle");
  }

  /** How many pieces of a content the peer is known to have. It reports only those that it got before us. */
  piecesAhead(content: ContentId): number {
    const have = this.remote(content)?.have;
    // Earlier segments of a stream say nothing about the one that it needs now.
    return have && !have.growing ? have.count : 0;
  }

  /** True when the peer wants anything of one of these contents. */
  interestedIn(contents: ReadonlyMap<ContentId, unknown>): boolean {
    for (const { content, interest } of this.#remotes.values())
      if (interest?.any && contents.has(content)) return true;
    return false;
  }

  /** True when the peer lacks the piece and wants it; with `now`, only if the piece lies in the peer's window. */
  wants(content: ContentId, piece: number, now = false): boolean {
    const remote = this.remote(content);
    return remote !== undefined && lacks(remote, piece, now);
  }
}

/** A content that the peer has open. */
export interface PeerContent {
  readonly content: ContentId;
  readonly have: Bitfield;
  /** Undefined until the peer has sent it, which it does right after `open`. */
  interest: Interest | undefined;
  /** The peer's origin requests, and when it last reported them or progress on them. */
  fetching: { readonly runs: readonly PieceRun[]; at: number } | undefined;
  /** The pieces that the peer suggests; undefined if it is not super-seeding. */
  suggested: Set<number> | undefined;
}

/** As `Peer.wants`, for a content that was looked up already. */
export function lacks({ interest, have }: PeerContent, piece: number, now = false): boolean {
  return interest !== undefined && !have.has(piece) && interest.covers(piece, now);
}

/** The pieces that a peer wants. Each plan looks up every due piece here, so the runs are sorted once. */
export class Interest {
  readonly isSpareOnly: boolean;
  readonly #now: readonly PieceRun[];
  readonly #all: readonly PieceRun[];

  /** The first `now` runs are those in the peer's window. */
  constructor({ now, runs }: Pick<InterestedFrame, "now" | "runs">) {
    this.isSpareOnly = runs.length === 0 && now === SPARE_ONLY;
    this.#now = mergedRuns(runs.slice(0, now));
    this.#all = mergedRuns(runs);
  }

  get any(): boolean {
    return this.#all.length > 0;
  }

  covers(piece: number, now = false): boolean {
    return inMergedRuns(now ? this.#now : this.#all, piece);
  }
}

/** What we upload to these peers together, in bytes per second. */
export function uploadRate(peers: Iterable<Peer>, now: number): number {
  let bytesPerSecond = 0;
  for (const peer of peers) bytesPerSecond += peer.sent.rate(now);
  return bytesPerSecond;
}
