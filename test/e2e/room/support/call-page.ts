/** Runs in the page: a call as a site would make it, and what tests see of it. */
import type { Member, MemberId, Room } from "#sdk/room/api.ts";
import {
  type Call,
  type CaptureOptions,
  capture,
  joinCall,
  type ReceivedStream,
  type SentStream,
  type StreamOptions,
} from "#sdk/room/call/index.ts";

export { capture, joinCall };

declare const room: Room;

/** Sound costs most, at a priority that starves the pages of other tests: it is sent only where it is the subject. */
const SMALL: CaptureOptions = { camera: { width: 160, height: 90, frameRate: 5 } };
const UNPROCESSED = { echoCancellation: false, noiseSuppression: false, autoGainControl: false };

/** Of what the element shows. Statistics would not do: they count frames that never reach it. */
function checksum(video: HTMLVideoElement): number {
  const canvas = new OffscreenCanvas(32, 32).getContext("2d", { willReadFrequently: true });
  canvas?.drawImage(video, 0, 0, 32, 32);
  return canvas?.getImageData(0, 0, 32, 32).data.reduce((sum, byte) => (31 * sum + byte) | 0, 0) ?? 0;
}

/** Of the left and the right channel, in Hz. */
const TONES = [500, 1500];

export class CallPage {
  call!: Call;
  /** The last one. */
  sent!: SentStream;
  readonly events: string[] = [];
  readonly problems: string[] = [];
  /** Those of the call, without the room's. */
  readonly connections: RTCPeerConnection[] = [];
  readonly shown = new Map<ReceivedStream, HTMLVideoElement>();
  descriptions = 0;
  /** Of new video elements. */
  style = "height: 180px";
  /** For the call's connections alone. */
  configuration: RTCConfiguration = {};
  /** How many of the next signals the room refuses. */
  refusals = 0;
  /** While it is set, signals wait here as on a slow line. */
  held: { type: string; send(): void }[] | undefined;
  readonly #roomListeners = new Map<(member: Member) => void, string>();
  #room: Room | undefined;
  #context: AudioContext | undefined;

  constructor() {
    const page = this;
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration?: RTCConfiguration) {
        super(configuration);
        if (configuration && "isOfCall" in configuration) page.connections.push(this);
      }
      override setRemoteDescription(description: RTCSessionDescriptionInit): Promise<void> {
        if (page.connections.includes(this)) page.descriptions++;
        return super.setRemoteDescription(description);
      }
    };
  }

  join(join = joinCall): void {
    this.#room ??= this.#tappedRoom();
    this.call = join(this.#room);
    this.call.on("stream", (stream) => {
      const video = document.body.appendChild(document.createElement("video"));
      video.style.cssText = `width: 150px; ${this.style}`;
      this.shown.set(stream, video);
      this.call.play(stream, video);
      this.events.push(`stream ${stream.label}`);
    });
    this.call.on("stream-end", (stream) => {
      this.shown.get(stream)?.remove();
      this.shown.delete(stream);
      this.events.push(`end ${stream.label}`);
    });
    this.call.on("mute", ({ muted }) => this.events.push(`muted audio ${muted.audio}, video ${muted.video}`));
    this.call.on("problem", ({ error }) => this.problems.push(`${error.code}: ${error.message}`));
  }

  async send(options: StreamOptions = {}, devices = SMALL): Promise<void> {
    this.sent = this.call.send(await capture(devices), options);
  }

  /** Adds a microphone to the last stream. */
  async speak(): Promise<void> {
    for (const track of (await capture({ microphone: UNPROCESSED })).getTracks())
      await this.sent.replace(track);
  }

  /** Sends a tone on each channel, over noise that gives the encoder something to spend its bits on. */
  async sendTones(options: StreamOptions = {}): Promise<void> {
    const context = await this.#audioContext();
    const output = context.createMediaStreamDestination();
    const buffer = context.createBuffer(2, context.sampleRate, context.sampleRate);
    for (const [channel, hertz] of TONES.entries()) {
      const sample = (_: number, at: number): number =>
        0.4 * Math.sin((2 * Math.PI * hertz * at) / context.sampleRate) + 0.05 * (Math.random() - 0.5);
      buffer.copyToChannel(buffer.getChannelData(channel).map(sample), channel);
    }
    const source = new AudioBufferSourceNode(context, { buffer, loop: true });
    source.connect(output);
    source.start();
    this.sent = this.call.send(output.stream, options);
  }

  /** For each channel, by how many dB its own tone is louder than the other's. Empty while there is none. */
  async separation(from: MemberId, label: string): Promise<number[]> {
    const [track] = this.find(from, label)?.[0].stream.getAudioTracks() ?? [];
    if (!track) return [];
    const context = await this.#audioContext();
    const source = context.createMediaStreamSource(new MediaStream([track]));
    // The gain node copies mono to both channels, as speakers do.
    const splitter = source
      .connect(new GainNode(context, { channelCountMode: "explicit" }))
      .connect(context.createChannelSplitter(2));
    const analysers = TONES.map(() => context.createAnalyser());
    for (const [channel, analyser] of analysers.entries()) splitter.connect(analyser, channel);
    for (const end = context.currentTime + 0.2; context.currentTime < end;)
      await new Promise((resolve) => setTimeout(resolve, 20));
    const levels = analysers.map((analyser) => {
      const spectrum = new Float32Array(analyser.frequencyBinCount);
      analyser.getFloatFrequencyData(spectrum);
      return TONES.map((hertz) =>
        Number(spectrum[Math.round((hertz * analyser.fftSize) / context.sampleRate)]),
      );
    });
    source.disconnect();
    if (levels.some((each, channel) => Number(each[channel]) < -50)) return [];
    return levels.map((each, channel) => Math.round(Number(each[channel]) - Number(each[1 - channel])));
  }

  async #audioContext(): Promise<AudioContext> {
    this.#context ??= new AudioContext();
    await this.#context.resume();
    return this.#context;
  }

  release(): void {
    for (const { send } of this.held ?? []) send();
    this.held = undefined;
  }

  /** Tells the call that a member left and came back, of which that member knows nothing. */
  loseSightOf(id: MemberId): void {
    for (const name of ["leave", "join"]) {
      for (const [listener, of] of this.#roomListeners)
        if (of === name) listener(room.members.get(id) as Member);
    }
  }

  find(from: MemberId, label = "camera"): [ReceivedStream, HTMLVideoElement] | undefined {
    return [...this.shown].find(([stream]) => stream.from === from && stream.label === label);
  }

  /** What has arrived of a stream over the present connection, and what its element does. */
  async look(from: MemberId, label: string) {
    const [received, element] = this.find(from, label) ?? [];
    const [audio] = await this.stats("inbound-rtp", received?.stream.getAudioTracks() ?? []);
    const [video] = await this.stats("inbound-rtp", received?.stream.getVideoTracks() ?? []);
    return {
      at: performance.now(),
      audioBytes: Number(audio?.bytesReceived ?? 0),
      audioPackets: Number(audio?.packetsReceived ?? 0),
      videoBytes: Number(video?.bytesReceived ?? 0),
      frames: Number(video?.framesDecoded ?? 0),
      picture: element ? checksum(element) : 0,
      width: element?.videoWidth ?? 0,
      height: element?.videoHeight ?? 0,
      isPlaying: element !== undefined && !element.paused && element.readyState > 1,
      isMuted: element?.muted,
    };
  }

  /** Of all receivers, or of those with these tracks. */
  async stats(type: string, tracks?: MediaStreamTrack[]): Promise<Record<string, unknown>[]> {
    const receivers = this.connections
      .filter(({ signalingState }) => signalingState !== "closed")
      .flatMap((connection) => connection.getReceivers())
      .filter(({ track }) => tracks?.includes(track) ?? true);
    const reports = await Promise.all(receivers.map((receiver) => receiver.getStats().catch(() => [])));
    return reports.flatMap((report) => [...report.values()]).filter((each) => each.type === type);
  }

  /** The page's real room, with the faults above. */
  #tappedRoom(): Room {
    const topic = room.topic("rivulet:call");
    const send = async (value: { type: string }, options: { to: MemberId }): Promise<void> => {
      if (this.refusals > 0) throw new Error(`Refusal ${this.refusals--}`);
      if (this.held) this.held.push({ type: value.type, send: () => topic.send(value, options) });
      else await topic.send(value, options);
    };
    const on = (name: "join", listener: (member: Member) => void): (() => void) => {
      this.#roomListeners.set(listener, name);
      const off = room.on(name, listener);
      return () => {
        this.#roomListeners.delete(listener);
        off();
      };
    };
    return new Proxy(room, {
      get: (_, name) => {
        if (name === "rtcConfiguration")
          return { ...room.rtcConfiguration, ...this.configuration, isOfCall: true };
        if (name === "topic") return () => ({ send, on: topic.on.bind(topic) });
        return name === "on" ? on : Reflect.get(room, name);
      },
    });
  }
}

export const here = new CallPage();
