import type { RivuletError } from "../../base/errors.ts";
import type { MemberId } from "../api.ts";

export type MediaKind = "audio" | "video";

/** This member's part in the call of a room. Media goes only to members who have joined the call too. */
export interface Call {
  /**
   * Sends the first audio and the first video track of `stream`. The tracks stay yours: stop them to free the devices.
   * @throws RivuletError `bad-option`, also for a label that is in use and beyond 4 streams; `member-left`, `destroyed`.
   */
  send(stream: MediaStream, options?: StreamOptions): SentStream;
  /** Adds a listener; the function it returns removes it. */
  on<Name extends keyof CallEvents>(name: Name, listener: (event: CallEvents[Name]) => void): () => void;
  /**
   * Plays a stream in the element, replacing an earlier one, until it ends or the returned function is called. It
   * calls `watch` as the element's size and visibility change, in whichever window it is. A `SentStream` plays without audio.
   */
  play(stream: ReceivedStream | SentStream, element: HTMLMediaElement): () => void;
  /**
   * Requests a stream's resolution as a height in pixels, until the stream ends. At 0 only audio is sent. Until the first
   * `watch` or `play` it comes in full size; when its last `play` is stopped, the height is 0.
   */
  watch(from: MemberId, label: string, shown: { readonly height: number }): void;
  /** Ends all streams in both directions. Leaving the room does so too. */
  leave(): void;
}

export interface StreamOptions {
  /** Tells this member's streams apart: 1 to 64 characters. Default `camera`. */
  readonly label?: string | undefined;
  /** One member, also after it has left and come back. Default: all in the call, and those who join it later. */
  readonly to?: MemberId | undefined;
  /** Keeps the left and right channels apart. A microphone needs `stereo` in `capture` too. Default false. */
  readonly stereo?: boolean | undefined;
  /** The Opus bitrate to each receiver, from 6000 to 510000. Default 128000 with `stereo`, otherwise the browser's. */
  readonly audioBitsPerSecond?: number | undefined;
}

/** Neither `replace` nor `mute` needs renegotiation. */
export interface SentStream {
  readonly label: string;
  /** The current tracks; not the object that was given to `send`. */
  readonly stream: MediaStream;
  /** Sends another camera, screen or microphone, or the first of its kind. What is muted stays so. */
  replace(track: MediaStreamTrack): Promise<void>;
  /** While a kind is muted nothing of it is sent. `muted` is true by default. */
  mute(kind: MediaKind, muted?: boolean): void;
  stop(): void;
}

/** The object and its `stream` stay the same until `stream-end`, also when the network changes. */
export interface ReceivedStream {
  readonly from: MemberId;
  readonly label: string;
  readonly stream: MediaStream;
  /** Also true when the sender has no such track, or it has ended. */
  readonly muted: Readonly<Record<MediaKind, boolean>>;
}

export interface CallEvents {
  /** A listener that is added later is also called for the current streams. */
  readonly stream: ReceivedStream;
  /** It was stopped, or one of the two left the call. */
  readonly "stream-end": ReceivedStream;
  /** Its `muted` has changed. */
  readonly mute: ReceivedStream;
  /**
   * The browser's autoplay policy has blocked audio: call `resume` in a click handler. Video plays muted meanwhile.
   * Without a listener, the next click on the page resumes it.
   */
  readonly "playback-blocked": { readonly resume: () => void };
  /**
   * `connection-failed` or `protocol-violation` with the `member` concerned, or `call-crowded`. The call continues.
   * Without a listener it goes to the console.
   */
  readonly problem: { readonly error: RivuletError; readonly member?: MemberId };
}

/** What `capture` asks the user for. A stream has one video track, so `camera` and `screen` exclude each other. */
export interface CaptureOptions {
  readonly microphone?: boolean | MediaTrackConstraints | undefined;
  /** `true` is the front camera, at 1280 × 720 if it can. */
  readonly camera?: boolean | MediaTrackConstraints | undefined;
  /** Without system audio. Browsers require a user gesture. */
  readonly screen?: boolean | MediaTrackConstraints | undefined;
  /** For music: two channels from `microphone`, without echo cancellation, noise suppression and gain control. */
  readonly stereo?: boolean | undefined;
}
