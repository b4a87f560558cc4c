import { asRivuletError, type RivuletError } from "../../base/errors.ts";
import type { MemberId } from "../api.ts";
import type { MediaKind } from "./api.ts";
import type { Backoff } from "./backoff.ts";
import { Connection, type ConnectionOwner, type Source } from "./connection.ts";
import { audioEncoding, videoEncoding } from "./encoding.ts";
import { KINDS, newId, type Signal, type StreamEntry, type Streams } from "./signals.ts";
import { Incoming, type Outgoing } from "./streams.ts";

export interface PairOwner extends Pick<ConnectionOwner, "isPolite" | "configuration" | "isSignaling"> {
  readonly backoff: Backoff;
  signal(signal: Signal): void;
  /** The streams that this member is to get. */
  outgoing(): readonly Outgoing[];
  /** Asks for an `update`. */
  changed(): void;
  emit(name: "stream" | "stream-end" | "mute", stream: Incoming): void;
  report(error: RivuletError): void;
}

/** The call with one other member: who sends and shows what, and a connection once there is media. */
export class Pair {
  /** By label. */
  readonly incoming = new Map<string, Incoming>();
  readonly #member: MemberId;
  readonly #owner: PairOwner;
  #connection: Connection | undefined;
  /** The last `streams` in each direction. */
  #heard: Streams | undefined;
  #told = "";
  #allVideos = 0;
  #hasReported = false;
  #isClosed = false;

  constructor(member: MemberId, owner: PairOwner) {
    this.#member = member;
    this.#owner = owner;
  }

  /** The streams of both directions. */
  get entries(): StreamEntry[] {
    return [...this.#owner.outgoing(), ...this.incoming.values()].map(({ entry }) => entry);
  }

  /** The browser checks this itself, also while the scripts of either page are paused. */
  get isConnected(): boolean {
    return this.#connection?.isConnected ?? false;
  }

  /** How many videos are encoded for this member. */
  get videos(): number {
    return this.#owner.outgoing().filter((stream) => this.#shownHeight(stream) > 0).length;
  }

  receive(signal: Exclude<Signal, { type: "bye" }>): void {
    if (signal.type === "hello") this.startOver();
    else if (signal.type === "streams") this.#hear(signal);
    else {
      if (signal.type === "open" && this.#owner.isPolite && !this.#connect(signal.connection)) {
        this.#owner.signal({ type: "close", connection: signal.connection });
      }
      if (signal.connection !== this.#connection?.id) return;
      if (signal.type === "close") this.#fail();
      else this.#connection.receive(signal);
    }
  }

  /** Brings the member and the connection up to date. `allVideos` counts those for all members. */
  async update(allVideos: number): Promise<void> {
    const { isPolite, backoff } = this.#owner;
    const now = performance.now();
    this.#allVideos = allVideos;
    this.#connection?.check(now);
    // A listener of a problem may have left the call.
    if (this.#isClosed) return;
    this.#tell();
    const slots = Math.max(0, ...this.entries.map(({ slot }) => slot + 1));
    if (!isPolite && slots > 0 && this.#heard) {
      if (!this.#connection && backoff.isDue(now)) this.#connect(newId());
      this.#connection?.growTo(slots);
    }
    if (this.#connection?.isConnected) {
      backoff.forgetFailures();
      this.#hasReported = false;
    }
    for (const stream of this.incoming.values()) this.#attach(stream);
    await this.#connection?.feed();
  }

  /** The network may be another one; `surely` if the browser says so. */
  wake(surely: boolean): void {
    if (this.#connection) {
      if (surely || !this.#connection.isConnected) this.#connection.restart();
    } else if (this.#hasReported) {
      this.startOver();
      this.#owner.signal({ type: "hello" });
    }
  }

  /** Goes with a `hello` in either direction. The streams stay. */
  startOver(): void {
    this.#disconnect();
    this.#told = "";
    this.#owner.backoff.forgetFailures();
  }

  close(): void {
    this.#isClosed = true;
    this.#disconnect();
    for (const stream of this.incoming.values()) this.#end(stream);
  }

  #tell(): void {
    const streams: Streams = {
      type: "streams",
      sent: this.#owner.outgoing().map(({ entry }) => entry),
      shown: Array.from(this.incoming.values(), ({ entry, height }) => ({ id: entry.id, height })),
    };
    const text = JSON.stringify(streams);
    if (text !== this.#told) this.#owner.signal(streams);
    this.#told = text;
  }

  #hear(streams: Streams): void {
    this.#heard = streams;
    for (const stream of this.incoming.values()) {
      if (!streams.sent.some(({ id, label }) => id === stream.entry.id && label === stream.label))
        this.#end(stream);
    }
    for (const entry of streams.sent) {
      if (this.#isClosed) return;
      const known = this.incoming.get(entry.label);
      const stream = known ?? new Incoming(this.#member, entry);
      const hasChanged = stream.follow(entry);
      this.incoming.set(entry.label, stream);
      this.#attach(stream);
      if (!known || hasChanged) this.#owner.emit(known ? "mute" : "stream", stream);
    }
  }

  #attach(stream: Incoming): void {
    for (const kind of KINDS) stream.carry(kind, this.#connection?.receivedTrack(stream.entry.slot, kind));
  }

  #end(stream: Incoming): void {
    this.incoming.delete(stream.label);
    stream.end();
    this.#owner.emit("stream-end", stream);
  }

  /** No video is sent before the member has requested a resolution. */
  #shownHeight(stream: Outgoing): number {
    if (!stream.track("video")) return 0;
    return this.#heard?.shown.find(({ id }) => id === stream.id)?.height ?? 0;
  }

  #source(slot: number, kind: MediaKind): Source {
    const stream = this.#owner.outgoing().find((each) => each.slot === slot);
    const track = stream?.track(kind);
    if (!stream || !track) return { track: null, encoding: { active: false } };
    if (kind === "audio") return { track, encoding: audioEncoding(stream.audio) };
    const encoding = videoEncoding(track.getSettings(), this.#shownHeight(stream), this.#allVideos);
    return { track: encoding.active ? track : null, encoding };
  }

  #connect(id: number): boolean {
    this.#disconnect();
    if (!this.#owner.backoff.take(performance.now())) return false;
    try {
      this.#connection = new Connection(id, {
        ...this.#owner,
        source: (slot, kind) => this.#source(slot, kind),
        receivesStereo: () => [...this.incoming.values()].some(({ entry }) => entry.stereo),
        failed: (cause) => {
          this.#owner.signal({ type: "close", connection: id });
          this.#fail(cause);
        },
      });
      return true;
    } catch (cause) {
      this.#fail(cause);
      return false;
    }
  }

  #disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  #fail(cause?: unknown): void {
    // A change of network can end a good connection. That is a problem only if the next one fails too.
    const wasDisconnected = this.#connection?.hasConnected && !cause;
    this.#disconnect();
    this.#owner.backoff.failed(performance.now());
    if (wasDisconnected || this.#hasReported || this.entries.length === 0) return;
    this.#hasReported = true;
    const advice = cause
      ? `If this persists, reload the page. The browser reported: ${cause}`
      : "If a NAT or firewall prevents a direct connection, add a TURN server to `iceServers`.";
    this.#owner.report(
      asRivuletError(
        cause,
        "connection-failed",
        `The media connection to a member failed; the call keeps retrying. ${advice}`,
      ),
    );
  }
}
