import type { SharedFile } from "../format/file-stream.ts";
import type { ShareEvents, ShareProgress } from "../transfer/share.ts";

/** Options of `share` and `receive`. */
export interface ShareOptions {
  /** The signaling server, a `ws:` or `wss:` URL. */
  readonly signal: string;
  /** The access token for the signaling server; a function is called for each connection. */
  readonly token?: string | (() => string | Promise<string>);
  /** STUN and TURN servers, in addition to those that the signaling server names. */
  readonly iceServers?: readonly RTCIceServer[];
  /** `relay`: connects through TURN servers only, so that peers do not learn this user's address. */
  readonly iceTransportPolicy?: "all" | "relay";
  /** Required in addition to the share URL. Sender and receivers must pass the same password. */
  readonly password?: string;
  /** The URL of `rivulet-share-worker.js`; by default it is beside this module. */
  readonly workerUrl?: string | URL;
  /** The total upload rate limit; at least 32768. */
  readonly uploadBytesPerSecond?: number;
  /** Holds a wake lock during a transfer, since phones suspend the page without one. Default true. */
  readonly keepScreenOn?: boolean;
}

/** Options of `share`. */
export interface SendOptions extends ShareOptions {
  /** The page that the share URL opens; by default the current one, without its query. */
  readonly page?: string;
}

/** Options of `receive`. */
export interface ReceiveOptions extends ShareOptions {
  /** `false` stops uploads once the download is complete. By default, this page seeds while it is open. */
  readonly seed?: boolean;
  /**
   * Gets the names and sizes before anything is downloaded. The state stays `looking` until it returns true. Otherwise the
   * share is discarded, and `done` rejects with `aborted`. It is not called when a download resumes.
   */
  readonly confirm?: (files: readonly SharedFile[]) => boolean | Promise<boolean>;
}

/**
 * Something that a user dropped or picked. Folders in `path` are kept, and those in a directory handle, whose own name becomes
 * the first folder.
 */
export type Shareable =
  File | { readonly file: File; readonly path: string } | FileSystemFileHandle | FileSystemDirectoryHandle;

/** What `share` and `receive` have in common. */
export interface OpenShare {
  /** The shared files; empty while a receiver does not know them. */
  readonly files: readonly SharedFile[];
  readonly progress: ShareProgress;
  /** Adds a listener; the function it returns removes it. */
  on<Name extends keyof ShareEvents>(name: Name, listener: (event: ShareEvents[Name]) => void): () => void;
  /** Closes all connections. Received data stays on disk, and opening the share URL again resumes the download. */
  stop(): Promise<void>;
}

/** Files being sent. */
export interface SentShare extends OpenShare {
  /** The share URL, to give to receivers. Servers never see its fragment. */
  readonly link: string;
}

/** Options of `saveTo`. */
export interface SaveToOptions {
  /** Is called for each file or empty folder that was saved under another path than it has in the share. */
  readonly onRenamed?: (path: string, savedPath: string) => void;
}

/** Files being received. */
export interface ReceivedShare extends OpenShare {
  /** The paths of the shared folders that have nothing in them. They are known when `files` are. */
  readonly emptyFolders: readonly string[];
  /** Settles when everything is verified and on disk. Rejects when that will never happen, or after `stop`. */
  readonly done: Promise<void>;
  /** A complete file, backed by the disk and not by memory; undefined while it is incomplete. */
  file(index: number): Promise<File | undefined>;
  /**
   * Copies each file into a folder from `showDirectoryPicker()` as it completes. A name that is taken gets `(2)`, and one
   * that a system or the browser refuses gets underscores.
   * @throws RivuletError `file-unwritable`, `storage-full`.
   */
  saveTo(folder: FileSystemDirectoryHandle, options?: SaveToOptions): Promise<void>;
  /**
   * Waits for the download to complete, and returns the files as an uncompressed ZIP archive, backed by the disk. Names that
   * Windows refuses get underscores, and those that differ only by case get `(2)`.
   */
  zip(): Promise<File>;
  /** Closes all connections and deletes what is on disk. */
  discard(): Promise<void>;
}
