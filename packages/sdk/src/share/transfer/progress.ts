import { Emitter } from "../../base/emitter.ts";
import type { RivuletError } from "../../base/errors.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import { RateMeter } from "../../base/rates.ts";
import { second } from "../../base/time.ts";
import type { EngineEvent } from "../../engine/io.ts";
import type { SwarmSession } from "../../runtime/swarm-session.ts";
import { type FileSpan, FileStream } from "../format/file-stream.ts";
import type { RunningShare, ShareEvents, ShareProgress, ShareState } from "./share.ts";
import type { ShareManifest } from "./share-manifest.ts";

const PROGRESS_INTERVAL_MS = second / 4;
const MAX_EARLY_PROBLEMS = 16;

/** What is known of a peer besides its pieces. */
interface PeerFacts {
  /** It has the whole list of files. */
  hasListing(peer: PeerId): boolean;
  /** It has everything that it can get. */
  isSettled(peer: PeerId): boolean;
}

/** `complete` of a peer that has all available pieces, but perhaps not the remainders of the others. */
const ALMOST_COMPLETE = 0.99;

/** Until a receiver knows the files. */
const NO_FILES = /* @__PURE__ */ new FileStream([]);

/** The state and progress of a share, and the events that report them, at the sender and at receivers. */
export class ShareStatus {
  /** Pieces that a sender cannot read any more. */
  readonly unreadable = new Set<number>();
  readonly #content: ContentId;
  readonly #now: () => number;
  #state: ShareState;
  #error: RivuletError | undefined;
  #swarm: SwarmSession | undefined;
  #peerFacts: PeerFacts | undefined;
  #stream = NO_FILES;
  #done = new FileProgress(NO_FILES);
  readonly #rate = new RateMeter();
  #uploadedBytes = 0;
  readonly #emitter = new Emitter<ShareEvents>((error) =>
    console.error("[rivulet] A listener threw:", error),
  );
  #progressTimer: ReturnType<typeof setTimeout> | undefined;
  readonly #throttle = new MessageThrottle();
  /** Problems from before anybody listened. */
  readonly #earlyProblems: RivuletError[] = [];

  /** @param now a monotonic clock, ms */
  constructor(content: ContentId, now: () => number, state: ShareState) {
    this.#content = content;
    this.#now = now;
    this.#state = state;
  }

  readonly on: Emitter<ShareEvents>["on"] = (name, listener) => {
    const off = this.#emitter.on(name, listener);
    if (name === "problem")
      queueMicrotask(() => {
        for (const error of this.#earlyProblems.splice(0)) this.#emitter.emit("problem", { error });
      });
    return off;
  };

  get stream(): FileStream {
    return this.#stream;
  }

  get done(): Omit<FileProgress, "add"> {
    return this.#done;
  }

  get state(): ShareState {
    return this.#state;
  }

  get progress(): ShareProgress {
    const { totalBytes } = this.#stream;
    const { doneBytes, fileDoneBytes } = this.#done;
    const remainingBytes = totalBytes - doneBytes;
    const bytesPerSecond = this.#rate.rate(this.#now());
    const missingBytes = this.#missingBytes();
    const isReceiving = this.#state === "receiving";
    const isWaiting = isReceiving && remainingBytes > 0 && missingBytes === remainingBytes;
    return {
      state: isWaiting ? "waiting" : this.#state,
      totalBytes,
      doneBytes,
      fileDoneBytes,
      uploadedBytes: this.#uploadedBytes,
      bytesPerSecond,
      remainingMs:
        isReceiving && !isWaiting && bytesPerSecond > 0
          ? (remainingBytes / bytesPerSecond) * second
          : undefined,
      missingBytes,
      peers: this.#peers(),
      tracker: this.#swarm?.tracker ?? "off",
      error: this.#error,
    };
  }

  /** How many connected peers have the piece. */
  copies(piece: number): number {
    return this.#swarm?.engine.copies(this.#content, piece) ?? 0;
  }

  setSwarm(swarm: SwarmSession, peerFacts: PeerFacts): void {
    this.#swarm = swarm;
    this.#peerFacts = peerFacts;
  }

  setFiles(stream: FileStream): void {
    this.#stream = stream;
    this.#done = new FileProgress(stream);
    this.#emitter.emit("files", { files: stream.files });
    // Empty files are complete: no piece will report them.
    stream.files.forEach(({ sizeBytes }, file) => {
      if (sizeBytes === 0) this.#emitter.emit("file", { file });
    });
    this.scheduleProgress();
  }

  setState(state: ShareState): void {
    if (this.#state === state || this.#state === "stopped") return;
    this.#state = state;
    this.emitProgress();
  }

  fail(error: RivuletError): void {
    if (this.#state === "failed" || this.#state === "stopped") return;
    this.#error = error;
    this.setState("failed");
    this.reportProblem(error);
  }

  readonly reportProblem = (error: RivuletError): void => {
    if (!this.#throttle.allows(error.message, this.#now())) return;
    if (this.#emitter.has("problem")) this.#emitter.emit("problem", { error });
    else if (this.#earlyProblems.length < MAX_EARLY_PROBLEMS) this.#earlyProblems.push(error);
  };

  /** The piece is done, for all its files but the `omitted`. `transferredBytes` count towards the speed. */
  addPiece(piece: number, transferredBytes: number, omitted?: ReadonlySet<number>): void {
    this.#rate.add(transferredBytes, this.#now());
    for (const file of this.#done.add(piece, omitted)) this.#emitter.emit("file", { file });
    this.scheduleProgress();
  }

  onEngineEvent(event: EngineEvent): void {
    if (event.type === "uploaded") {
      this.#uploadedBytes += event.bytes;
      // A sender reports its hashing speed until everything is hashed.
      if (this.#state === "seeding") this.#rate.add(event.bytes, this.#now());
    }
    this.scheduleProgress();
  }

  /** Emits progress immediately if `handleFrame` shows that the peer is complete: it may be gone before the next event. */
  watchPeer(peer: PeerId, handleFrame: () => void): void {
    const wasComplete = this.#hasAllPieces(peer);
    handleFrame();
    if (!wasComplete && this.#hasAllPieces(peer)) this.emitProgress();
  }

  readonly scheduleProgress = (): void => {
    this.#progressTimer ??= setTimeout(this.emitProgress, PROGRESS_INTERVAL_MS);
  };

  /** Emits the last state; no event follows. */
  stop(): void {
    this.setState("stopped");
    clearTimeout(this.#progressTimer);
    this.#emitter.clear();
  }

  readonly emitProgress = (): void => {
    clearTimeout(this.#progressTimer);
    this.#progressTimer = undefined;
    if (!this.#emitter.has("progress")) return;
    const { progress } = this;
    this.#emitter.emit("progress", progress);
    // The speed falls to 0 while nothing happens.
    if (progress.bytesPerSecond > 0 && this.#state !== "stopped") this.scheduleProgress();
  };

  #hasAllPieces(peer: PeerId): boolean {
    return this.#swarm?.engine.pieceCountOf(peer, this.#content) === this.#stream.pieceCount;
  }

  #peers(): ShareProgress["peers"] {
    const swarm = this.#swarm;
    if (!swarm) return [];
    return swarm.peers().map(({ peer, ...stats }) => ({
      id: peer,
      ...stats,
      complete: this.#completeOf(peer, swarm.engine.pieceCountOf(peer, this.#content)),
    }));
  }

  #completeOf(peer: PeerId, pieces: number): number {
    const pieceCount = this.#stream === NO_FILES ? 1 : this.#stream.pieceCount;
    // Without pieces, a peer that has the list has everything.
    if (pieceCount === 0) return Number(this.#peerFacts?.hasListing(peer));
    if (this.#peerFacts?.isSettled(peer) || pieces >= pieceCount) return 1;
    const fraction = pieces / Math.max(1, pieceCount - this.unreadable.size);
    return fraction < 1 ? fraction : ALMOST_COMPLETE;
  }

  #missingBytes(): number {
    if (this.#state !== "receiving") return 0;
    let bytes = 0;
    for (let piece = 0; piece < this.#stream.pieceCount; piece++)
      if (!this.#done.hasPiece(piece) && this.copies(piece) === 0) bytes += this.#done.missingBytesOf(piece);
    return bytes;
  }
}

/** What a sender or receiver returns to its caller. */
export function runningShare(
  status: ShareStatus,
  manifest: Pick<ShareManifest, "lostFiles">,
  actions: Pick<RunningShare, "done" | "leave" | "stop">,
): RunningShare {
  return {
    ...actions,
    on: status.on,
    get files() {
      return status.stream.files;
    },
    get stream() {
      return status.stream;
    },
    get progress() {
      return status.progress;
    },
    get lost() {
      return [...manifest.lostFiles.keys()];
    },
    has: (file) => status.stream !== NO_FILES && status.done.hasFile(file),
  };
}

/** How much of each file is done. */
class FileProgress {
  readonly #stream: FileStream;
  readonly #pieces: Uint8Array;
  readonly #fileDoneBytes: Float64Array;
  /** The files that are missing in pieces of which only a remainder is done. */
  readonly #omitted = new Map<number, ReadonlySet<number>>();
  #doneBytes = 0;

  constructor(stream: FileStream) {
    this.#stream = stream;
    this.#pieces = new Uint8Array(stream.pieceCount);
    this.#fileDoneBytes = new Float64Array(stream.files.length);
  }

  get doneBytes(): number {
    return this.#doneBytes;
  }

  get fileDoneBytes(): readonly number[] {
    return Array.from(this.#fileDoneBytes);
  }

  hasPiece(piece: number): boolean {
    return this.#pieces[piece] === 1;
  }

  hasFile(file: number): boolean {
    return this.#fileDoneBytes[file] === this.#stream.files[file]?.sizeBytes;
  }

  hasRemainder(piece: number): boolean {
    return this.#omitted.has(piece);
  }

  /** For a piece that is not done. */
  missingBytesOf(piece: number): number {
    if (!this.hasRemainder(piece)) return this.#stream.lengthOf(piece);
    return this.#missingSpans(piece).reduce((sum, { from, to }) => sum + to - from, 0);
  }

  /** Adds a piece, or with `omitted` its one remainder. Returns the files that it completes. */
  add(piece: number, omitted?: ReadonlySet<number>): number[] {
    if (this.hasPiece(piece)) return [];
    const spans = this.#missingSpans(piece).filter(({ file }) => !omitted?.has(file));
    if (omitted) this.#omitted.set(piece, omitted);
    else this.#pieces[piece] = 1;
    for (const { file, from, to } of spans) {
      this.#doneBytes += to - from;
      this.#fileDoneBytes[file] = (this.#fileDoneBytes[file] ?? 0) + to - from;
    }
    return spans.map(({ file }) => file).filter((file) => this.hasFile(file));
  }

  #missingSpans(piece: number): FileSpan[] {
    const omitted = this.#omitted.get(piece);
    return this.#stream.spansOf(piece).filter(({ file }) => omitted?.has(file) ?? true);
  }
}

const REPEAT_AFTER_MS = 10 * second;
/** Limits messages with changing texts, which a signaling server can send without end. */
const MAX_RECENT_MESSAGES = 64;

/** Keeps the same message from being shown again and again. */
export class MessageThrottle {
  /** When each text may be shown again. */
  readonly #blockedUntil = new Map<string, number>();

  /** True when the text may be shown at `now`, ms; that blocks it for ten seconds. */
  allows(text: string, now: number): boolean {
    for (const [blocked, until] of this.#blockedUntil) if (now >= until) this.#blockedUntil.delete(blocked);
    if (this.#blockedUntil.has(text) || this.#blockedUntil.size >= MAX_RECENT_MESSAGES) return false;
    this.#blockedUntil.set(text, now + REPEAT_AFTER_MS);
    return true;
  }
}
