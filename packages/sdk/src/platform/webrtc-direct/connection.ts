import type SimplePeer from "simple-peer";
import type { ConnectOptions } from "../webrtc/peer-connection.ts";
import { SimplePeerConnection } from "../webrtc/peer-connection.ts";
import { type PeerSignal, readPeerSignal } from "../webrtc/signal.ts";
import { createSimplePeer, type PeerOptions } from "../webrtc/simple-peer.ts";

/** Returns what is used of a signal, if anything. The `RivuletError` that it throws ends the connection. */
type Screen = (signal: PeerSignal) => PeerSignal | undefined;

interface ScreenedOptions extends ConnectOptions, PeerOptions {
  readonly screen: Screen;
}

/** A connection whose signals are relayed by untrusted peers. */
export class ScreenedConnection extends SimplePeerConnection {
  readonly simplePeer: SimplePeer.Instance;
  readonly #screen: Screen;

  constructor({ peer, initiator, events, screen, ...options }: ScreenedOptions) {
    const simplePeer = createSimplePeer({ ...options, initiator });
    super(simplePeer, { peer, initiator, events });
    this.simplePeer = simplePeer;
    this.#screen = screen;
  }

  override signal(signal: object): void {
    try {
      const screened = this.#screen(readPeerSignal(signal));
      if (screened) super.signal(screened);
    } catch (error) {
      this.simplePeer.destroy(error as Error);
    }
  }
}
