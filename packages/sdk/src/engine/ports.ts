import type { RivuletError } from "../base/errors.ts";
import type { ContentId, DialId, PeerId } from "../base/ids.ts";
import type { UnreachableCause } from "../protocol/signaling/ping.ts";
import type { Announcement, Candidate, SignalingMessage } from "./io.ts";

/*
 * What running the engine needs of the outside world. The adapters in `platform/` have these shapes; nothing registers
 * them. Each port has a suite in `test/contracts/` that every adapter runs.
 */

/** Makes connections between peers out of the signals that they exchange. */
export interface Transport {
  connect(options: {
    readonly peer: PeerId;
    /** True on the side that makes the offer. */
    readonly initiator: boolean;
    readonly events: ConnectionEvents;
  }): Connection & {
    /** Takes a signal that the other side's `onSignal` gave. */
    signal(signal: object): void;
  };
}

export interface Connection {
  readonly peer: PeerId;
  /** Bytes that were sent and have not left yet. */
  readonly bufferedBytes: number;
  /**
   * Sends one frame. Returns false when the high watermark is passed; `onWritable` will follow. The caller may reuse
   * the bytes as soon as it returns.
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
  /** The connection failed or the other side closed it. Comes once at most, and not after `close()`. */
  onClose(connection: Connection, error: RivuletError | undefined): void;
  /** A signal for the other side, which the introduction has to carry there. */
  onSignal(connection: Connection, signal: object): void;
}

/** A connection to the tracker, renewed whenever it is lost. Meanwhile messages are dropped; announces are repeated. */
export interface Tracker {
  announce(content: ContentId, announcement: Announcement): void;
  leave(content: ContentId): void;
  introduce(introduction: { readonly to: PeerId } & SignalingMessage): void;
  /** Finds out at once whether the tracker is still there. */
  check?(): void;
  /** Tells the tracker, for its metrics, that no peer could be reached. */
  reportUnreachable?(cause: UnreachableCause): void;
  close(): void;
}

export interface TrackerEvents {
  /** The tracker can be reached; `onUp` follows unless it falls silent. May not come. */
  onReached(): void;
  onUp(): void;
  onDown(): void;
  onPeers(content: ContentId, candidates: readonly Candidate[], intervalMs: number): void;
  onIntroduction(introduction: { readonly from: PeerId } & SignalingMessage): void;
  /** The peer of this dial is not, or no longer, connected to the tracker. */
  onUnknownPeer(peer: PeerId, dial: DialId): void;
  onRefused(error: RivuletError): void;
}

/** Verified pieces by their SHA-256, so that a new deployment reuses what did not change. */
export interface PieceStore {
  /** Which of these hashes (lower-case hex) are stored. */
  present(hashes: readonly string[]): Promise<ReadonlySet<string>>;
  /** The bytes, or undefined when they are gone. The caller must not change them. */
  get(hash: string): Promise<Uint8Array | undefined>;
  /**
   * Stores the bytes, which can be read at once; over quota the least recently used are evicted first. Settles when the
   * bytes are written, or were given up. Never rejects for lack of space.
   */
  put(hash: string, bytes: Uint8Array): Promise<void>;
  /** Counts as a use of those that are stored, as `get` does; for callers that got the bytes elsewhere. */
  touch(hashes: readonly string[]): void;
  delete(hash: string): Promise<void>;
  /** Releases memory and handles; what is on disk stays. */
  close(): Promise<void>;
}

/** SHA-256: 32 bytes from any number of bytes. */
export type Hasher = (bytes: Uint8Array) => Promise<Uint8Array>;
