import { createSocket } from "node:dgram";
import { once } from "node:events";
import { isIPv6 } from "node:net";
import type { IceUdpMuxRequest, RtcConfig } from "node-datachannel";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { ConnectionEvents } from "../../engine/ports.ts";
import { nodeIdOf } from "../../overlay/address.ts";
import type { Listener, SuperPeerAddress } from "../../overlay/ports.ts";
import { type NativeConnection, withMethods } from "../node/ordered-messages.ts";
import type { NodeWebRtc } from "../node/webrtc.ts";
import { connectionOf } from "../webrtc/peer-connection.ts";
import { Admission } from "./admission.ts";
import type { Certificate } from "./certificate.ts";
import { ScreenedConnection } from "./connection.ts";
import { offerIn, writeDescription } from "./description.ts";
import { SignaledConnection } from "./signaled.ts";

export interface ListenerOptions {
  readonly certificate: Certificate;
  /** The UDP port; 0 takes a free one. */
  readonly port: number;
  /** One IP address of this machine; by default all. */
  readonly host?: string | undefined;
  /** Where pages reach it. The port is by default the one that it listens on. */
  readonly publicHost: string;
  readonly publicPort?: number | undefined;
}

export interface UdpListener extends Listener {
  readonly address: SuperPeerAddress;
  /** On this machine. */
  readonly port: number;
  /** Takes no more dials. The port is free when its connections are closed too. */
  close(): void;
}

/**
 * A sender's address may be forged, and ICE repeats its connectivity check to it for as long as the connection lives.
 * The proof takes the page's next request, and Firefox sends its last two 3.2 s apart.
 */
const PROVE_ADDRESS_MS = 5 * second;

/** @throws RivuletError `connection-failed` when the port cannot be bound. */
export async function openListener(webRtc: NodeWebRtc, options: ListenerOptions): Promise<UdpListener> {
  const { IceUdpMuxListener, PeerConnection } = await import("node-datachannel");
  const { certificate, host } = options;
  const { port, socket } = await tryPort(options)
    .then((port) => ({ port, socket: new IceUdpMuxListener(port, host) }))
    .catch((cause: NodeJS.ErrnoException) => {
      const advice = ADVICE[cause.code ?? ""] ?? `${cause.message}. Choose another`;
      throw new RivuletError("connection-failed", `UDP port ${options.port} cannot be opened: ${advice}.`, {
        cause,
      });
    });
  const address = {
    host: options.publicHost,
    port: options.publicPort ?? port,
    certificate: certificate.hash,
  };
  // In place of a file's name the binding also takes its contents.
  const own: RtcConfig = {
    iceServers: [],
    certificatePemFile: certificate.certificatePem,
    keyPemFile: certificate.keyPem,
    ...(host && { bindAddress: host }),
  };
  const listening = { ...own, enableIceUdpMux: true, portRangeBegin: port, portRangeEnd: port };
  const signaled = {
    address,
    onListeningPort: webRtc.wrtcWith(() => new PeerConnection("rivulet", listening)),
    onOwnPort: webRtc.wrtcWith(() => new PeerConnection("rivulet", own)),
  };
  const admission = new Admission();
  let accepting: ConnectionEvents | undefined;

  const take = ({ localUfrag: name, ufrag, host: from }: IceUdpMuxRequest): void => {
    const events = accepting;
    const offer = offerIn(name, ufrag);
    if (!events || !offer || !admission.admits(name, from, performance.now())) return;
    let hasOpened = false;
    const connection = new ScreenedConnection({
      peer: nodeIdOf(offer),
      initiator: false,
      config: { iceServers: [] },
      wrtc: webRtc.wrtcWith(() =>
        answeringAs(name, new PeerConnection("rivulet", { ...listening, disableAutoNegotiation: true })),
      ),
      screen: (signal) => signal,
      events: {
        onSignal: () => {},
        onOpen() {
          if (!accepting) return connection.close();
          hasOpened = true;
          admission.opened(name);
          events.onOpen(connection);
        },
        onFrame: (_, frame) => events.onFrame(connection, frame),
        onWritable: () => events.onWritable(connection),
        onClose: (_, error) => hasOpened && events.onClose(connection, error),
      },
    });
    // The offer has no candidate, so that a single packet gets no response. The page's next one shows the way.
    connection.signal({ type: "offer", sdp: writeDescription(offer) });
    setTimeout(() => {
      if (hasOpened || connectionOf(connection.simplePeer)?.iceConnectionState === "connected") return;
      connection.close();
      admission.forget(name);
    }, PROVE_ADDRESS_MS).unref();
  };
  socket.onUnhandledStunRequest(take);

  return {
    address,
    port,
    nodeId: nodeIdOf(address),
    connect: (options) => new SignaledConnection({ ...options, ...signaled, nodeId: options.peer }),
    swarm: { connect: (options) => new SignaledConnection({ ...options, ...signaled, nodeId: undefined }) },
    accept(events) {
      accepting = events;
    },
    close() {
      accepting = undefined;
      socket.stop();
    },
  };
}

/** @param name must have passed `offerIn`: an invalid one ends the process. */
function answeringAs(name: string, native: NativeConnection): NativeConnection {
  return withMethods(native, {
    setRemoteDescription(sdp: string) {
      native.setRemoteDescription(sdp, "offer");
      native.setLocalDescription("answer", { iceUfrag: name, icePwd: name });
    },
  });
}

const ADVICE: Readonly<Record<string, string>> = {
  EADDRINUSE: "another program is using it. Stop that program, or choose another port",
  EACCES: "permission denied. Choose one above 1023",
  EADDRNOTAVAIL:
    "this machine does not have that address. A NAT's public address belongs in --public-address",
};

/** The binding neither says why it cannot bind a port, nor finds a free one. */
async function tryPort({ port, host }: ListenerOptions): Promise<number> {
  await using socket = createSocket(host && isIPv6(host) ? "udp6" : "udp4");
  await once(socket.bind(port, host), "listening");
  return socket.address().port;
}
