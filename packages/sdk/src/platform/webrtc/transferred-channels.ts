import type SimplePeer from "simple-peer";
import { Emitter } from "../../base/emitter.ts";
import { asRivuletError, fromPlain, type PlainError, toPlain } from "../../base/errors.ts";
import type { Transport } from "../../engine/ports.ts";
import {
  type CreatePeer,
  channelOf,
  connectionOf,
  connector,
  type PeerLink,
  refuseMoreChannels,
} from "./peer-connection.ts";

/*
 * Connections whose data channel is in a worker. Only a page can have an RTCPeerConnection, so simple-peer stays there and
 * makes offers and answers. It gives its channel away in the task that created it; later no browser allows that.
 *
 *   worker: SimplePeerConnection ─ ChannelLink ── connect, signal, destroy ──▶ page: PagePeers ─ simple-peer
 *                                              ◀── signal, channel, end ──
 */

type Signal = Parameters<PeerLink["signal"]>[0];

export type ToPagePeers = { readonly link: number } & (
  | { readonly type: "connect"; readonly initiator: boolean; readonly isFirstTry: boolean }
  | { readonly type: "signal"; readonly signal: Signal }
  | { readonly type: "destroy" }
);

export type FromPagePeers = { readonly link: number } & (
  | { readonly type: "signal"; readonly signal: object }
  | { readonly type: "channel"; readonly channel: RTCDataChannel }
  | { readonly type: "end"; readonly error?: PlainError }
);

/** The page's half. `post` must send synchronously, and transfer the channel of a message that has one. */
export class PagePeers {
  readonly #createPeer: CreatePeer;
  readonly #post: (message: FromPagePeers) => void;
  readonly #peers = new Map<number, SimplePeer.Instance>();

  constructor(createPeer: CreatePeer, post: (message: FromPagePeers) => void) {
    this.#createPeer = createPeer;
    this.#post = post;
  }

  /** How many connections are open, or being made. */
  get size(): number {
    return this.#peers.size;
  }

  receive(message: ToPagePeers): void {
    const { link } = message;
    if (message.type === "connect") return this.#connect(link, message.initiator, message.isFirstTry);
    const peer = this.#peers.get(link);
    if (message.type === "destroy") return this.#destroy(link);
    try {
      peer?.signal(message.signal as SimplePeer.SignalData);
    } catch (error) {
      peer?.destroy(error as Error);
    }
  }

  /** Ends all connections, which their peers notice immediately. */
  destroyAll(): void {
    for (const link of this.#peers.keys()) this.#destroy(link);
  }

  #destroy(link: number): void {
    this.#peers.get(link)?.destroy();
    this.#peers.delete(link);
  }

  #connect(link: number, initiator: boolean, isFirstTry: boolean): void {
    const peer = this.#createPeer(initiator, isFirstTry) as SimplePeer.Instance;
    this.#peers.set(link, peer);
    const transfer = () => {
      const channel = channelOf(peer);
      if (!channel) return;
      // What stays in the page counts as closed, and simple-peer would end the connection for that.
      Object.assign(channel, { onopen: null, onmessage: null, onerror: null, onclose: null });
      try {
        this.#post({ type: "channel", link, channel });
      } catch (error) {
        peer.destroy(error as Error);
      }
    };
    const end = (cause?: Error) => {
      this.#peers.delete(link);
      const error = cause && toPlain(asRivuletError(cause, "connection-failed", cause.message));
      this.#post({ type: "end", link, ...(error && { error }) });
    };
    peer.on("signal", (signal) => this.#post({ type: "signal", link, signal }));
    peer.on("error", end);
    peer.on("close", () => end());
    refuseMoreChannels(peer, initiator);
    if (initiator) transfer();
    else connectionOf(peer)?.addEventListener("datachannel", transfer, { once: true });
  }
}

/** The worker's half. */
export class WorkerTransport implements Transport {
  readonly #post: (message: ToPagePeers) => void;
  readonly #links = new Map<number, ChannelLink>();
  #lastLink = 0;

  constructor(post: (message: ToPagePeers) => void) {
    this.#post = post;
  }

  readonly connect: ReturnType<typeof connector> = connector((initiator, isFirstTry) => {
    const link = ++this.#lastLink;
    const simplePeer = new ChannelLink((signal) => this.#post({ type: "signal", link, signal }));
    this.#links.set(link, simplePeer);
    simplePeer.on("close", () => {
      this.#links.delete(link);
      this.#post({ type: "destroy", link });
    });
    this.#post({ type: "connect", link, initiator, isFirstTry });
    return simplePeer;
  });

  receive(message: FromPagePeers): void {
    const link = this.#links.get(message.link);
    if (message.type === "signal") link?.emit("signal", message.signal);
    else if (message.type === "end") link?.destroy(message.error && fromPlain(message.error));
    else if (link) link.use(message.channel);
    else message.channel.close();
  }
}

/** A peer sends a hello and a few frames for each content before it hears from us. */
const MAX_EARLY_FRAMES = 256;

interface LinkEvents {
  signal: object;
  connect: undefined;
  data: unknown;
  error: Error;
  close: undefined;
}

/** Stands in for simple-peer beside its channel, so that a connection has the same rules in a worker as in a page. */
class ChannelLink extends Emitter<LinkEvents> implements PeerLink {
  _channel: RTCDataChannel | null = null;
  readonly signal: (signal: Signal) => void;
  #isDestroyed = false;

  constructor(signal: (signal: Signal) => void) {
    super();
    this.signal = signal;
  }

  use(channel: RTCDataChannel): void {
    this._channel = channel;
    channel.binaryType = "arraybuffer";
    // Chromium delivers what came during the transfer before it calls the channel open, and refuses to send until then.
    const early: unknown[] = [];
    const receive = (data: unknown) =>
      this.emit("data", data instanceof ArrayBuffer ? new Uint8Array(data) : data);
    channel.onmessage = ({ data }) => {
      if (channel.readyState !== "connecting") receive(data);
      else if (early.push(data) > MAX_EARLY_FRAMES) this.destroy(new Error("The data channel did not open."));
    };
    channel.onopen = () => {
      this.emit("connect", undefined);
      for (const data of early.splice(0)) receive(data);
    };
    channel.onerror = () => this.destroy(new Error("The data channel failed."));
    channel.onclose = () => this.destroy();
    if (channel.readyState === "open") this.emit("connect", undefined);
  }

  send(frame: Uint8Array): void {
    this._channel?.send(frame as Uint8Array<ArrayBuffer>);
  }

  destroy(error?: Error): void {
    if (this.#isDestroyed) return;
    this.#isDestroyed = true;
    queueMicrotask(() => {
      this._channel?.close();
      this._channel = null;
      if (error) this.emit("error", error);
      this.emit("close", undefined);
      this.clear();
    });
  }
}
