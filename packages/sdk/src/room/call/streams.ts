import { RivuletError } from "../../base/errors.ts";
import { isInstance } from "../../base/realms.ts";
import type { MemberId } from "../api.ts";
import type { MediaKind, ReceivedStream, SentStream } from "./api.ts";
import { demand } from "./arguments.ts";
import type { AudioOptions } from "./encoding.ts";
import { FULL_HEIGHT, KINDS, newId, type StreamEntry } from "./signals.ts";

interface OutgoingParts {
  readonly label: string;
  readonly to: MemberId | undefined;
  readonly slot: number;
  readonly audio: AudioOptions;
  /** Resolves when the connections have followed. */
  changed(): Promise<void>;
}

/** A stream of this member, for all its receivers. Its methods are bound, to be given as listeners. */
export class Outgoing implements SentStream {
  readonly id = newId();
  readonly stream = new MediaStream();
  readonly label: string;
  readonly to: MemberId | undefined;
  readonly slot: number;
  readonly audio: AudioOptions;
  hasEnded = false;
  readonly #muted = { audio: false, video: false };
  readonly #changed: () => Promise<void>;

  constructor(given: MediaStream, { label, to, slot, audio, changed }: OutgoingParts) {
    this.label = label;
    this.to = to;
    this.slot = slot;
    this.audio = audio;
    this.#changed = changed;
    for (const kind of KINDS) setTrack(this.stream, kind, trackOf(given, kind));
  }

  get entry(): StreamEntry {
    const { id, label, slot } = this;
    const [audio, video] = [this.track("audio") !== null, this.track("video") !== null];
    return { id, label, slot, audio, video, ...(this.audio.stereo && { stereo: true }) };
  }

  /** What is sent now. */
  track(kind: MediaKind): MediaStreamTrack | null {
    const track = trackOf(this.stream, kind);
    return track?.readyState === "live" && !this.#muted[kind] ? track : null;
  }

  readonly replace = async (track: MediaStreamTrack): Promise<void> => {
    if (this.hasEnded) throw new RivuletError("destroyed", "This stream has ended. Send a new one.");
    demand(
      isInstance(track, MediaStreamTrack) && track.readyState === "live",
      "`replace` takes a track that has not ended, such as stream.getVideoTracks()[0].",
    );
    setTrack(this.stream, track.kind, track);
    await this.#changed();
  };

  readonly mute = (kind: MediaKind, muted = true): void => {
    demand(
      KINDS.includes(kind) && typeof muted === "boolean",
      '`mute` takes "audio" or "video", and then true or false.',
    );
    this.#muted[kind] = muted;
    void this.#changed();
  };

  readonly stop = (): void => {
    this.hasEnded = true;
    void this.#changed();
  };
}

/** A stream of another member. It outlives the connections that carry it. */
export class Incoming implements ReceivedStream {
  readonly stream = new MediaStream();
  readonly from: MemberId;
  readonly label: string;
  entry: StreamEntry;
  /** What this page shows. */
  height = FULL_HEIGHT;
  hasEnded = false;
  muted: Readonly<Record<MediaKind, boolean>>;

  constructor(from: MemberId, entry: StreamEntry) {
    this.from = from;
    this.label = entry.label;
    this.entry = entry;
    this.muted = { audio: !entry.audio, video: !entry.video };
  }

  /** True when `muted` has changed. */
  follow(entry: StreamEntry): boolean {
    const differs = KINDS.some((kind) => entry[kind] !== this.entry[kind]);
    this.entry = entry;
    if (differs) this.muted = { audio: !entry.audio, video: !entry.video };
    return differs;
  }

  /** Muted video is removed, or it would freeze. Muted audio stays, so that players need not restart. */
  carry(kind: MediaKind, track: MediaStreamTrack | undefined): void {
    const isWanted = this.entry[kind] || (kind === "audio" && trackOf(this.stream, kind));
    setTrack(this.stream, kind, isWanted ? track : undefined);
  }

  end(): void {
    this.hasEnded = true;
    // Its tracks are reused for the next stream of the slot.
    for (const kind of KINDS) setTrack(this.stream, kind, undefined);
  }
}

function trackOf(stream: MediaStream, kind: string): MediaStreamTrack | undefined {
  return stream.getTracks().find((track) => track.kind === kind);
}

/** Also fires the events that browsers leave out when a script changes a stream. */
function setTrack(stream: MediaStream, kind: string, track: MediaStreamTrack | undefined): void {
  const old = trackOf(stream, kind);
  if (old === track) return;
  if (track) stream.addTrack(track);
  if (old) {
    stream.removeTrack(old);
    stream.dispatchEvent(new MediaStreamTrackEvent("removetrack", { track: old }));
  }
  if (track) stream.dispatchEvent(new MediaStreamTrackEvent("addtrack", { track }));
}
