import type { DataChannel, PeerConnection } from "node-datachannel";
import { second } from "../../base/time.ts";

export type NativeConnection = PeerConnection;

const POLL_EVERY_MS = 20;

/**
 * Makes channels report that they have closed only after they have delivered every message, and the connection only
 * after its channels. The binding reports a connection's end ahead of messages that still wait for this thread. Channels
 * are polled, because one that has stalled counts as closed.
 */
export function withOrderedMessages(native: NativeConnection): NativeConnection {
  const polls = new Set<ReturnType<typeof setInterval>>();
  /** Channels that have opened and have not reported their end. */
  const open = new Set<DataChannel>();
  /** Events of the connection that wait for its channels. */
  const heldBack: (() => void)[] = [];
  const isEnding = () => Array.from(open).some((channel) => !channel.isOpen());
  const afterChannels = (report: () => void): void => {
    if (isEnding()) heldBack.push(report);
    else report();
  };
  const orderedChannel = (channel: DataChannel, hasOpened = false): DataChannel => {
    const stall = new StallDetector();
    return withMethods(channel, {
      // The channel may have closed again before this thread runs the callback.
      onOpen: (callback: () => void) => {
        const report = (): void => {
          if (open.has(channel)) return;
          open.add(channel);
          callback();
        };
        channel.onOpen(report);
        // The binding reports nothing of a channel that has closed before it was handed over, and drops its messages.
        if (hasOpened && !channel.isOpen()) queueMicrotask(report);
      },
      // A failed channel ends like any other, after its messages.
      onError: () => channel.onError(() => channel.close()),
      onMessage: (callback: (message: string | ArrayBuffer | Buffer) => void) =>
        channel.onMessage((message) => {
          stall.received();
          callback(message);
        }),
      // Like a browser's channel it accepts messages until its end is reported, and those are lost.
      sendMessageBinary: (bytes: Uint8Array) => {
        stall.sent(bytes.byteLength);
        try {
          return channel.sendMessageBinary(bytes);
        } catch (error) {
          if (channel.isOpen()) throw error;
          return false;
        }
      },
      onClosed: (callback: () => void) => {
        const poll = setInterval(() => {
          if (!open.has(channel)) return;
          if (channel.isOpen() && !stall.isStalled(channel.bufferedAmount(), performance.now())) return;
          clearInterval(poll);
          polls.delete(poll);
          // The messages that arrived before are delivered before the next timer runs.
          setTimeout(() => {
            open.delete(channel);
            callback();
            if (!isEnding()) for (const report of heldBack.splice(0)) report();
          }, POLL_EVERY_MS);
        }, POLL_EVERY_MS);
        polls.add(poll);
      },
    });
  };
  return withMethods(native, {
    createDataChannel: (...args: Parameters<NativeConnection["createDataChannel"]>) =>
      orderedChannel(native.createDataChannel(...args)),
    onDataChannel: (callback: (channel: DataChannel) => void) =>
      native.onDataChannel((channel) => callback(orderedChannel(channel, true))),
    onStateChange: (callback: (state: string) => void) =>
      native.onStateChange((state) => afterChannels(() => callback(state))),
    onIceStateChange: (callback: (state: string) => void) =>
      native.onIceStateChange((state) => afterChannels(() => callback(state))),
    close: () => {
      for (const poll of polls) clearInterval(poll);
      // Without polls nothing would release the connection's events.
      open.clear();
      native.close();
    },
  });
}

/** The same object with some of its methods replaced. */
export function withMethods<T extends object>(
  target: T,
  methods: { readonly [Name in keyof T]?: unknown },
): T {
  const replaced: Readonly<Record<PropertyKey, unknown>> = methods;
  return new Proxy(target, {
    get: (_, name) => {
      const value: unknown = replaced[name] ?? Reflect.get(target, name);
      // Native methods require the native object.
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

/** In this time a connection of 6.5 kB/s, the slowest that is kept, sends a message of 64 KiB. */
const STALLED_AFTER_MS = 10 * second;

/**
 * Notices a channel that sends nothing more although the other side can still be received. When the delay of a network
 * jumps while packets are lost, libdatachannel's SCTP may never retransmit the lost ones (sctplab/usrsctp, issue 750). Only
 * a new connection helps then.
 */
export class StallDetector {
  #sentBytes = 0;
  /** Bytes that had left the queue at the last progress; negative before the first check, which starts the clock. */
  #takenBytes = -1;
  #progressAt = 0;
  #hasReceived = false;

  sent(bytes: number): void {
    this.#sentBytes += bytes;
  }

  received(): void {
    this.#hasReceived = true;
  }

  isStalled(queuedBytes: number, now: number): boolean {
    const takenBytes = this.#sentBytes - queuedBytes;
    if (queuedBytes > 0 && takenBytes === this.#takenBytes)
      return this.#hasReceived && now >= this.#progressAt + STALLED_AFTER_MS;
    this.#takenBytes = takenBytes;
    this.#progressAt = now;
    this.#hasReceived = false;
    return false;
  }
}
