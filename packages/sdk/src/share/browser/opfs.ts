import { equalBytes, MIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { webCryptoSha256 } from "../../platform/crypto.ts";
import { FileStream } from "../format/file-stream.ts";
import { OpenFiles } from "../transfer/open-files.ts";
import { nameOfError, writeProblem } from "./disk-errors.ts";
import {
  type ClaimedFolder,
  deleteFolder,
  type SyncHandle,
  syncHandle,
  writeAt,
  writeUseTime,
} from "./opfs-folders.ts";

const MANIFEST_FILE = "description";
const LENGTH_BYTES = 4;
/** Browsers and operating systems allow some hundreds. */
const MAX_OPEN_VOLUMES = 32;
/** The most that a power failure can cost. */
const MAX_UNFLUSHED_BYTES = 32 * MIB;

/**
 * One share in the browser's private file system (OPFS), where writing is fastest in a worker. Files go there first, because a
 * folder that the user picked loses an unfinished file when the tab ends, and a download cannot be continued.
 *
 * The stream of files is divided into volumes, as `Volumes` in opfs-sink.ts decides.
 */
export class OpfsShare {
  readonly #id: string;
  readonly #claimed: ClaimedFolder;
  #opened: { readonly stream: FileStream; readonly folder: FileSystemDirectoryHandle } | undefined;
  readonly #volumes = new OpenFiles((volume) => this.#openVolume(volume), MAX_OPEN_VOLUMES);
  /** The volumes that are on disk. */
  readonly #existing = new Set<number>();
  readonly #unflushed = new Set<SyncHandle>();
  #unflushedBytes = 0;
  /** A file allows one handle at a time, so all operations run one after another. */
  #lastOperation: Promise<unknown> = Promise.resolve();
  /** One buffer for all pieces: new memory for each costs more than copying into this. */
  #pieceBuffer = new Uint8Array(0);
  readonly #sha256 = webCryptoSha256();

  constructor(id: string, claimed: ClaimedFolder) {
    this.#id = id;
    this.#claimed = claimed;
  }

  readManifest(): Promise<Uint8Array | undefined> {
    return this.#inTurn("The share's manifest", async () => {
      const file = await this.#claimed.folder
        .getFileHandle(MANIFEST_FILE)
        .catch((cause: unknown) =>
          nameOfError(cause) === "NotFoundError" ? undefined : Promise.reject(cause),
        );
      if (!file) return undefined;
      const bytes = new Uint8Array(await (await file.getFile()).arrayBuffer());
      if (bytes.byteLength < LENGTH_BYTES) return undefined;
      const end = LENGTH_BYTES + new DataView(bytes.buffer).getUint32(0);
      return bytes.byteLength < end ? undefined : bytes.slice(LENGTH_BYTES, end);
    });
  }

  writeManifest(manifest: Uint8Array): Promise<void> {
    return this.#inTurn("The share's manifest", async () => {
      // The length comes first, because the rest of a longer manifest may stay behind this one.
      const bytes = new Uint8Array(LENGTH_BYTES + manifest.byteLength);
      new DataView(bytes.buffer).setUint32(0, manifest.byteLength);
      bytes.set(manifest, LENGTH_BYTES);
      const file = await this.#claimed.folder.getFileHandle(MANIFEST_FILE, { create: true });
      const handle = await syncHandle(file);
      try {
        writeAt(handle, bytes, 0);
        await handle.flush();
      } finally {
        await handle.close();
      }
    });
  }

  /** Resolves with the number of pieces, counted from the first, that may be there. */
  open(volumeSizes: readonly number[], pieceBytes: number): Promise<number> {
    return this.#inTurn("The files", async () => {
      const folder = await this.#claimed.folder.getDirectoryHandle("data", { create: true });
      for await (const name of folder.keys()) this.#existing.add(Number(name));
      // A piece is found in the volumes as it is in files.
      const stream = new FileStream(
        volumeSizes.map((sizeBytes, volume) => ({ path: String(volume), sizeBytes })),
        pieceBytes,
      );
      this.#opened = { stream, folder };
      for (let volume = volumeSizes.length - 1; volume >= 0; volume--) {
        const storedBytes = Math.min(await this.#sizeOf(volume), volumeSizes[volume] ?? 0);
        if (storedBytes > 0) return Math.ceil((stream.startOf(volume) + storedBytes) / pieceBytes);
      }
      return 0;
    });
  }

  storedBytes(): Promise<number> {
    return this.#inTurn("The files", async () => {
      let sum = 0;
      for (const volume of this.#files().stream.files.keys()) sum += await this.#sizeOf(volume);
      return sum;
    });
  }

  /** Undefined when the piece is incomplete. */
  read(piece: number): Promise<Uint8Array | undefined> {
    return this.#inTurn(`Piece ${piece}`, async () => {
      const { stream } = this.#files();
      const bytes = new Uint8Array(stream.lengthOf(piece));
      for (const { file: volume, offset, from, to } of stream.spansOf(piece)) {
        const part = bytes.subarray(offset, offset + to - from);
        if (!(await this.#readAt(volume, part, from))) return undefined;
      }
      return bytes;
    });
  }

  /** Writes a piece that comes in parts; false when they do not have this SHA-256. */
  store(piece: number, parts: readonly Uint8Array[], hash: Uint8Array): Promise<boolean> {
    return this.#inTurn(`Piece ${piece}`, async () => {
      const bytes = this.#join(parts);
      if (!equalBytes(await this.#sha256(bytes), hash)) return false;

      const { stream } = this.#files();
      for (const { file: volume, offset, from, to } of stream.spansOf(piece)) {
        const part = bytes.subarray(offset, offset + to - from);
        await this.#volumes.use(volume, ({ handle }) => {
          this.#unflushed.add(handle);
          writeAt(handle, part, from);
        });
      }
      this.#unflushedBytes += bytes.byteLength;
      if (this.#unflushedBytes >= MAX_UNFLUSHED_BYTES) await this.#flush();
      return true;
    });
  }

  #join(parts: readonly Uint8Array[]): Uint8Array {
    const length = parts.reduce((sum, { byteLength }) => sum + byteLength, 0);
    if (this.#pieceBuffer.byteLength < length) this.#pieceBuffer = new Uint8Array(length);
    let at = 0;
    for (const part of parts) {
      this.#pieceBuffer.set(part, at);
      at += part.byteLength;
    }
    return this.#pieceBuffer.subarray(0, length);
  }

  /** Bytes [from, to) of a volume; undefined when it ends before. */
  readVolume(volume: number, from: number, to: number): Promise<Uint8Array | undefined> {
    return this.#inTurn("A file", async () => {
      const bytes = new Uint8Array(to - from);
      return (await this.#readAt(volume, bytes, from)) ? bytes : undefined;
    });
  }

  /** The volume as a file on disk. It can be read until something is written to the volume. */
  volumeFile(volume: number): Promise<File> {
    return this.#inTurn("A file", async () => {
      // Some systems change the file's date when the handle is closed, and then the `File` could not be read.
      await this.#volumes.forget(volume);
      return (await this.#fileOf(volume)).getFile();
    });
  }

  finish(): Promise<void> {
    return this.#inTurn("The files", async () => {
      await this.#volumes.close();
      await writeUseTime(this.#claimed.used);
      await this.#claimed.used.flush();
    });
  }

  close(): Promise<void> {
    return this.#inTurn("The files", async () => {
      this.#opened = undefined;
      try {
        await this.#volumes.close();
        await writeUseTime(this.#claimed.used);
      } finally {
        await this.#claimed.used.close();
      }
    });
  }

  async remove(): Promise<void> {
    await this.close();
    await deleteFolder(this.#id).catch((cause: unknown) => Promise.reject(writeProblem("The files", cause)));
  }

  async #readAt(volume: number, into: Uint8Array, at: number): Promise<boolean> {
    if (!this.#existing.has(volume)) return false;
    return this.#volumes.use(volume, ({ handle }) => handle.read(into, { at }) === into.byteLength);
  }

  async #sizeOf(volume: number): Promise<number> {
    return this.#existing.has(volume) ? this.#volumes.use(volume, ({ handle }) => handle.getSize()) : 0;
  }

  async #flush(): Promise<void> {
    this.#unflushedBytes = 0;
    for (const handle of this.#unflushed) await handle.flush();
    this.#unflushed.clear();
    void writeUseTime(this.#claimed.used);
  }

  async #openVolume(volume: number): Promise<{ readonly handle: SyncHandle; close(): Promise<void> }> {
    const handle = await syncHandle(await this.#fileOf(volume));
    this.#existing.add(volume);
    const flush = async () => (this.#unflushed.delete(handle) ? handle.flush() : undefined);
    return { handle, close: () => flush().finally(() => handle.close()) };
  }

  #fileOf(volume: number): Promise<FileSystemFileHandle> {
    return this.#files().folder.getFileHandle(String(volume), { create: true });
  }

  #files(): { readonly stream: FileStream; readonly folder: FileSystemDirectoryHandle } {
    if (!this.#opened) throw new RivuletError("file-unwritable", "The share is not open.");
    return this.#opened;
  }

  /** @param what begins the error message */
  #inTurn<T>(what: string, operation: () => Promise<T>): Promise<T> {
    const result = this.#lastOperation.then(operation).catch((cause: unknown) => {
      throw writeProblem(what, cause);
    });
    this.#lastOperation = result.catch(() => undefined);
    return result;
  }
}
