import type { RivuletError } from "../base/errors.ts";
import type { ContentId, DialId, PeerId } from "../base/ids.ts";
import type { Bitfield } from "../content/bitfield.ts";
import type { Geometry } from "../content/geometry.ts";
import type { Frame } from "../protocol/frame.ts";
import type { ByeReason } from "../protocol/frames/bye.ts";
import type { ChainFrame } from "../protocol/frames/chain.ts";
import type { Payload } from "../protocol/payload.ts";
import type { PieceRun } from "../protocol/piece-run.ts";

/**
 * Everything that can happen to the engine; the time is given to `step` beside it.
 *
 * `queuedBytes` is what all channels together hold and have not sent yet. How fast it shrinks tells what the uplink
 * carries; without it, uploads are not paced by the uplink.
 */
export type Input =
  /** Time has passed: `wakeAt` is reached. */
  | { readonly type: "tick" }
  /** The machine has slept, or the page was frozen: nobody knows which peers are still there. */
  | { readonly type: "woke" }

  // the page
  /** With an awaited geometry only the content's id is known: peers are looked for, and it is added again later. */
  | {
      readonly type: "content-added";
      readonly content: ContentId;
      readonly geometry: Geometry;
      readonly have: Bitfield;
      /** False when no origin serves it, so that peers are the only source. True when left out. */
      readonly origin?: boolean;
    }
  /** The geometry of a live content has grown since the last input. */
  | { readonly type: "content-grew"; readonly content: ContentId }
  | { readonly type: "content-removed"; readonly content: ContentId }
  | { readonly type: "wanted"; readonly want: Want }
  /** The page has read the want up to this byte of the resource. */
  | { readonly type: "consumed"; readonly want: WantId; readonly position: number }
  | { readonly type: "want-cancelled"; readonly want: WantId }
  /** What a player will want next, the soonest first: only peers are asked for it. It replaces the last list. */
  | { readonly type: "prefetch"; readonly content: ContentId; readonly runs: readonly PieceRun[] }
  | { readonly type: "upload-allowed"; readonly allowed: boolean }

  // the tracker
  | { readonly type: "tracker"; readonly tracker: TrackerState }
  /** The answer to an announce; `intervalMs` is when the tracker wants the next one. */
  | {
      readonly type: "candidates";
      readonly content: ContentId;
      readonly candidates: readonly Candidate[];
      readonly intervalMs: number;
    }

  // connecting to peers
  /** A peer offers a connection; `dial` names the introduction that brought the offer. */
  | {
      readonly type: "offered";
      readonly peer: PeerId;
      readonly content: ContentId;
      readonly dial?: DialId;
    }
  /** Our side of a dial has a signal for the other side. */
  | ({ readonly type: "signal"; readonly peer: PeerId } & SignalingMessage)
  /** The tracker brought a signal of the other side. */
  | ({ readonly type: "introduced"; readonly from: PeerId } & SignalingMessage)
  | { readonly type: "connected"; readonly peer: PeerId }
  | { readonly type: "disconnected"; readonly peer: PeerId }

  // connected peers
  | { readonly type: "frame"; readonly peer: PeerId; readonly frame: Frame }
  /** A live stream's chain has a message for the peer. */
  | { readonly type: "send"; readonly peer: PeerId; readonly frame: ChainFrame }
  /** The peer sent bytes that are no frame, or broke the rules of the chain. */
  | { readonly type: "malformed"; readonly peer: PeerId; readonly error: RivuletError }
  /** The peer's channel holds more than its high watermark … */
  | { readonly type: "congested"; readonly peer: PeerId; readonly queuedBytes?: number }
  /** … and is below the low one again. */
  | { readonly type: "writable"; readonly peer: PeerId; readonly queuedBytes?: number }
  /** Requests to the peer are spread over this many further connections from now on. */
  | { readonly type: "striped"; readonly peer: PeerId; readonly stripes: number }

  // pieces
  /** A verified piece came some other way. Without data it need not be stored. */
  | { readonly type: "found"; readonly content: ContentId; readonly piece: number; readonly data?: Payload }
  | { readonly type: "verified"; readonly content: ContentId; readonly piece: number; readonly data: Payload }
  | { readonly type: "corrupt"; readonly content: ContentId; readonly piece: number }
  /** The store no longer has a piece. */
  | { readonly type: "lost"; readonly content: ContentId; readonly piece: number }
  /** The result of a `read`; without data when the store no longer has the piece. */
  | {
      readonly type: "read";
      readonly read: ReadId;
      readonly data: Payload | undefined;
      readonly queuedBytes?: number;
    }

  // the origin
  | { readonly type: "origin-measured"; readonly speed: OriginSpeed }
  | {
      readonly type: "origin-piece";
      readonly fetch: OriginFetchId;
      readonly piece: number;
      readonly data: Payload;
    }
  /** `origin-whole`: it sends the entire resource, and is not to be asked for ranges of it. */
  | { readonly type: "origin-whole" | "origin-done"; readonly fetch: OriginFetchId }
  | { readonly type: "origin-failed"; readonly fetch: OriginFetchId; readonly failure: OriginFailure };

/** Why the origin is asked; see `originReason`. */
export type OriginReason =
  | "small"
  | "no-peers"
  | "not-on-peers"
  | "not-connected-yet"
  | "takeover"
  | "unmeasured"
  | "deadline";

/** Everything that the engine asks for. Effects are performed in order. */
export type Effect =
  // the tracker
  | ({ readonly type: "announce"; readonly content: ContentId } & Announcement)
  | { readonly type: "leave"; readonly content: ContentId }
  /** Relay a signal by way of the tracker. */
  | ({ readonly type: "introduce"; readonly to: PeerId } & SignalingMessage)
  /** Find out at once whether the tracker is still there. */
  | { readonly type: "check-tracker" }

  // peers
  | { readonly type: "dial"; readonly peer: PeerId; readonly content: ContentId }
  /** The answers to `offered`. */
  | { readonly type: "accept" | "refuse"; readonly peer: PeerId }
  /** Give a signal to our side of the dial. A new offer comes back as `offered`. */
  | ({ readonly type: "introduced"; readonly from: PeerId } & SignalingMessage)
  | { readonly type: "disconnect"; readonly peer: PeerId; readonly reason: ByeReason }
  | { readonly type: "send"; readonly peer: PeerId; readonly frame: Frame }

  // pieces
  /** Compare the hash of the joined parts with the manifest's; `verified` or `corrupt` follows. */
  | {
      readonly type: "verify";
      readonly content: ContentId;
      readonly piece: number;
      readonly parts: readonly Payload[];
    }
  /** Later effects may read the piece. */
  | { readonly type: "store"; readonly content: ContentId; readonly piece: number; readonly data: Payload }
  | {
      readonly type: "read";
      readonly read: ReadId;
      readonly content: ContentId;
      readonly piece: number;
      readonly offset: number;
      readonly length: number;
    }

  // the origin
  /** Fetch whole pieces of one resource; `whole` asks for the entire resource, without a Range header. */
  | {
      readonly type: "fetch-origin";
      readonly fetch: OriginFetchId;
      readonly content: ContentId;
      readonly resource: number;
      readonly first: number;
      readonly count: number;
      readonly whole: boolean;
      /** Peers have these pieces too, so a request that fails need not be repeated. */
      readonly isOnPeers?: true;
      readonly reason: OriginReason;
    }
  | { readonly type: "cancel-origin"; readonly fetch: OriginFetchId }

  // the page
  /** Give bytes [start, end) of the resource to the want. All of them lie in this piece, which is in the store. */
  | {
      readonly type: "deliver";
      readonly source: PieceSource;
      readonly want: WantId;
      readonly content: ContentId;
      readonly piece: number;
      readonly start: number;
      readonly end: number;
    }
  | { readonly type: "want-failed"; readonly want: WantId; readonly error: RivuletError }
  | { readonly type: "event"; readonly event: EngineEvent };

/** What the engine reports for statistics, the panel, logs and a live stream's chain. */
export type EngineEvent =
  /** A chain frame came; without data: the peer announced that it takes them. */
  | { readonly type: "chain"; readonly peer: PeerId; readonly data?: Uint8Array }
  | { readonly type: "peer-connected"; readonly peer: PeerId }
  | { readonly type: "peer-disconnected"; readonly peer: PeerId; readonly reason: string }
  /** Peers are being dialled, and none was reached in the time that connections take. */
  | { readonly type: "peers-unreachable" }
  | { readonly type: "peer-banned"; readonly peer: PeerId; readonly reason: string }
  | {
      readonly type: "piece";
      readonly content: ContentId;
      readonly piece: number;
      readonly resource: number;
      readonly bytes: number;
      readonly source: PieceSource;
    }
  | {
      readonly type: "corrupt-piece";
      readonly content: ContentId;
      readonly piece: number;
      readonly source: PieceSource | { readonly from: "several" };
    }
  | { readonly type: "uploaded"; readonly peer: PeerId; readonly bytes: number }
  | {
      readonly type: "stale-resource";
      readonly content: ContentId;
      readonly resource: number;
      readonly error: RivuletError;
    };

/** Numbers that match a result with its request. The runner chooses those of wants, the engine the others. */
export type WantId = number;
export type OriginFetchId = number;
export type ReadId = number;

/** A byte range of a resource that the page waits for; it is delivered in order. */
export interface Want {
  readonly want: WantId;
  readonly content: ContentId;
  readonly resource: number;
  /** Bytes [start, end) of the resource. */
  readonly start: number;
  readonly end: number;
  readonly deadline: Deadline;
  /** True for media that is being played: peers are sent which of it we are getting from the origin. */
  readonly playing?: boolean;
  /** Its reader may stop for good, as a media element does: the origin is asked for no more than its window. */
  readonly isStreamed?: boolean;
}

/** How long the page is willing to wait for peers before the origin is asked. */
export interface Deadline {
  /** How long the first byte may wait for peers, ms. 0: never wait; less: it has been due for that long. */
  readonly firstByteMs: number;
  /** How much of that may be spent on peers that are not connected yet, ms; all of it when left out. */
  readonly discoveryTimeoutMs?: number;
  /** After the first byte everything that the page waits for is due at this pace, in the order it was wanted. */
  readonly minBytesPerSecond: number;
  /** With this, the pace is the origin's bandwidth ÷ `slowdown` as soon as that is measured. */
  readonly slowdown?: number;
  /** The first byte keeps `firstByteMs`, whatever later pieces make up for. */
  readonly hasFixedStart?: boolean;
  /** How far a piece may fall behind the pace while later ones make up for it, ms; not at all when left out. */
  readonly reorderMs?: number;
  /** The longest time without a further byte for the page, ms. */
  readonly stallMs?: number;
}

/** What the origin would deliver to this page if it had the downlink to itself, and its shortest response time. */
export interface OriginSpeed {
  readonly bytesPerSecond: number;
  readonly responseMs: number;
  /** For how long deadlines may rest on it. Then the origin sends all that it can, until it is measured again. */
  readonly trustedMs: number;
}

/**
 * The connection to the tracker. While it is `connecting`, peers may still be expected for `timeoutMs`; once it is
 * `reached`, the tracker has as long to welcome us as to answer an announce.
 */
export type TrackerState =
  | { readonly state: "connecting"; readonly timeoutMs: number }
  | { readonly state: "reached" | "up" | "down" };

/** A peer that may be dialled for a content. */
export interface Candidate {
  readonly peer: PeerId;
  readonly complete: boolean;
  /** The tracker says that it is in our network or region. */
  readonly near?: boolean;
}

/** What the tracker is sent about us as a member of a swarm; see `AnnounceMessage`. */
export interface Announcement {
  /** How many peers we would like to be given. */
  readonly want: number;
  readonly complete: boolean;
  /** `Bitfield.coverage` of our pieces. */
  readonly have?: string;
  /** How many further connections we take; 0: none. */
  readonly free?: number;
}

/** One step of an introduction: an offer, an answer, a candidate, or `{ type: "refuse" }`. */
export interface SignalingMessage {
  readonly content: ContentId;
  /** Names the attempt to connect; the peer that dials chose it. */
  readonly dial: DialId;
  readonly signal: object;
}

/** Where a verified piece came from. `store`: it was there already, from an earlier visit or another download. */
export type PieceSource =
  | { readonly from: "origin" }
  | { readonly from: "peer"; readonly peer: PeerId }
  | { readonly from: "store" };

/**
 * Why a fetch ended early. `unreachable`: no final answer. `missing`: a final refusal,
 * such as 404. `changed`: the origin now has other bytes.
 */
export interface OriginFailure {
  readonly kind: "unreachable" | "missing" | "changed";
  readonly error: RivuletError;
}
