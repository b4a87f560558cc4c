/*
 * The two ends of a connection under test. They may be in another process, so frames are created and checked there:
 * they have their `number` in the first four bytes, and a pattern after it.
 */

export interface Frames {
  readonly first: number;
  readonly count: number;
  readonly bytes: number;
}

export type ConnectionEvent =
  | { readonly type: "open" }
  | { readonly type: "frame"; readonly number: number; readonly bytes: number; readonly intact: boolean }
  | { readonly type: "writable"; readonly bufferedBytes: number }
  | { readonly type: "close"; readonly code: string | null };

export interface ConnectionEnd {
  /**
   * Opens a connection in place of the one before. The other end receives its signals as soon as that has connected
   * too.
   */
  connect(options?: { readonly connectTimeoutMs: number }): Promise<void>;
  /** Passes a signal to the connection as if it came from the other side. */
  signal(signal: unknown): Promise<void>;
  /** Sends all frames, whatever `send` returns, and returns its results. */
  send(frames: Frames): Promise<readonly boolean[]>;
  /**
   * Sends frames until the connection ends, and waits for `onWritable` after each false. Returns how often it waited.
   */
  pump(frames: Frames): Promise<number>;
  /** Sends a message that `send` would refuse, as a hostile peer could. Dialler only. */
  sendRaw(raw: { readonly text: string } | { readonly zeroes: number }): Promise<void>;
  openAnotherChannel(): Promise<void>;
  /** Makes the RTCPeerConnection report a failure, as it does when the other side has disappeared. */
  failConnection(): Promise<void>;
  close(): Promise<void>;
  /** The largest number of bytes that its channel has had queued. */
  maxBufferedBytes(): Promise<number>;
  events(): Promise<readonly ConnectionEvent[]>;
  /** Waits for the nth event of a type, or for the connection's end, and returns all events until then. */
  until(type: ConnectionEvent["type"], nth?: number): Promise<readonly ConnectionEvent[]>;
}

export interface TransportPair {
  readonly dialer: ConnectionEnd;
  readonly answerer: ConnectionEnd;
  /** Makes the answerer disappear without closing the connection, if that is possible. */
  readonly vanish?: () => Promise<void>;
  dispose(): Promise<void>;
}

/** The options of the transports under test. */
export const CONTRACT_LIMITS = {
  /** A busy machine may need longer than the default of one second to send what is queued. */
  lingerMs: 15_000,
  highWaterBytes: 512 * 1024,
  lowWaterBytes: 128 * 1024,
  maxFrameBytes: 65 * 1024,
} as const;

/** Signals that only a hostile or broken peer sends. */
export const GARBAGE: readonly unknown[] = [
  {},
  { type: "offer" },
  { type: "offer", sdp: 7 },
  { type: "offer", sdp: "v=0 and nothing else" },
  { type: "offer", sdp: "x".repeat(1024 * 1024) },
  { type: "offer", sdp: "v=0\r\nm=audio 9 UDP/TLS/RTP/SAVPF 111\r\n" },
  { type: "offer", sdp: { toString: "no" } },
  { type: "answer", sdp: "v=0\r\n" },
  { type: "rollback", sdp: "" },
  { type: "renegotiate", renegotiate: true },
  { type: "transceiverRequest", transceiverRequest: { kind: "audio" } },
  { type: "candidate" },
  { type: "candidate", candidate: null },
  { type: "candidate", candidate: "candidate:1 1 udp 1 127.0.0.1 9 typ host" },
  { type: "candidate", candidate: { candidate: "y".repeat(1024 * 1024), sdpMid: "0" } },
  { type: ["offer"], sdp: [] },
  [],
];
