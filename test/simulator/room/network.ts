import { concatBytes, KIB, toHex } from "#sdk/base/bytes.ts";
import type { PeerId } from "#sdk/base/ids.ts";
import { type Random, seededRandom, shuffle } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import type { ConnectionEvents, Tracker, TrackerEvents, Transport } from "#sdk/engine/ports.ts";
import { readHandshakeMessage } from "#sdk/protocol/handshake.ts";
import { type Frame, readFrames, writeFrame } from "#sdk/room/mesh/frames.ts";
import { EventQueue } from "../event-queue.ts";

/** A member's device and access link. */
export class Device {
  /** One-way latency to the network core. */
  latencyMs: number;
  upBytesPerSecond = 1_250_000;
  /** While false, all traffic is dropped silently. A connection that has lost a message stays dead. */
  isOnline = true;
  /** What it sends in place of each frame. */
  alter?: ((frame: Frame, to: Device) => readonly Frame[]) | undefined;
  /** Sees the frames that arrive. */
  onFrame?: (frame: Frame) => void;
  readonly ends = new Set<End>();
  connectionsMade = 0;
  sentBytes = 0;
  busyUntil = 0;

  constructor(latencyMs: number) {
    this.latencyMs = latencyMs;
  }
}

/** The server drops a peer that has missed two heartbeats. */
const SERVER_TIMEOUT_MS = 50 * second;
/** What has not arrived this long after `close` is lost. */
const LINGER_MS = 1 * second;
const CONNECT_TIMEOUT_MS = 15 * second;

/** The signaling server of one room, and data channels that carry real bytes, in virtual time. */
export class RoomNetwork {
  readonly queue = new EventQueue();
  readonly random: Random;
  readonly ends = new Map<string, End>();
  isServerUp = true;
  canConnect: (one: Device, other: Device) => boolean = () => true;
  readonly #listed = new Map<PeerId, { device: Device; events: TrackerEvents; seenAt: number }>();

  constructor(seed: number) {
    this.random = seededRandom(seed);
  }

  readonly randomBytes = (length: number) => new Uint8Array(length).map(() => this.random.below(256));

  transport(device: Device): Transport {
    return { connect: (options) => new End(this, device, options) };
  }

  tracker(device: Device, peer: PeerId, events: TrackerEvents): Tracker {
    const { queue } = this;
    const own = { device, events, seenAt: queue.now };
    let isUp: boolean | undefined;
    let isClosed = false;
    let announce = () => {};
    const travel = (by: Device, action: () => void) =>
      queue.after(by.latencyMs, () => this.isServerUp && by.isOnline && action());
    const watch = () => {
      if (isClosed) return;
      queue.after(second, watch);
      const wasUp = isUp;
      isUp = this.isServerUp && device.isOnline;
      if (isUp) own.seenAt = queue.now;
      else if (!this.isServerUp || queue.now - own.seenAt > SERVER_TIMEOUT_MS) this.#listed.delete(peer);
      if (isUp === wasUp) return;
      if (!isUp) return events.onDown();
      announce();
      events.onUp();
    };
    queue.after(6 * device.latencyMs, watch);
    return {
      announce: (content, { want }) => {
        announce = () =>
          travel(device, () => {
            if (isClosed) return;
            this.#listed.set(peer, own);
            const others = shuffle([...this.#listed.keys()], this.random).filter((one) => one !== peer);
            const peers = others.slice(0, want).map((one) => ({ peer: one, complete: false }));
            travel(device, () => isClosed || events.onPeers(content, peers, 120 * second));
          });
        if (isUp) announce();
      },
      introduce: ({ to, ...introduction }) =>
        travel(device, () => {
          const other = this.#listed.get(to);
          if (other) travel(other.device, () => other.events.onIntroduction({ ...introduction, from: peer }));
          else travel(device, () => events.onUnknownPeer(to, introduction.dial));
        }),
      leave: () => this.#listed.delete(peer),
      close: () => {
        isClosed = true;
        this.#listed.delete(peer);
      },
    };
  }
}

/** One end of a data channel. */
export class End {
  readonly peer: PeerId;
  readonly device: Device;
  other: End | undefined;
  bufferedBytes = 0;
  readonly #network: RoomNetwork;
  readonly #events: ConnectionEvents;
  readonly #sdp: string;
  #state: "connecting" | "open" | "closed" = "connecting";
  #isDead = false;
  #isFull = false;

  constructor(
    network: RoomNetwork,
    device: Device,
    { peer, initiator, events }: Parameters<Transport["connect"]>[0],
  ) {
    this.#network = network;
    this.device = device;
    this.peer = peer;
    this.#events = events;
    this.#sdp = `a=fingerprint:sha-256 ${toHex(network.randomBytes(32)).match(/../g)?.join(":")}`;
    network.ends.set(this.#sdp, this);
    device.connectionsMade++;
    if (initiator) this.#describe("offer");
    network.queue.after(CONNECT_TIMEOUT_MS, () => this.#state === "connecting" && this.fail());
  }

  signal({ type, sdp = "" }: { type?: string; sdp?: string }): void {
    const other = this.#network.ends.get(sdp);
    if (this.other || !other) return;
    this.other = other;
    if (type === "offer") return this.#describe("answer");
    if (!this.#network.canConnect(this.device, other.device)) return;
    // ICE, DTLS and SCTP take five round trips.
    this.#network.queue.after(10 * (this.device.latencyMs + other.device.latencyMs), () => {
      if (![this, other].every((end) => end.#state === "connecting" && end.device.isOnline)) return;
      for (const end of [this, other]) {
        end.#state = "open";
        end.device.ends.add(end);
        end.#events.onOpen(end);
      }
    });
  }

  send(given: Uint8Array): boolean {
    const { device, other } = this;
    if (this.#state !== "open" || !other) return false;
    const { alter } = device;
    const bytes =
      alter && !readHandshakeMessage(given)
        ? concatBytes(readFrames(given).flatMap((frame) => alter(frame, other.device).map(writeFrame)))
        : given.slice();
    const { queue } = this.#network;
    device.sentBytes += bytes.length;
    device.busyUntil =
      Math.max(device.busyUntil, queue.now) + (bytes.length * second) / device.upBytesPerSecond;
    this.bufferedBytes += bytes.length;
    queue.at(device.busyUntil, () => {
      if (this.#isDead) return;
      this.bufferedBytes -= bytes.length;
      if (!this.#isFull || this.bufferedBytes > 32 * KIB || this.#state !== "open") return;
      this.#isFull = false;
      this.#events.onWritable(this);
    });
    this.#travel(other, () => {
      if (other.device.onFrame && !readHandshakeMessage(bytes))
        readFrames(bytes).forEach(other.device.onFrame);
      other.#events.onFrame(other, bytes);
    });
    this.#isFull ||= this.bufferedBytes > 64 * KIB;
    return !this.#isFull;
  }

  close(): void {
    const { other } = this;
    if (this.#state === "open" && other) this.#travel(other, () => other.fail());
    this.#state = "closed";
    this.#network.queue.after(LINGER_MS, () => {
      this.#isDead = true;
    });
    this.device.ends.delete(this);
  }

  /** Ends it, and both members learn of it. */
  fail(): void {
    this.close();
    this.#events.onClose(this, undefined);
  }

  #travel(other: End, arrive: () => void): void {
    const { queue } = this.#network;
    queue.at(
      Math.max(queue.now, this.device.busyUntil) + this.device.latencyMs + other.device.latencyMs,
      () => {
        if (!this.device.isOnline || !other.device.isOnline) this.#isDead = other.#isDead = true;
        if (!this.#isDead && other.#state === "open") arrive();
      },
    );
  }

  #describe(type: string): void {
    this.#network.queue.after(
      1,
      () => this.#state === "closed" || this.#events.onSignal(this, { type, sdp: this.#sdp }),
    );
  }
}
