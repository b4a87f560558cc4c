import { concatBytes } from "../../base/bytes.ts";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { asRivuletError, RivuletError } from "../../base/errors.ts";
import { someOf } from "../../base/names.ts";
import { second } from "../../base/time.ts";
import type { EngineEvent, WantId } from "../../engine/io.ts";
import type { PeerPlatform } from "../../platform/peer-platform.ts";
import { deferred, sleep, within } from "../../platform/timers.ts";
import type { SwarmSession } from "../../runtime/swarm-session.ts";
import type { FileStream, SharedFile } from "../format/file-stream.ts";
import { readShareToken } from "../format/link.ts";
import { unlock } from "./key-check.ts";
import { deriveShareKeys, type ShareKeys } from "./keys.ts";
import { recoverFromLosses } from "./loss-recovery.ts";
import { ManifestExchange } from "./manifest-exchange.ts";
import { ReceiverPieces } from "./pieces.ts";
import type { ShareSink } from "./ports.ts";
import { runningShare, ShareStatus } from "./progress.ts";
import { RemainderExchange } from "./remainder-exchange.ts";
import type { RunningShare, ShareSettings } from "./share.ts";
import { encodeManifest, ShareManifest } from "./share-manifest.ts";
import { openShareSwarm, openStream } from "./swarm.ts";

interface ReceiveOptions<Sink extends ShareSink> {
  /** The fragment of the share URL. */
  readonly token: string;
  /** Opens the place for the files; `id` is the share's, 64 hex digits. */
  readonly openSink: (id: string) => Promise<Sink>;
  readonly settings: ShareSettings;
  readonly platform: PeerPlatform;
  /** False: closes the connections as soon as the download is complete. */
  readonly seed: boolean;
  /** For a sink that stores a piece only after all earlier ones: reads ahead no more than fits into memory. */
  readonly inOrder?: boolean;
  /** Nothing is requested or stored until this returns true; otherwise the share stops. Not called when a download resumes. */
  readonly confirm?: ((files: readonly SharedFile[]) => Promise<boolean>) | undefined;
}

/** Files being received, and where they are written. */
export interface ReceivingShare<Sink extends ShareSink> extends RunningShare {
  readonly sink: Sink;
  /** @param release ends the sink in place of its `close` */
  stop(release?: () => Promise<void>): Promise<void>;
}

/**
 * Starts or resumes a download.
 * @throws RivuletError `bad-link`, `password-needed`, `password-wrong` (for a stored copy), `insecure-context`, and what
 * `openSink` throws.
 */
export async function receiveShare<Sink extends ShareSink>(
  options: ReceiveOptions<Sink>,
): Promise<ReceivingShare<Sink>> {
  const token = readShareToken(options.token);
  const keys = await deriveShareKeys(token, options.settings.password);
  return new Receiver(options, keys, token.keyPrint).opened();
}

/** The manifest is stored this often while the sender is still hashing. */
const STORE_INTERVAL_MS = second / 2;
/** The sender sends the hashes right after the listing, unless it is still hashing. */
const HASHES_TIMEOUT_MS = 2 * second;
/** Stored pieces are verified in this many steps. What one step finds missing is fetched during the next. */
const CHECK_STEPS = 64;
const PARALLEL_CHECKS = 4;
/** By then the sender knows that this receiver has all that it can get. */
const SETTLE_MS = 400;

/**
 * Receives one share: finds peers, gets the list of files from them, verifies what is on disk, and fetches the rest.
 *
 * Nothing records which pieces are on disk. Hashing them again is faster than any network, and cannot be wrong.
 */
class Receiver<Sink extends ShareSink> {
  readonly #options: ReceiveOptions<Sink>;
  readonly #keys: ShareKeys;
  readonly #manifest: ShareManifest;
  readonly #status: ShareStatus;
  readonly #sink: Promise<Sink>;
  readonly #exchange: ManifestExchange;
  readonly #remainders: RemainderExchange;
  readonly #pieces: ReceiverPieces;
  readonly #done: Promise<void>;
  #settleDone!: { readonly resolve: () => void; readonly reject: (error: unknown) => void };
  /** Resolves with the key check value when the manifest of an earlier visit is read. */
  readonly #restored: Promise<Uint8Array>;
  readonly #connected: Promise<SwarmSession>;
  #swarm: SwarmSession | undefined;
  #storeTimer: ReturnType<typeof setTimeout> | undefined;
  /** The user wants the files. A stored manifest records that for later visits. */
  #isAccepted: boolean;
  /** Settles when the sender has lost a file. */
  readonly #firstLoss = deferred();

  constructor(options: ReceiveOptions<Sink>, keys: ShareKeys, keyPrint: Uint8Array) {
    const { platform, openSink } = options;
    this.#options = options;
    this.#keys = keys;
    this.#isAccepted = !options.confirm;
    this.#done = new Promise((resolve, reject) => {
      this.#settleDone = { resolve, reject };
    });
    this.#done.catch(() => undefined);
    const manifest = new ShareManifest(keys.content, keyPrint);
    const status = new ShareStatus(keys.content, platform.now, "looking");
    this.#manifest = manifest;
    this.#status = status;
    this.#sink = openSink(keys.content);
    this.#exchange = new ManifestExchange(manifest, {
      onListing: (stream) => void this.#open(stream),
      onHashes: () => this.#onHashes(),
      onForged: status.reportProblem,
    });
    const { uploadBytesPerSecond } = options.settings;
    this.#remainders = new RemainderExchange({ manifest, now: platform.now, uploadBytesPerSecond });
    this.#pieces = new ReceiverPieces({
      sink: this.#sink,
      manifest,
      hasher: platform.hasher,
      exchange: this.#exchange,
      onFailure: (error) => this.#fail(error),
      onProblem: status.reportProblem,
    });
    // Both at the same time, as the disk or the network may be slow.
    this.#restored = this.#restoreManifest();
    this.#connected = this.#connect();
  }

  async opened(): Promise<ReceivingShare<Sink>> {
    const [restored, connected] = await Promise.allSettled([this.#restored, this.#connected]);
    if (restored.status === "fulfilled" && connected.status === "fulfilled") {
      const running = runningShare(this.#status, this.#manifest, {
        done: this.#done,
        leave: () => this.#swarm?.leave(),
        stop: (release?: () => Promise<void>) => this.#stop(release),
      });
      return Object.assign(running, { sink: await this.#sink });
    }
    this.#disconnect();
    await this.#sink.then((sink) => sink.close()).catch(() => undefined);
    throw restored.status === "rejected" ? restored.reason : (connected as PromiseRejectedResult).reason;
  }

  async #restoreManifest(): Promise<Uint8Array> {
    const sink = await this.#sink;
    const { manifest, keyCheck } = await unlock(await sink.readManifest().catch(() => undefined), this.#keys);
    if (manifest) this.#isAccepted = true;
    await this.#exchange.restore(manifest);
    return keyCheck;
  }

  async #connect(): Promise<SwarmSession> {
    const { settings, platform, inOrder } = this.#options;
    const swarm = await openShareSwarm({
      settings,
      platform,
      keys: this.#keys,
      exchange: this.#exchange,
      remainders: this.#remainders,
      pieces: this.#pieces,
      status: this.#status,
      inOrder,
      onEvent: (event) => this.#onEngineEvent(event),
    });
    this.#swarm = swarm;
    openStream(swarm, this.#keys);
    return swarm;
  }

  /** The files are known, from a peer or from an earlier visit: verifies what is on disk, and fetches the rest. */
  async #open(stream: FileStream): Promise<void> {
    try {
      const swarm = await this.#connected;
      const sink = await this.#sink;
      // The stored manifest may have more hashes, so it is not replaced before it is read.
      await this.#restored;
      if (!this.#isAccepted) {
        const isAccepted = await this.#options.confirm?.(stream.files);
        if (!isAccepted || this.#isOver) return this.#disconnect();
        this.#isAccepted = true;
      }
      void this.#storeManifest();
      const storedPieces = await sink.open(stream);
      this.#status.setFiles(stream);
      openStream(swarm, this.#keys, stream);
      const { start } = stream.bytesOf(storedPieces);
      if (start < stream.totalBytes) this.#want(swarm, start, stream.totalBytes);
      if (storedPieces > 0) await this.#checkStored(swarm, stream, storedPieces);
      if (this.#isOver) return;
      this.#status.setState("receiving");
      await this.#finishIfComplete();
      if (this.#manifest.lostFiles.size === 0) await this.#firstLoss.promise;
      await this.#recoverFromLosses(swarm, stream);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Verifies the first `storedPieces` pieces, and fetches those that are missing or wrong. */
  async #checkStored(swarm: SwarmSession, stream: FileStream, storedPieces: number): Promise<void> {
    const manifest = this.#manifest;
    this.#status.setState("checking");
    void within(HASHES_TIMEOUT_MS, manifest.whenHashed(storedPieces)).then(() => {
      if (this.#status.state === "checking" && manifest.hashedPieces < storedPieces)
        this.#status.setState("receiving");
    });
    const step = Math.ceil(storedPieces / CHECK_STEPS);
    for (let first = 0; first < storedPieces && !this.#isOver; first += step) {
      const end = Math.min(storedPieces, first + step);
      // Without their hashes, these pieces could not be received either.
      await manifest.whenHashed(end);
      const pieces = Array.from({ length: end - first }, (_, at) => first + at);
      let isComplete = true;
      await forEachConcurrently(pieces, PARALLEL_CHECKS, async (piece) => {
        if (this.#isOver || !(await this.#pieces.checkStored(piece))) isComplete = false;
        else swarm.input({ type: "found", content: this.#keys.content, piece });
      });
      if (!isComplete) this.#want(swarm, stream.bytesOf(first).start, stream.bytesOf(end - 1).end);
    }
  }

  #want(swarm: SwarmSession, start: number, end: number): WantId {
    return swarm.want(this.#keys.content, 0, { start, end });
  }

  #onEngineEvent(event: EngineEvent): void {
    if (event.type !== "piece") return;
    // Pieces that were on disk do not count as download speed.
    this.#status.addPiece(event.piece, event.source.from === "store" ? 0 : event.bytes);
    void this.#finishIfComplete();
  }

  async #finishIfComplete(): Promise<void> {
    const { state, done, stream } = this.#status;
    if (state !== "receiving" || done.doneBytes < stream.totalBytes) return;
    this.#status.setState("seeding");
    try {
      await (await this.#sink).finish();
      if (!this.#options.seed) this.#swarm?.close();
      this.#settleDone.resolve();
      this.#reportOutdated();
    } catch (error) {
      this.#fail(error);
    }
  }

  #onHashes(): void {
    // Without its manifest, what is on disk would be worth nothing at the next visit.
    if (this.#manifest.isComplete && this.#manifest.lostFiles.size === 0) void this.#storeManifest();
    else this.#storeTimer ??= setTimeout(() => this.#storeManifest(), STORE_INTERVAL_MS);
    this.#reportOutdated();
    if (this.#manifest.lostFiles.size > 0) this.#firstLoss.resolve();
  }

  async #storeManifest(): Promise<void> {
    clearTimeout(this.#storeTimer);
    this.#storeTimer = undefined;
    const keyCheck = await this.#restored.catch(() => undefined);
    const bytes = keyCheck && this.#isAccepted && encodeManifest(this.#manifest);
    if (bytes) await (await this.#sink).writeManifest(concatBytes([keyCheck, bytes])).catch(() => undefined);
  }

  /** Tells the user when everything is here as it was shared, but the sender has newer files. */
  #reportOutdated(): void {
    const { stream, lostFiles } = this.#manifest;
    if (!stream || lostFiles.size === 0 || this.#status.state !== "seeding") return;
    const message = `Received as originally shared, but since changed at the sender: ${pathsOf(stream, lostFiles.keys())}.`;
    this.#status.reportProblem(new RivuletError("file-changed", message));
  }

  /** Ends without the files that the sender has lost, once nothing else is missing. */
  async #recoverFromLosses(swarm: SwarmSession, stream: FileStream): Promise<void> {
    let skipping: { readonly piece: number; readonly want: WantId } | undefined;
    const isSettled = await recoverFromLosses({
      stream,
      manifest: this.#manifest,
      status: this.#status,
      pieces: this.#pieces,
      remainders: this.#remainders,
      inOrder: this.#options.inOrder ?? false,
      skipTo: (piece) => {
        if (skipping?.piece === piece) return;
        const want = this.#want(swarm, stream.bytesOf(piece).start, stream.totalBytes);
        if (skipping) swarm.input({ type: "want-cancelled", want: skipping.want });
        skipping = { piece, want };
      },
    });
    if (!isSettled) return;
    const missing = new Set([...stream.files.keys()].filter((file) => !this.#status.done.hasFile(file)));
    this.#remainders.settle();
    await Promise.all([(await this.#sink).finish((file) => !missing.has(file)), sleep(SETTLE_MS)]);
    const count = `${missing.size} of ${stream.files.length} files`;
    const isAllLost = [...missing].every((file) => this.#manifest.lostFiles.has(file));
    throw new RivuletError(
      "files-missing",
      `${count} did not arrive, because the sender changed or removed them${isAllLost ? "" : " or an adjacent file"}: ${pathsOf(stream, missing)}. Ask for a new link.`,
    );
  }

  get #isOver(): boolean {
    const { state } = this.#status;
    return state === "stopped" || state === "failed";
  }

  #fail(cause: unknown): void {
    const error = asRivuletError(cause, "file-unwritable", "The files cannot be written.");
    this.#status.fail(error);
    this.#settleDone.reject(error);
  }

  async #stop(release = async () => (await this.#sink).close()): Promise<void> {
    this.#disconnect();
    await this.#storeManifest();
    await release();
  }

  #disconnect(): void {
    this.#status.stop();
    this.#exchange.stop();
    this.#swarm?.close();
    this.#settleDone.reject(new RivuletError("aborted", "The share was stopped."));
  }
}

function pathsOf({ files }: FileStream, indexes: Iterable<number>): string {
  return someOf(Array.from(indexes, (index) => `"${files[index]?.path}"`));
}
