import { equalBytes, MIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { webCryptoSha256 } from "../../platform/crypto.ts";
import { FileStream } from "../format/file-stream.ts";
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

/**
 * One share in the browser's private file system (OPFS), where writing is fastest in a worker. Files go there first, because a
 * folder that the user picked loses an unfinished file when the tab ends, and a download cannot be continued.
 *
 * The stream of files is divided into volumes, as `Volumes` in opfs-sink.ts decides.
 */
export class OpfsShare {
  readonly #id: string;
  readonly #claimed: ClaimedFolder;
  #opened: { readonly stream: FileStream; readonly volumes: VolumeFiles } | undefined;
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
      const volumes = await VolumeFiles.in(folder, () => void writeUseTime(this.#claimed.used));
      // A piece is found in the volumes as it is in files.
      const stream = new FileStream(
        volumeSizes.map((sizeBytes, volume) => ({ path: String(volume), sizeBytes })),
        pieceBytes,
      );
      this.#opened = { stream, volumes };
      for (let volume = volumeSizes.length - 1; volume >= 0; volume--) {
        const storedBytes = Math.min(await volumes.sizeOf(volume), volumeSizes[volume] ?? 0);
        if (storedBytes > 0) return Math.ceil((stream.startOf(volume) + storedBytes) / pieceBytes);
      }
      return 0;
    });
  }

  storedBytes(): Promise<number> {
    return this.#inTurn("The files", async () => {
      const { stream, volumes } = this.#files();
      let sum = 0;
      for (let volume = 0; volume < stream.files.length; volume++) sum += await volumes.sizeOf(volume);
      return sum;
    });
  }

  /** Undefined when the piece is incomplete. */
  read(piece: number): Promise<Uint8Array | undefined> {
    return this.#inTurn(`Piece ${piece}`, async () => {
      const { stream, volumes } = this.#files();
      const bytes = new Uint8Array(stream.lengthOf(piece));
      for (const { file: volume, offset, from, to } of stream.spansOf(piece)) {
        const part = bytes.subarray(offset, offset + to - from);
        const handle = await volumes.toRead(volume);
        if (handle?.read(part, { at: from }) !== part.byteLength) return undefined;
      }
      return bytes;
    });
  }

  /** Writes a piece that comes in parts; false when they do not have this SHA-256. */
  store(piece: number, parts: readonly Uint8Array[], hash: Uint8Array): Promise<boolean> {
    return this.#inTurn(`Piece ${piece}`, async () => {
      const bytes = this.#join(parts);
      if (!equalBytes(await this.#sha256(bytes), hash)) return false;

      const { stream, volumes } = this.#files();
      for (const { file: volume, offset, from, to } of stream.spansOf(piece)) {
        const part = bytes.subarray(offset, offset + to - from);
        writeAt(await volumes.toWrite(volume), part, from);
      }
      await volumes.flushIfDue(bytes.byteLength);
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
      const handle = await this.#files().volumes.toRead(volume);
      return handle?.read(bytes, { at: from }) === bytes.byteLength ? bytes : undefined;
    });
  }

  /** The volume as a file on disk. It can be read until something is written to the volume. */
  volumeFile(volume: number): Promise<File> {
    return this.#inTurn("A file", () => this.#files().volumes.file(volume));
  }

  finish(): Promise<void> {
    return this.#inTurn("The files", async () => {
      await this.#opened?.volumes.closeAll();
      await writeUseTime(this.#claimed.used);
      await this.#claimed.used.flush();
    });
  }

  close(): Promise<void> {
    return this.#inTurn("The files", async () => {
      const opened = this.#opened;
      this.#opened = undefined;
      try {
        await opened?.volumes.closeAll();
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

  #files(): { readonly stream: FileStream; readonly volumes: VolumeFiles } {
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

/** Browsers and operating systems allow some hundreds. */
const MAX_OPEN_VOLUMES = 32;
/** The most that a power failure can cost. */
const MAX_UNFLUSHED_BYTES = 32 * MIB;

interface OpenVolume {
  readonly handle: SyncHandle;
  isDirty: boolean;
}

/** The volumes of one share, by number. The last ones that were used stay open. Calls must not overlap. */
class VolumeFiles {
  readonly #folder: FileSystemDirectoryHandle;
  readonly #onFlushed: () => void;
  /** Names of the existing files. */
  readonly #names = new Set<string>();
  /** In order of use: the first is the least recently used. */
  readonly #open = new Map<number, OpenVolume>();
  #unflushedBytes = 0;

  private constructor(folder: FileSystemDirectoryHandle, onFlushed: () => void) {
    this.#folder = folder;
    this.#onFlushed = onFlushed;
  }

  static async in(folder: FileSystemDirectoryHandle, onFlushed: () => void): Promise<VolumeFiles> {
    const volumes = new VolumeFiles(folder, onFlushed);
    for await (const name of folder.keys()) volumes.#names.add(name);
    return volumes;
  }

  /** Undefined when the volume does not exist. */
  async toRead(volume: number): Promise<SyncHandle | undefined> {
    return this.#names.has(String(volume)) ? (await this.#openVolume(volume)).handle : undefined;
  }

  /** Creates the volume when it does not exist. */
  async toWrite(volume: number): Promise<SyncHandle> {
    const open = await this.#openVolume(volume);
    open.isDirty = true;
    return open.handle;
  }

  /** To be called after each write. */
  async flushIfDue(writtenBytes: number): Promise<void> {
    this.#unflushedBytes += writtenBytes;
    if (this.#unflushedBytes < MAX_UNFLUSHED_BYTES) return;
    this.#unflushedBytes = 0;
    for (const open of this.#open.values()) await flush(open);
    this.#onFlushed();
  }

  async file(volume: number): Promise<File> {
    // Some systems change the file's date when the handle is closed, and then the `File` could not be read.
    await this.#close(volume);
    const file = await this.#folder.getFileHandle(String(volume), { create: true });
    return file.getFile();
  }

  /** 0 when the volume does not exist. */
  async sizeOf(volume: number): Promise<number> {
    return (await (await this.toRead(volume))?.getSize()) ?? 0;
  }

  async closeAll(): Promise<void> {
    for (const volume of [...this.#open.keys()]) await this.#close(volume);
  }

  async #openVolume(volume: number): Promise<OpenVolume> {
    const known = this.#open.get(volume);
    if (known) {
      this.#open.delete(volume);
      this.#open.set(volume, known);
      return known;
    }
    for (const [leastRecent] of this.#open) {
      if (this.#open.size < MAX_OPEN_VOLUMES) break;
      await this.#close(leastRecent);
    }
    const name = String(volume);
    const file = await this.#folder.getFileHandle(name, { create: true });
    const open = { handle: await syncHandle(file), isDirty: false };
    this.#names.add(name);
    this.#open.set(volume, open);
    return open;
  }

  async #close(volume: number): Promise<void> {
    const open = this.#open.get(volume);
    if (!open) return;
    this.#open.delete(volume);
    try {
      await flush(open);
    } finally {
      await open.handle.close();
    }
  }
}

async function flush(open: OpenVolume): Promise<void> {
  if (open.isDirty) await open.handle.flush();
  open.isDirty = false;
}
