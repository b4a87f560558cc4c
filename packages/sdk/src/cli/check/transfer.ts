import { randomBytes } from "node:crypto";
import { equalBytes } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { CONTENT_ID_BYTES, DIAL_ID_BYTES, parseContentId, parseDialId } from "../../base/ids.ts";
import { MIN_PIECE_BYTES } from "../../content/limits.ts";
import { syncSha256 } from "../../platform/node/peer-platform.ts";
import type { NodeWebRtc } from "../../platform/node/webrtc.ts";
import type { ServerMessage } from "../../protocol/signaling/index.ts";
import { type Finding, failed, ok, skipped, stop, warning } from "./checklist.ts";
import type { IceUrl } from "./ice.ts";
import { whyNotConnected } from "./signaling.ts";
import { connect, type SignalingSocket, type SignalingTarget } from "./signaling-socket.ts";

/** How often the receiver announces again while the seeder is not listed. */
const ANNOUNCES = 5;

const SHARE_STATE =
  "If several signaling processes run, connect them with --redis-url. Otherwise see the server's log.";

/**
 * Sends a piece from one peer to another. They meet in a swarm with a random id, so no visitor is involved.
 * @param relays the only path between the peers; without any they connect directly
 */
export async function checkTransfer(
  target: SignalingTarget,
  relays: readonly IceUrl[] = [],
): Promise<Finding> {
  const webRtc = await openWebRtc();
  const handshakes = await Promise.all([connect(target, false), connect(target, false)]);
  const [seeder, receiver] = handshakes.map((one) => (one.outcome === "welcomed" ? one.socket : undefined));
  try {
    if (seeder && receiver)
      return await transfer({ seeder, receiver, relays, webRtc, timeoutMs: target.http.timeoutMs });
    if (
      handshakes.some(
        (one) => one.outcome === "refused" && one.error.code === "too-many-connections-with-token",
      )
    )
      return skipped("The token's connection limit leaves no room for two peers.");
    return handshakes.map((one) => whyNotConnected(target.url, one)).find(Boolean) as Finding;
  } finally {
    seeder?.close();
    receiver?.close();
    await webRtc.close();
  }
}

async function openWebRtc(): Promise<NodeWebRtc> {
  try {
    return await (await import("../../platform/node/webrtc.ts")).loadWebRtc();
  } catch (error) {
    if (!(error instanceof RivuletError)) throw error;
    return stop(
      warning("Not tried, because WebRTC is not installed here.", "Run npm install node-datachannel."),
    );
  }
}

interface Transfer {
  readonly seeder: SignalingSocket;
  readonly receiver: SignalingSocket;
  readonly relays: readonly IceUrl[];
  readonly webRtc: NodeWebRtc;
  readonly timeoutMs: number;
}

async function transfer({ seeder, receiver, relays, webRtc, timeoutMs }: Transfer): Promise<Finding> {
  const { SimplePeerTransport } = await import("../../platform/webrtc/transport.ts");
  const isRelayed = relays.length > 0;
  const path = isRelayed ? "through TURN" : "directly";
  const transport = new SimplePeerTransport({
    iceServers: () => [...relays],
    iceTransportPolicy: isRelayed ? "relay" : "all",
    wrtc: webRtc.wrtc,
    lingerMs: 0,
  });
  const content = parseContentId(randomBytes(CONTENT_ID_BYTES).toString("hex"));
  const dial = parseDialId(randomBytes(DIAL_ID_BYTES).toString("hex"));
  const piece = randomBytes(MIN_PIECE_BYTES);
  const hash = syncSha256(piece);
  const connections = new Map<SignalingSocket, ReturnType<typeof transport.connect>>();
  /** The sockets that got a signal from the other peer. */
  const signaled = new Set<SignalingSocket>();
  const timers: ReturnType<typeof setTimeout>[] = [];

  const whyStuck = (): Finding => {
    if (connections.size === 0)
      return failed("The server does not list two peers of one swarm to each other.", SHARE_STATE);
    if (signaled.size < 2)
      return failed("The server does not forward offers and answers between peers.", SHARE_STATE);
    return isRelayed
      ? failed(
          "Two peers did not connect through TURN.",
          "Open coturn's UDP ports from min-port to max-port, and check external-ip and denied-peer-ip.",
        )
      : warning(
          "Signaling works, but two peers on this machine did not connect.",
          "Allow UDP on this machine.",
        );
  };

  const finding = await new Promise<Finding>((resolve) => {
    const open = (own: SignalingSocket, other: SignalingSocket) =>
      transport.connect({
        peer: other.peer,
        initiator: own === receiver,
        events: {
          onSignal: (_, signal) =>
            own.send({ type: "introduce", to: other.peer, content, dial, signal: { ...signal } }),
          // The first frame is the request.
          onOpen: (connection) => void (own === receiver && connection.send(Uint8Array.of(0))),
          onFrame: (connection, frame) => {
            if (own === seeder) connection.send(piece);
            else if (!equalBytes(syncSha256(frame), hash))
              resolve(failed("The piece arrived with another hash."));
            else resolve(ok(`Two peers met through the server, and one verified a piece sent ${path}.`));
          },
          onWritable: () => {},
          onClose: () => resolve(whyStuck()),
        },
      });
    const join = (socket: SignalingSocket) =>
      socket.send({
        type: "announce",
        content,
        want: socket === receiver ? 1 : 0,
        complete: socket === seeder,
      });
    const receive = (own: SignalingSocket, message: ServerMessage | undefined) => {
      if (!message)
        resolve(
          failed("The WebSocket closed during signaling.", "See the logs of the server and its proxy."),
        );
      else if (message.type === "error")
        resolve(
          message.code === "content-not-allowed"
            ? skipped("The token allows no test swarm. Pass a --token without contents and streams.")
            : failed(`The server refused (${message.code}): ${message.message}`, SHARE_STATE),
        );
      else if (message.type === "introduce") {
        signaled.add(own);
        connections.get(own)?.signal(message.signal);
      } else if (message.type !== "peers" || connections.size > 0) return;
      else if (own === seeder) join(receiver);
      else if (message.peers.some(({ peer }) => peer === seeder.peer))
        connections.set(seeder, open(seeder, receiver)).set(receiver, open(receiver, seeder));
      // Another process of a cluster learns of the seeder a moment later.
      else if (timers.length <= ANNOUNCES)
        timers.push(setTimeout(() => join(receiver), timeoutMs / (2 * ANNOUNCES)));
    };
    timers.push(setTimeout(() => resolve(whyStuck()), timeoutMs));
    for (const socket of [seeder, receiver]) socket.listen((message) => receive(socket, message));
    join(seeder);
  });
  for (const timer of timers) clearTimeout(timer);
  for (const connection of connections.values()) connection.close();
  return finding;
}
