import { parsePeerId } from "#sdk/base/ids.ts";
import type { Connection } from "#sdk/engine/ports.ts";
import { SimplePeerTransport } from "#sdk/platform/webrtc/transport.ts";
import { CONTRACT_LIMITS, type ConnectionEvent, type Frames } from "#test/contracts/transport-ends.ts";

/*
 * Runs in the page: keeps connections by name and executes the commands of the contract's driver in Node. It intercepts
 * the browser's channels and connections, so that tests can observe and misuse them without the adapter's help.
 */

type HeldConnection = ReturnType<SimplePeerTransport["connect"]>;

interface Held {
  readonly link: HeldConnection;
  readonly connection: RTCPeerConnection;
  readonly channel: RTCDataChannel | undefined;
  readonly events: ConnectionEvent[];
}

declare global {
  var relaySignal: (name: string, signal: object) => Promise<void>;
  var lab: typeof theLab;
}

/** An end that waits for frames sends this now and then, as Rivulet's peers do. It does not count as an event. */
const SIGN_OF_LIFE = new Uint8Array(1);
const TALK_EVERY_MS = 1000;

const held = new Map<string, Held>();
const unhandled: string[] = [];
const caught: { connection?: RTCPeerConnection; channel?: RTCDataChannel } = {};
let maxBufferedBytes = 0;
let wake = (): void => {};

addEventListener("error", (event) => unhandled.push(event.message));
addEventListener("unhandledrejection", (event) => unhandled.push(String(event.reason)));

globalThis.RTCPeerConnection = class extends RTCPeerConnection {
  constructor(configuration?: RTCConfiguration) {
    super(configuration);
    caught.connection = this;
  }
  override createDataChannel(label: string, options?: RTCDataChannelInit): RTCDataChannel {
    caught.channel = super.createDataChannel(label, options);
    return caught.channel;
  }
};

const { send } = RTCDataChannel.prototype;
RTCDataChannel.prototype.send = function (this: RTCDataChannel, data: ArrayBufferView<ArrayBuffer>) {
  send.call(this, data);
  maxBufferedBytes = Math.max(maxBufferedBytes, this.bufferedAmount);
} as typeof send;

/** Overwrites the bytes after `send` has returned, as the port allows. */
function sendOnce(link: Connection, frame: Uint8Array): boolean {
  const free = link.send(frame);
  frame.fill(0xee);
  return free;
}

function makeFrame(number: number, bytes: number): Uint8Array {
  // A view into a larger buffer, of which only the view may be sent.
  const frame = new Uint8Array(bytes + 32).subarray(16, 16 + bytes);
  for (let i = 4; i < bytes; i++) frame[i] = number * 31 + i;
  new DataView(frame.buffer, frame.byteOffset).setUint32(0, number);
  return frame;
}

function inspect(frame: Uint8Array): ConnectionEvent {
  const number = new DataView(frame.buffer, frame.byteOffset, frame.byteLength).getUint32(0);
  const sent = makeFrame(number, frame.byteLength);
  let intact = true;
  for (let i = 0; i < sent.length; i++) intact &&= sent[i] === frame[i];
  return { type: "frame", number, bytes: frame.byteLength, intact };
}

function holdOf(name: string): Held {
  const found = held.get(name);
  if (!found) throw new Error(`There is no link named ${name}.`);
  return found;
}

async function until(
  name: string,
  type: ConnectionEvent["type"],
  nth: number,
): Promise<readonly ConnectionEvent[]> {
  const { link, events } = holdOf(name);
  while (events.filter((event) => event.type === type).length < nth && events.at(-1)?.type !== "close") {
    const before = wake;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, TALK_EVERY_MS);
      wake = () => {
        clearTimeout(timer);
        before();
        resolve();
      };
    });
    if (type === "frame") link.send(SIGN_OF_LIFE);
  }
  return events;
}

const theLab = {
  until,

  connect(name: string, initiator: boolean, connectTimeoutMs = 20_000): void {
    const transport = new SimplePeerTransport({
      iceServers: () => [],
      iceTransportPolicy: "all",
      connectTimeoutMs,
      ...CONTRACT_LIMITS,
      // In Node, node-lab.ts has made these globals.
      ...(typeof document === "undefined" && {
        wrtc: { RTCPeerConnection, RTCSessionDescription, RTCIceCandidate },
      }),
    });
    maxBufferedBytes = 0;
    const events: ConnectionEvent[] = [];
    const note = (event: ConnectionEvent): void => {
      events.push(event);
      const waiting = wake;
      wake = () => {};
      waiting();
    };
    const link = transport.connect({
      peer: parsePeerId("0".repeat(32)),
      initiator,
      events: {
        onOpen: () => note({ type: "open" }),
        onFrame: (_, frame) => {
          if (frame.byteLength > SIGN_OF_LIFE.byteLength) note(inspect(frame));
        },
        onWritable: () => note({ type: "writable", bufferedBytes: channel?.bufferedAmount ?? 0 }),
        onClose: (_, error) => note({ type: "close", code: error?.code ?? null }),
        onSignal: (_, signal) => void relaySignal(name, signal),
      },
    });
    const { connection, channel } = caught;
    if (!connection) throw new Error("The transport made no connection.");
    held.set(name, { link, connection, channel, events });
    delete caught.channel;
  },

  signal: (name: string, signal: object): void => holdOf(name).link.signal(signal),

  send(name: string, { first, count, bytes }: Frames): boolean[] {
    const { link } = holdOf(name);
    return Array.from({ length: count }, (_, i) => sendOnce(link, makeFrame(first + i, bytes)));
  },

  async pump(name: string, { first, count, bytes }: Frames): Promise<number> {
    const { link, events } = holdOf(name);
    let waits = events.filter((event) => event.type === "writable").length;
    const before = waits;
    for (let number = first; number < first + count; number++) {
      if (!sendOnce(link, makeFrame(number, bytes))) await until(name, "writable", ++waits);
      if (events.at(-1)?.type === "close") break;
    }
    return waits - before;
  },

  sendRaw(name: string, raw: { readonly text: string } | { readonly zeroes: number }): void {
    const { channel } = holdOf(name);
    if ("text" in raw) channel?.send(raw.text);
    else channel?.send(new Uint8Array(raw.zeroes));
  },

  openAnotherChannel: (name: string): void => void holdOf(name).connection.createDataChannel("another"),

  failConnection(name: string): void {
    const { connection } = holdOf(name);
    Object.defineProperty(connection, "iceConnectionState", { value: "failed" });
    connection.dispatchEvent(new Event("iceconnectionstatechange"));
  },

  close: (name: string): void => holdOf(name).link.close(),
  events: (name: string): readonly ConnectionEvent[] => holdOf(name).events,
  maxBufferedBytes: (): number => maxBufferedBytes,

  /**
   * Closes all connections and keeps only the adapter's objects. Returns how many RTCPeerConnections are still in memory.
   * It waits for ICE gathering first, because Chromium itself may keep a connection that is closed before that has ended.
   */
  async connectionsInMemory(): Promise<number> {
    const pause = () => new Promise((resolve) => setTimeout(resolve, 100));
    const isGathering = ({ connection }: Held) => connection.iceGatheringState !== "complete";
    for (let i = 0; [...held.values()].some(isGathering); i++) {
      if (i === 600) throw new Error("ICE gathering did not end.");
      await pause();
    }
    const connections = [...held.values()].map(({ connection }) => new WeakRef(connection));
    const links = [...held.values()].map(({ link }) => link);
    for (const link of links) link.close();
    held.clear();
    delete caught.connection;
    const kept = () => connections.filter((reference) => reference.deref()).length;
    for (let i = 0; i < 50 && kept() > 0; i++) {
      await pause();
      // Available with --js-flags=--expose-gc.
      await globalThis.gc?.({ type: "major", execution: "async" });
    }
    // Used here so that the adapter's objects are not collected before.
    return links.length && kept();
  },

  unhandled: (): readonly string[] => unhandled,
};

globalThis.lab = theLab;
