import type { RivuletError } from "../../base/errors.ts";
import {
  CONNECTION_RULES,
  checkNames,
  checkRules,
  checkSignal,
  type OptionRule,
} from "../../platform/option-rules.ts";
import type { FileStream, SharedFile } from "../format/file-stream.ts";

/** An open share, at the sender or at a receiver. */
export interface RunningShare {
  readonly files: readonly SharedFile[];
  /** Has no files until a receiver knows them. */
  readonly stream: FileStream;
  readonly progress: ShareProgress;
  on<Name extends keyof ShareEvents>(name: Name, listener: (event: ShareEvents[Name]) => void): () => void;
  /**
   * At a receiver, settles when everything is on disk; at a sender, when everything is hashed. Rejects when that will never
   * happen.
   */
  readonly done: Promise<void>;
  /** Indexes in `files` of those that changed or disappeared at the sender after they were listed. */
  readonly lost: readonly number[];
  /** True for a file that is complete here; at a sender, for one that is hashed. */
  has(file: number): boolean;
  /** Closes the connections immediately, for a program that is about to end: peers take seconds to notice a silent end. */
  leave(): void;
  /** Closes the connections and the files; what a receiver has stays on disk. */
  stop(): Promise<void>;
}

export interface ShareEvents {
  /** Emitted once a receiver knows the files. A sender knows them from the start. */
  readonly files: { readonly files: readonly SharedFile[] };
  /** Emitted at most four times a second while something changes, and at each change of state. */
  readonly progress: ShareProgress;
  /** Emitted when a receiver has a complete, verified file; `file` is its index in `files`. */
  readonly file: { readonly file: number };
  /** Emitted for a problem that the user should know about. The share continues. */
  readonly problem: { readonly error: RivuletError };
}

export interface ShareProgress {
  readonly state: ShareState;
  /** Size of all files; 0 until they are known. */
  readonly totalBytes: number;
  /** Sender: bytes hashed. Receiver: bytes verified and written. */
  readonly doneBytes: number;
  /** `doneBytes` of each file, in the order of `files`. */
  readonly fileDoneBytes: readonly number[];
  /** Bytes sent to peers since the share was opened. */
  readonly uploadedBytes: number;
  /** Average of the last four seconds. Sender: hashing speed, then upload speed. Receiver: download speed. */
  readonly bytesPerSecond: number;
  /** Receiver: estimated time to completion; undefined when that is unknown, or the download is complete. */
  readonly remainingMs: number | undefined;
  /** Receiver: missing bytes that no connected peer has. */
  readonly missingBytes: number;
  readonly peers: readonly SharePeer[];
  /** State of the connection to the signaling server. */
  readonly tracker: "off" | "connecting" | "up" | "down";
  /** Why the share failed, if it did. */
  readonly error: RivuletError | undefined;
}

/** `hashing` (sender), `looking`, `checking`, `receiving`, `waiting` (receiver), then `seeding`, `failed` or `stopped`. */
export type ShareState =
  /** A receiver that does not know the files yet: it has reached nobody who does. */
  | "looking"
  /** A receiver that verifies what an earlier visit left on disk. */
  | "checking"
  | "receiving"
  /** A receiver whose missing pieces no connected peer has; see `missingBytes`. */
  | "waiting"
  /** A sender that is still hashing. It already sends what is hashed. */
  | "hashing"
  /** All files are complete, and peers can download them from here. */
  | "seeding"
  /** A sender whose files cannot be read, or a receiver that cannot write or complete them. See `error`. */
  | "failed"
  | "stopped";

/** A connected peer that has proved that it knows the share URL. */
export interface SharePeer {
  /** 32 hex digits, new for each visit. */
  readonly id: string;
  readonly downloadedBytes: number;
  readonly uploadedBytes: number;
  readonly downloadBytesPerSecond: number;
  readonly uploadBytesPerSecond: number;
  /** Fraction of the content that it has, 0 to 1. */
  readonly complete: number;
}

/** The checked options of a sender or receiver. */
export interface ShareSettings {
  readonly signal: string;
  readonly token: string | (() => string | Promise<string>);
  readonly iceServers: readonly RTCIceServer[];
  readonly iceTransportPolicy: "all" | "relay";
  /** Undefined or empty: no password. */
  readonly password: string | undefined;
  /** `Infinity`: as much as the uplink carries. */
  readonly uploadBytesPerSecond: number;
}

const RULES: readonly OptionRule<keyof ShareSettings>[] = [
  ...CONNECTION_RULES,
  ["password", (given) => given === undefined || typeof given === "string", "a string"],
];

/** An option that is `undefined` counts as left out. */
type GivenSettings = { readonly [Name in keyof ShareSettings]?: ShareSettings[Name] | undefined };

/**
 * Checks the options and fills in the defaults.
 * @param others names of options that the caller checks itself
 * @throws RivuletError `bad-option`, naming the option and what to give.
 */
export function checkShareSettings(
  given: GivenSettings,
  { others, pageUrl }: { readonly others: readonly string[]; readonly pageUrl: string },
): ShareSettings {
  const names = ["signal", "token", "iceServers", "iceTransportPolicy", "password", "uploadBytesPerSecond"];
  checkNames(given, [...names, ...others]);
  const settings: ShareSettings = {
    signal: checkSignal(given.signal, pageUrl),
    token: given.token ?? "",
    iceServers: given.iceServers ?? [],
    iceTransportPolicy: given.iceTransportPolicy ?? "all",
    password: given.password || undefined,
    uploadBytesPerSecond: given.uploadBytesPerSecond ?? Number.POSITIVE_INFINITY,
  };
  checkRules(settings, RULES);
  return settings;
}
