import { violation } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { MediaKind } from "./api.ts";
import { belowPeerReflexive } from "./candidate-priority.ts";
import type { Encoding } from "./encoding.ts";
import { KINDS, type Negotiation } from "./signals.ts";
import { withStereo } from "./stereo.ts";

const RESTART_AFTER_MS = 3 * second;
const GIVE_UP_AFTER_MS = 15 * second;
/** Of a longer time between two checks, this page was paused: the answer may be waiting to be handled. */
const MAX_CHECK_GAP_MS = 3 * second;
const MAX_WAITING_STEPS = 256;
/** After each description. The browser sends packets to every address that it is given. */
const MAX_CANDIDATES = 100;

export interface ConnectionOwner {
  /** The polite side gives way when offers cross, and the other one opens the connections. */
  readonly isPolite: boolean;
  configuration(): RTCConfiguration;
  signal(signal: Negotiation): void;
  /** True while a signal has not arrived, as when the other page is paused. */
  isSignaling(): boolean;
  /** What a slot is to send now. */
  source(slot: number, kind: MediaKind): Source;
  receivesStereo(): boolean;
  /** Its state or its slots may have changed. */
  changed(): void;
  failed(cause?: unknown): void;
}

export interface Source {
  readonly track: MediaStreamTrack | null;
  readonly encoding: Encoding;
}

/**
 * One `RTCPeerConnection` with perfect negotiation. Both sides offer, but the impolite one replies with its own offer.
 * Only it adds slots, which both then send in: so slots have the same numbers on both sides.
 */
export class Connection {
  readonly id: number;
  readonly #owner: ConnectionOwner;
  readonly #rtc: RTCPeerConnection;
  /** Browsers keep audio and video in sync if they name one stream. */
  readonly #slotStreams: MediaStream[] = [];
  readonly #encodings = new Map<RTCRtpSender, string>();
  /** The first one is running. */
  readonly #steps: { run(): Promise<void>; done(): void }[] = [];
  #nextFeed: Promise<void> | undefined;
  /**
   * The polite side applies its offer only when the answer comes, and so gives way without a rollback. After rollbacks
   * Chromium still decodes frames, but no longer passes them to the track.
   */
  #hasOffered = false;
  /** This side's descriptions ask for stereo. That lasts: Chromium copies it into its later ones. */
  #isStereo = false;
  #hasConnected = false;
  #candidates = 0;
  #checkedAt = 0;
  /** While it is not connected, or is negotiating. `since` is unset from an SDP exchange until the next `check`. */
  #trouble: { since?: number | undefined; hasRestarted: boolean } | undefined;

  constructor(id: number, owner: ConnectionOwner) {
    this.id = id;
    this.#owner = owner;
    this.#rtc = new RTCPeerConnection({ ...owner.configuration(), bundlePolicy: "max-bundle" });
    this.#rtc.onnegotiationneeded = () => this.#enqueue(() => this.#offer());
    this.#rtc.onicecandidate = ({ candidate }) => {
      if (candidate?.candidate)
        owner.signal({ type: "candidate", connection: id, candidate: candidate.candidate });
    };
    this.#rtc.onconnectionstatechange = () => owner.changed();
  }

  get isConnected(): boolean {
    return this.#rtc.connectionState === "connected";
  }

  /** As of the last `check`. */
  get hasConnected(): boolean {
    return this.#hasConnected;
  }

  receivedTrack(slot: number, kind: MediaKind): MediaStreamTrack | undefined {
    return this.#rtc.getTransceivers()[2 * slot + KINDS.indexOf(kind)]?.receiver.track;
  }

  /** Slots stay when their streams end, for the next ones. */
  growTo(slots: number): void {
    for (let slot = this.#slotStreams.length; slot < slots; slot++) {
      for (const kind of KINDS) this.#rtc.addTransceiver(kind, { streams: [this.#slotStream(slot)] });
    }
  }

  receive(signal: Negotiation): void {
    if (this.#steps.length < MAX_WAITING_STEPS) void this.#enqueue(() => this.#apply(signal));
    else this.#owner.failed(violation("too many signals in the call"));
  }

  /** Makes each sender send what the owner's `source` says, and negotiates stereo once it is needed. Never rejects. */
  feed(): Promise<void> {
    this.#nextFeed ??= this.#enqueue(async () => {
      this.#nextFeed = undefined;
      for (const [at, { sender, currentDirection }] of this.#rtc.getTransceivers().entries()) {
        if (currentDirection)
          await this.#feedSender(sender, this.#owner.source(at >> 1, at % 2 ? "video" : "audio"));
      }
      if (!this.#isStereo && this.#owner.receivesStereo()) await this.#offer();
    });
    return this.#nextFeed;
  }

  /** Restarts or gives up a connection that carries nothing, or whose offer gets no answer. */
  check(now: number): void {
    const { connectionState, signalingState } = this.#rtc;
    const pausedMs = Math.max(0, now - this.#checkedAt - MAX_CHECK_GAP_MS);
    const awaitsAnswer = signalingState !== "stable" || this.#hasOffered;
    this.#checkedAt = now;
    this.#hasConnected ||= this.isConnected;
    if (this.isConnected && (!awaitsAnswer || this.#owner.isSignaling())) {
      this.#trouble = undefined;
      return;
    }
    this.#trouble ??= { hasRestarted: false };
    this.#trouble.since = this.#trouble.since === undefined ? now : this.#trouble.since + pausedMs;
    const troubleMs = now - this.#trouble.since;
    const isDisconnected = connectionState === "disconnected" || connectionState === "failed";
    if (troubleMs >= GIVE_UP_AFTER_MS || this.#isUnrecoverable()) this.#owner.failed();
    else if (troubleMs >= RESTART_AFTER_MS && isDisconnected && !this.#trouble.hasRestarted) {
      this.#trouble.hasRestarted = true;
      this.restart();
    }
  }

  restart(): void {
    this.#renewServers();
    this.#rtc.restartIce();
  }

  close(): void {
    this.#rtc.close();
    // What a closed connection had begun never settles.
    for (const step of this.#steps.splice(0)) step.done();
  }

  #isUnrecoverable(): boolean {
    const rtc = this.#rtc;
    // Browsers may close the connections of a page that sleeps or is offline.
    if (rtc.signalingState === "closed") return true;
    // After "failed", an ICE restart makes Firefox report "connected" again, but the media stays frozen.
    const isFirefox = /^o=mozilla/m.test(rtc.localDescription?.sdp ?? "");
    return isFirefox && this.#hasConnected && rtc.connectionState === "failed";
  }

  /** Steps run one at a time, so none sees the connection halfway through another. */
  #enqueue(run: () => Promise<void>): Promise<void> {
    return new Promise((done) => {
      if (this.#steps.push({ run, done }) === 1) queueMicrotask(() => this.#runSteps());
    });
  }

  async #runSteps(): Promise<void> {
    try {
      for (let step = this.#steps[0]; step; step = this.#steps[0]) {
        await step.run();
        this.#steps.shift()?.done();
      }
    } catch (cause) {
      if (this.#rtc.signalingState !== "closed") this.#owner.failed(cause);
    }
  }

  async #offer(): Promise<void> {
    // The browser asks again once it is stable.
    if (this.#rtc.signalingState !== "stable" || this.#hasOffered) return;
    if (!this.#owner.isPolite) return this.#describe(this.#rtc.remoteDescription ? "offer" : "open");
    const offer = await this.#create("offer");
    this.#hasOffered = true;
    // This side keeps the DTLS role of its first answer. Given the choice, Firefox swaps roles, which Chromium refuses.
    const sdp = offer.sdp?.replaceAll("a=setup:actpass", "a=setup:active") ?? "";
    this.#owner.signal({ type: "offer", connection: this.id, sdp });
  }

  /**
   * Chromium takes the controlling ICE role when it offers, and Firefox keeps its first role. In that role conflict an ICE
   * restart can fail, so the offerer never changes.
   */
  async #counterOffer(sdp: string): Promise<void> {
    if (iceUfrag(sdp) === iceUfrag(this.#rtc.remoteDescription?.sdp)) await this.#offer();
    else this.restart();
  }

  async #describe(type: "open" | "offer" | "answer"): Promise<void> {
    await this.#setLocal(await this.#create(type === "answer" ? type : "offer"));
    this.#owner.signal({ type, connection: this.id, sdp: this.#rtc.localDescription?.sdp ?? "" });
  }

  async #create(type: "offer" | "answer"): Promise<RTCSessionDescriptionInit> {
    const { sdp = "" } = await (type === "offer" ? this.#rtc.createOffer() : this.#rtc.createAnswer());
    this.#isStereo ||= this.#owner.receivesStereo();
    return { type, sdp: this.#isStereo ? withStereo(sdp) : sdp };
  }

  /** A browser may refuse an edited description. Mono is better than no call. */
  #setLocal(description: RTCSessionDescriptionInit): Promise<void> {
    return this.#rtc.setLocalDescription(description).catch(() => this.#rtc.setLocalDescription());
  }

  async #apply(signal: Negotiation): Promise<void> {
    const rtc = this.#rtc;
    if (signal.type === "candidate") {
      if (++this.#candidates > MAX_CANDIDATES) return;
      const candidate = belowPeerReflexive(signal.candidate);
      // All sections are bundled on the first. A browser may refuse one kind of address, and use the others.
      return rtc.addIceCandidate({ candidate, sdpMLineIndex: 0 }).catch(() => undefined);
    }
    const type = signal.type === "answer" ? "answer" : "offer";
    if (type === "offer" && rtc.signalingState !== "stable") return;
    if (type === "offer" && !this.#owner.isPolite) return this.#counterOffer(signal.sdp);
    this.#hasOffered = false;
    this.#candidates = 0;
    if (signal.type === "offer") this.#renewServers();
    await rtc.setRemoteDescription({ type, sdp: signal.sdp });
    if (type === "offer") {
      for (const [at, transceiver] of rtc.getTransceivers().entries()) {
        if (transceiver.direction !== "recvonly") continue;
        transceiver.direction = "sendrecv";
        transceiver.sender.setStreams?.(this.#slotStream(at >> 1));
      }
      await this.#describe("answer");
    }
    // An ICE restart discards the connectivity checks so far, and the new ones may wait seconds for mDNS. So the timeouts
    // start again, or a series of restarts would end a connection whose every negotiation succeeds.
    if (this.#trouble) this.#trouble.since = undefined;
    this.#owner.changed();
  }

  async #feedSender(sender: RTCRtpSender, { track, encoding }: Source): Promise<void> {
    if (sender.track !== track) await sender.replaceTrack(track);
    const text = JSON.stringify(encoding);
    if (this.#encodings.get(sender) === text) return;
    const parameters = sender.getParameters();
    for (const each of parameters.encodings) Object.assign(each, encoding);
    try {
      await sender.setParameters(parameters);
      this.#encodings.set(sender, text);
    } catch {
      // The old size is better than no call, and the next `feed` tries again.
    }
  }

  /** The credentials of TURN servers expire. */
  #renewServers(): void {
    const { iceServers = [] } = this.#owner.configuration();
    try {
      this.#rtc.setConfiguration({ ...this.#rtc.getConfiguration(), iceServers });
    } catch {
      // A browser that cannot change them gets them with the next connection.
    }
  }

  #slotStream(slot: number): MediaStream {
    this.#slotStreams[slot] ??= new MediaStream();
    return this.#slotStreams[slot];
  }
}

function iceUfrag(sdp = ""): string | undefined {
  return /^a=ice-ufrag:.*/m.exec(sdp)?.[0];
}
