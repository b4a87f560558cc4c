import type { RivuletError } from "../base/errors.ts";
import type { ContentId, DialId, PeerId } from "../base/ids.ts";
import type { UnreachableCause } from "../protocol/signaling/ping.ts";
import type { SitePolicy } from "../protocol/signaling/policy.ts";
import type { VouchedMessage } from "../protocol/signaling/vouch.ts";
import type { GuardInfo } from "../protocol/signaling/welcome.ts";
import type { Announcement, Candidate, SignalingMessage } from "./io.ts";

/*
 * The ports that an engine's runner needs. The adapters in `platform/` implement them structurally, without
 * registration. Each port has a contract suite in `test/contracts/` that every adapter runs.
 */

/** Establishes peer connections from signaling messages. */
export interface Transport {
  connect(options: {
    readonly peer: PeerId;
    /** True on the side that makes the offer. */
    readonly initiator: boolean;
    /** The dialler tries again if this fails without a relay, so the transport may leave TURN out. */
    readonly isFirstTry?: boolean;
    readonly events: ConnectionEvents;
  }): Connection & {
    /** Accepts a signal from the remote side's `onSignal`. */
    signal(signal: object): void;
  };
}

export interface Connection {
  readonly peer: PeerId;
  /** Bytes in the send buffer. */
  readonly bufferedBytes: number;
  /**
   * Sends one frame. Returns false above the high watermark; `onWritable` follows. The caller may reuse the bytes as
   * soon as it returns.
   */
  send(frame: Uint8Array): boolean;
  /** Ends the connection; no event follows. */
  close(): void;
}

export interface ConnectionEvents {
  /** The channel is open. Either `onOpen` or `onClose` comes first. */
  onOpen(connection: Connection): void;
  onFrame(connection: Connection, frame: Uint8Array): void;
  /** The low watermark was reached after `send` returned false. */
  onWritable(connection: Connection): void;
  /** The connection failed or the remote side closed it. Called at most once, and not after `close()`. */
  onClose(connection: Connection, error: RivuletError | undefined): void;
  /** A signal to relay to the remote side. */
  onSignal(connection: Connection, signal: object): void;
}

/**
 * A tracker connection that reconnects by itself. While it is down, messages are dropped; announces are resent later.
 */
export interface Tracker {
  announce(content: ContentId, announcement: Announcement): void;
  leave(content: ContentId): void;
  introduce(message: { readonly to: PeerId } & SignalingMessage): void;
  /** Checks immediately whether the connection is alive. */
  check?(): void;
  /** Requests `onVouched` for a peer. Only after `onGuard` has said that the server supports it. */
  vouch?(peer: PeerId): void;
  /** Tells the tracker, for its metrics, that no peer could be reached. */
  reportUnreachable?(cause: UnreachableCause): void;
  close(): void;
}

export interface TrackerEvents {
  /** The socket is open; `onUp` follows unless the tracker stays silent. Optional for an adapter. */
  onReached(): void;
  /** Comes before `onUp`. Undefined: the server cannot guard swarms. */
  onGuard?(guard: GuardInfo | undefined): void;
  /** The site's policy: before each `onUp`, and when it changes. Without this listener no policy applies to the peer. */
  onPolicy?(policy: SitePolicy): void;
  /** The peer's site group. Comes before each `onPeers` from the signaling server, changed or not. */
  onSiteGroup?(name: string | undefined): void;
  /** See `PeersMessage.originFull`. It comes as `onSiteGroup` does. */
  onOriginFull?(isFull: boolean): void;
  onVouched?(vouched: VouchedMessage): void;
  onUp(): void;
  onDown(): void;
  /** `members`: the swarm's size with this peer, if the tracker knows it. */
  onPeers(content: ContentId, candidates: readonly Candidate[], intervalMs: number, members?: number): void;
  onIntroduction(message: { readonly from: PeerId } & SignalingMessage): void;
  /** The peer of this dial is not, or no longer, connected to the tracker. */
  onUnknownPeer(peer: PeerId, dial: DialId): void;
  onRefused(error: RivuletError): void;
}

/** Verified pieces, keyed by SHA-256, so that a new deployment reuses unchanged ones. */
export interface PieceStore {
  /** Which of these hashes (lower-case hex) are stored. `mayBeOutdated`: what other tabs have stored may be left out. */
  present(hashes: readonly string[], mayBeOutdated?: boolean): Promise<ReadonlySet<string>>;
  /** The bytes, or undefined when they are gone. The caller must not change them. */
  get(hash: string): Promise<Uint8Array | undefined>;
  /**
   * Stores the bytes, which are readable immediately. Over quota, the least recently used are evicted. Resolves when
   * the bytes are written or dropped, and never rejects for lack of space. `fileBytes` is the size of the piece's file: one
   * that cannot fit should not displace all others.
   */
  put(hash: string, bytes: Uint8Array, fileBytes?: number): Promise<void>;
  /** Marks stored pieces as recently used, as `get` does; for callers that got the bytes elsewhere. */
  touch(hashes: readonly string[]): void;
  /** This page plays the segment. A store on disk spares the first ones of a `title`, which is any value that identifies it. */
  played?(hash: string, title: unknown): void;
  /** Sets the one listener, which is called whenever bytes may have gone: evicted, not written, or removed by somebody else. */
  watch?(onChange: () => void): void;
  delete(hash: string): Promise<void>;
  /** Releases memory and handles; what is on disk stays. */
  close(): Promise<void>;
}

/** SHA-256: 32 bytes from any number of bytes. */
export type Hasher = (bytes: Uint8Array) => Promise<Uint8Array>;
