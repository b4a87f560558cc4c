import { randomBytes, randomInt } from "node:crypto";
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { RivuletError } from "../base/errors.ts";
import { seededRandom } from "../base/random.ts";
import { second } from "../base/time.ts";
import { LEAST_UPLOAD_BYTES_PER_SECOND } from "../client/option-checks.ts";
import { openProxies } from "../platform/node/proxy.ts";
import { SignalingSockets } from "../platform/node/signaling-sockets.ts";
import { turnServersOf } from "../platform/node/turn.ts";
import type { NodeWebRtc } from "../platform/node/webrtc.ts";
import { TrackerClient } from "../platform/tracker/client.ts";
import { assignedIceServers } from "../platform/tracker/ice-servers.ts";
import type { ShareWorld } from "../share/transfer/share.ts";
import { sha256 } from "./manifest-builder.ts";

/** WebRTC, signaling and the rest of the platform for a peer in Node.js. */
export interface NodeWorld extends ShareWorld {
  readonly webRtc: NodeWebRtc;
  /** By its own clock, ms. */
  readonly openedAt: number;
  /** Why the signaling server was not reached the last time, as the end of a sentence. */
  readonly signalingFailure: string | undefined;
  /** Why a peer that may only use relays reaches nobody, as a sentence; undefined while no problem is known. */
  readonly relayFailure: string | undefined;
  /** Closes all connections. Those that still have something to send close a little later. */
  close(): Promise<void>;
}

/** @throws RivuletError `unsupported-browser` when WebRTC is not installed. */
export async function openNodeWorld(): Promise<NodeWorld> {
  // Loaded only here, because WebRTC is large and `manifest` does not need it.
  const [{ loadWebRtc }, { SimplePeerTransport }, { WebSocket }, connect] = await Promise.all([
    import("../platform/node/webrtc.ts"),
    import("../platform/webrtc/transport.ts"),
    import("ws"),
    openProxies(),
  ]);
  const sockets = new SignalingSockets({ WebSocket, connect });
  const webRtc = await loadWebRtc();
  const random = seededRandom(randomInt(2 ** 32));
  const ice = assignedIceServers();
  let lacksRelay = () => false;
  // `TrackerClient` connects again at once on this event, as it does in a browser.
  const online = new EventTarget();
  const endWatch = watchNetworks({
    onLeft: () => {
      sockets.drop();
      webRtc.drop();
    },
    onJoined: () => online.dispatchEvent(new Event("online")),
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
        return "--relay needs a TURN server, and neither --ice nor the signaling server names one: nobody can be reached.";
      const { relayFailure } = webRtc;
      return relayFailure && `--relay reaches nobody: ${relayFailure} Give another by --ice.`;
    },
    close: () => {
      endWatch();
      return webRtc.close();
    },
  };
}

const NETWORK_CHECK_INTERVAL_MS = 1 * second;

/**
 * Watches which networks this machine is in, for example when it changes from Wi-Fi to a cable.
 * @returns a function that ends this
 */
export function watchNetworks(
  events: {
    /** Connections from an address in that network are dead, but nothing reports it. */
    onLeft(): void;
    onJoined(): void;
  },
  interfaces = networkInterfaces,
): () => void {
  let before = networksOf(interfaces());
  const timer = setInterval(() => {
    const now = networksOf(interfaces());
    const hasLeft = [...before].some((network) => !now.has(network));
    const hasJoined = [...now].some((network) => !before.has(network));
    before = now;
    if (hasLeft) events.onLeft();
    if (hasJoined) events.onJoined();
  }, NETWORK_CHECK_INTERVAL_MS);
  timer.unref();
  return () => clearInterval(timer);
}

function networksOf(interfaces: NodeJS.Dict<NetworkInterfaceInfo[]>): ReadonlySet<string> {
  const external = Object.values(interfaces)
    .flatMap((infos) => infos ?? [])
    .filter(({ internal, address }) => !internal && !address.startsWith("fe80:"));
  // Of an IPv6 address only the network's half, because the other half changes every day.
  return new Set(
    external.map(({ family, address }) =>
      family === "IPv6" ? address.split(":").slice(0, 4).join(":") : address,
    ),
  );
}

/** The options of all commands that connect to peers, for `readArguments`. */
export const SWARM_ARGUMENTS = {
  signal: { type: "string" },
  token: { type: "string" },
  ice: { type: "string", multiple: true },
  relay: { type: "boolean" },
  "upload-rate": { type: "string" },
} as const;

export const SWARM_USAGE = `  --signal URL      the signaling server, ws: or wss:; also RIVULET_SIGNAL
  --token TEXT      what that server asks for; also RIVULET_TOKEN
  --ice URL         a STUN or TURN server, such as stun:stun.example or turn:USER:PASSWORD@turn.example; may be repeated
  --relay           meet others through TURN servers only: none of them learns this machine's address
  --upload-rate N   upload at most N bytes per second
`;

/** These options, without the signaling server, which each command finds in its own way. */
export interface SwarmOptions {
  readonly token: string;
  readonly iceServers: readonly RTCIceServer[];
  readonly iceTransportPolicy: "all" | "relay";
  readonly uploadBytesPerSecond: number;
}

/** @throws RivuletError `bad-option`. */
export function swarmOptions(given: {
  readonly token?: string | undefined;
  readonly ice?: readonly string[] | undefined;
  readonly relay?: boolean | undefined;
  readonly "upload-rate"?: string | undefined;
}): SwarmOptions {
  return {
    token: given.token ?? process.env.RIVULET_TOKEN ?? "",
    iceServers: (given.ice ?? []).map(parseIceServer),
    iceTransportPolicy: given.relay ? "relay" : "all",
    uploadBytesPerSecond: parseRate(given["upload-rate"]),
  };
}

/** Reads `turn:user:password@host:port?transport=udp`, the form that command-line TURN clients use. */
function parseIceServer(text: string): RTCIceServer {
  const parts = /^(stuns?|turns?):(?:([^:@]+):([^@]+)@)?([^@\s]+)$/i.exec(text);
  if (!parts)
    throw new RivuletError(
      "bad-option",
      `--ice must be such as stun:stun.example or turn:USER:PASSWORD@turn.example, not "${text}".`,
    );
  const [, scheme, username, credential, host] = parts;
  const urls = `${scheme}:${host}`;
  return username === undefined || credential === undefined ? { urls } : { urls, username, credential };
}

function parseRate(text: string | undefined): number {
  if (text === undefined) return Number.POSITIVE_INFINITY;
  const rate = /^\d{1,12}$/.test(text) ? Number(text) : 0;
  if (rate >= LEAST_UPLOAD_BYTES_PER_SECOND) return rate;
  throw new RivuletError(
    "bad-option",
    `--upload-rate must be a whole number of at least ${LEAST_UPLOAD_BYTES_PER_SECOND}, bytes per second, not "${text}".`,
  );
}

/**
 * Checks the URL of a signaling server.
 * @param from names its origin in the error message
 * @throws RivuletError `bad-option`.
 */
export function parseSignal(text: string, from: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url && /^wss?:$/.test(url.protocol)) return url.href;
  throw new RivuletError("bad-option", `${from} must be a ws: or wss: URL, not "${text}".`);
}
