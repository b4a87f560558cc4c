import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { Connection, ConnectionEvents } from "../../engine/ports.ts";
import { hostAndPort, nodeIdOf } from "../../overlay/address.ts";
import type { Dialler, NodeId, SuperPeerAddress } from "../../overlay/ports.ts";
import { countConnection } from "../webrtc/connection-limit.ts";
import type { ConnectOptions } from "../webrtc/peer-connection.ts";
import { connectionOf } from "../webrtc/peer-connection.ts";
import type { PeerSignal } from "../webrtc/signal.ts";
import type { SimplePeerOptions } from "../webrtc/transport.ts";
import { ScreenedConnection } from "./connection.ts";
import { answerFrom, readDescription } from "./description.ts";

export type DiallerOptions = Pick<SimplePeerOptions, "iceServers" | "iceTransportPolicy">;

/** A screen on a wall may show one page for longer than the default of 30 days. */
const KEY = { name: "ECDSA", namedCurve: "P-256", expires: 365 * 24 * 3600 * second };

/**
 * A super peer that was reached and has not finished the handshake after this long is dialled once more. libdatachannel
 * 0.24.5 drops about one in 2,000 handshakes whose first packet arrives before it has started DTLS, as a page's does.
 */
const HANDSHAKE_MS = 4 * second;

/**
 * A page's endpoint, with a certificate for this visit.
 * @throws RivuletError `unsupported-browser`.
 */
export async function openDialler({ iceServers, iceTransportPolicy }: DiallerOptions): Promise<Dialler> {
  const { certificates, nodeId } = await makeCertificate().catch((cause: unknown) => {
    throw new RivuletError("unsupported-browser", "This browser has no WebRTC, or it is turned off.", {
      cause,
    });
  });
  const connect = (options: ConnectOptions): ScreenedConnection => {
    countConnection();
    return new ScreenedConnection({
      ...options,
      config: { iceServers: iceServers(), iceTransportPolicy, certificates },
      screen(signal) {
        if (signal.type !== "candidate") readDescription(signal.sdp, options.peer);
        return signal;
      },
    });
  };

  return { nodeId, connect, dial };

  function dial(address: SuperPeerAddress, events: ConnectionEvents): Connection {
    const peer = nodeIdOf(address);
    let attempt = dialOnce(true);
    const connection: Connection = {
      peer,
      get bufferedBytes() {
        return attempt.bufferedBytes;
      },
      send: (frame) => attempt.send(frame),
      close: () => attempt.close(),
    };
    return connection;

    function dialOnce(mayRetry: boolean): Connection {
      let hasOpened = false;
      let isRejected = false;
      const failure = (cause: unknown) =>
        isRejected ? untrusted(address) : unreachable(address, iceTransportPolicy, cause);
      const inner = connect({
        peer,
        initiator: true,
        events: {
          onSignal(_, signal: PeerSignal) {
            if (signal.type === "offer")
              inner.signal({ type: "answer", sdp: answerFrom(address, readDescription(signal.sdp)) });
          },
          onOpen() {
            hasOpened = true;
            events.onOpen(connection);
          },
          onFrame: (_, frame) => events.onFrame(connection, frame),
          onWritable: () => events.onWritable(connection),
          onClose: (_, cause) => events.onClose(connection, hasOpened ? cause : failure(cause)),
        },
      });
      const { simplePeer } = inner;
      const rtc = connectionOf(simplePeer);
      const destroy = simplePeer.destroy.bind(simplePeer);
      // By the time that simple-peer reports the end, every state is "closed".
      simplePeer.destroy = (error) => {
        // ICE has connected, so it is the DTLS handshake that failed.
        isRejected ||= rtc?.iceConnectionState === "connected" && rtc.connectionState === "failed";
        return destroy(error);
      };
      rtc?.addEventListener("iceconnectionstatechange", () => {
        if (rtc.iceConnectionState !== "connected" || !mayRetry) return;
        setTimeout(() => {
          if (hasOpened || simplePeer.destroyed) return;
          attempt.close();
          attempt = dialOnce(false);
        }, HANDSHAKE_MS);
      });
      return inner;
    }
  }
}

async function makeCertificate(): Promise<{ certificates: RTCCertificate[]; nodeId: NodeId }> {
  const certificates = [await RTCPeerConnection.generateCertificate(KEY)];
  // Not every browser has `getFingerprints`. An offer that is never set sends nothing.
  const connection = new RTCPeerConnection({ certificates });
  try {
    connection.createDataChannel("");
    const { sdp = "" } = await connection.createOffer();
    return { certificates, nodeId: nodeIdOf(readDescription(sdp)) };
  } finally {
    connection.close();
  }
}

function untrusted(address: SuperPeerAddress): RivuletError {
  return new RivuletError(
    "peer-untrusted",
    `The super peer at ${hostAndPort(address)} has another certificate than the one in its address: copy the address that \`rivulet seed\` prints now.`,
  );
}

function unreachable(address: SuperPeerAddress, policy: RTCIceTransportPolicy, cause: unknown): RivuletError {
  const obstacle = policy === "relay" ? "no TURN server relays to it" : "UDP is blocked";
  return new RivuletError(
    "connection-failed",
    `The super peer at ${hostAndPort(address)} does not respond: it is not running, its address has changed, or ${obstacle}.`,
    { cause },
  );
}
