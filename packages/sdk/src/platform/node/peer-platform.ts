import { randomBytes, randomInt } from "node:crypto";
import { seededRandom } from "../../base/random.ts";
import type { Transport } from "../../engine/ports.ts";
import type { PeerPlatform } from "../peer-platform.ts";
import { TrackerClient } from "../tracker/client.ts";
import { assignedIceServers } from "../tracker/ice-servers.ts";
import { withoutNatTraversal } from "./local-transport.ts";
import { watchNetworks } from "./networks.ts";
import { openProxies } from "./proxy.ts";
import { sha256 } from "./sha256.ts";
import { SignalingSockets } from "./signaling-sockets.ts";
import { turnServersOf } from "./turn.ts";
import type { NodeWebRtc } from "./webrtc.ts";

/** WebRTC, signaling and the rest of the platform for a peer in Node.js. */
export interface NodePlatform extends PeerPlatform {
  readonly webRtc: NodeWebRtc;
  /** When it was opened, by `now`, ms. */
  readonly openedAt: number;
  /** Why the signaling server was not reached the last time, as the end of a sentence. */
  readonly signalingFailure: string | undefined;
  /** Why a relay-only peer cannot connect, as a sentence; undefined while no problem is known. */
  readonly relayFailure: string | undefined;
  /** Without STUN and TURN, for the peers that can reach this machine's own addresses. */
  localTransport(): Transport;
  /** Closes all connections. Those that still have something to send close a little later. */
  close(): Promise<void>;
}

/** @throws RivuletError `unsupported-browser` when WebRTC is not installed. */
export async function openNodePlatform(): Promise<NodePlatform> {
  // Loaded only here, because WebRTC is large and `manifest` does not need it.
  const [{ loadWebRtc }, { SimplePeerTransport }, { WebSocket }, connect] = await Promise.all([
    import("./webrtc.ts"),
    import("../webrtc/transport.ts"),
    import("ws"),
    openProxies(),
  ]);
  const sockets = new SignalingSockets({ WebSocket, connect });
  const webRtc = await loadWebRtc();
  const random = seededRandom(randomInt(2 ** 32));
  const ice = assignedIceServers();
  let lacksRelay = () => false;
  // `TrackerClient` checks its connection, or reconnects immediately, on this event, as it does in a browser.
  const online = new EventTarget();
  const endWatch = watchNetworks((isGone) => {
    sockets.drop(isGone);
    webRtc.drop(isGone);
    online.dispatchEvent(new Event("online"));
  });
  return {
    webRtc,
    openedAt: performance.now(),
    now: () => performance.now(),
    random,
    randomBytes: (length) => new Uint8Array(randomBytes(length)),
    hasher: sha256,
    assignedIceServers: ice.after([]),
    transport: ({ iceServers, iceTransportPolicy }) => {
      const all = ice.after(iceServers);
      lacksRelay = () => iceTransportPolicy === "relay" && turnServersOf(all()).length === 0;
      return new SimplePeerTransport({ iceServers: all, iceTransportPolicy, wrtc: webRtc.wrtc });
    },
    localTransport: () =>
      withoutNatTraversal(
        new SimplePeerTransport({ iceServers: () => [], iceTransportPolicy: "all", wrtc: webRtc.wrtc }),
      ),
    tracker: (options) =>
      new TrackerClient({
        ...options,
        WebSocket: sockets.open,
        online,
        random,
        onIceServers: ice.onIceServers,
      }),
    get signalingFailure() {
      return sockets.failure;
    },
    get relayFailure() {
      if (lacksRelay())
        return "--relay needs a TURN server, and neither --ice nor the signaling server provides one, so no peer can be reached. A signaling server provides it only to clients with a token, unless it has --turn-without-tokens.";
      const { relayFailure } = webRtc;
      return (
        relayFailure && `--relay cannot reach any peer: ${relayFailure} Pass another TURN server with --ice.`
      );
    },
    close: () => {
      endWatch();
      return webRtc.close();
    },
  };
}
