import { randomBytes, randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { RivuletError } from "../base/errors.ts";
import { seededRandom } from "../base/random.ts";
import { savedText } from "../base/saved-text.ts";
import { LEAST_UPLOAD_BYTES_PER_SECOND } from "../client/option-checks.ts";
import { watchNetworks } from "../platform/node/networks.ts";
import { openProxies } from "../platform/node/proxy.ts";
import { SignalingSockets } from "../platform/node/signaling-sockets.ts";
import { turnServersOf } from "../platform/node/turn.ts";
import type { NodeWebRtc } from "../platform/node/webrtc.ts";
import type { PeerPlatform } from "../platform/peer-platform.ts";
import { TrackerClient } from "../platform/tracker/client.ts";
import type { Token } from "../platform/tracker/connection.ts";
import { assignedIceServers } from "../platform/tracker/ice-servers.ts";
import { sha256 } from "./manifest-builder.ts";

/** WebRTC, signaling and the rest of the platform for a peer in Node.js. */
export interface NodePlatform extends PeerPlatform {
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
export async function openNodePlatform(): Promise<NodePlatform> {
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
  // `TrackerClient` checks its connection, or connects again at once, on this event, as it does in a browser.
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

/** The options of all commands that connect to peers, for `readArguments`. */
export const SWARM_ARGUMENTS = {
  signal: { type: "string" },
  token: { type: "string" },
  "token-file": { type: "string" },
  ice: { type: "string", multiple: true },
  relay: { type: "boolean" },
  "upload-rate": { type: "string" },
} as const;

export const SWARM_USAGE = `  --signal URL      the signaling server, ws: or wss:; also RIVULET_SIGNAL
  --token TEXT      what that server asks for; also RIVULET_TOKEN
  --token-file FILE the same from a file, which is read for each connection; also RIVULET_TOKEN_FILE
  --ice URL         a STUN or TURN server, such as stun:stun.example or turn:USER:PASSWORD@turn.example; may be repeated
  --relay           meet others through TURN servers only: none of them learns this machine's address
  --upload-rate N   upload at most N bytes per second
`;

/** These options, without the signaling server, which each command finds in its own way. */
export interface SwarmOptions {
  readonly token: Token;
  readonly iceServers: readonly RTCIceServer[];
  readonly iceTransportPolicy: "all" | "relay";
  readonly uploadBytesPerSecond: number;
}

/** @throws RivuletError `bad-option`. */
export function swarmOptions(given: {
  readonly token?: string | undefined;
  readonly "token-file"?: string | undefined;
  readonly ice?: readonly string[] | undefined;
  readonly relay?: boolean | undefined;
  readonly "upload-rate"?: string | undefined;
}): SwarmOptions {
  return {
    token: chooseToken(given.token, given["token-file"]),
    iceServers: (given.ice ?? []).map(parseIceServer),
    iceTransportPolicy: given.relay ? "relay" : "all",
    uploadBytesPerSecond: parseRate(given["upload-rate"]),
  };
}

/** Flags take precedence over the environment. */
function chooseToken(text: string | undefined, file: string | undefined): Token {
  if (text !== undefined && file !== undefined)
    throw new RivuletError("bad-option", "--token and --token-file exclude each other. Give one of them.");
  if (text !== undefined) return text;
  const path = file ?? process.env.RIVULET_TOKEN_FILE;
  if (!path) return process.env.RIVULET_TOKEN ?? "";
  // A wrong path ends the command at its start; later failures are retried.
  readToken(path);
  return () => readToken(path);
}

function readToken(path: string): string {
  let token: string;
  try {
    token = savedText(readFileSync(path)).trim();
  } catch (cause) {
    throw new RivuletError("bad-option", `The token file ${path} cannot be read.`, { cause });
  }
  if (/^\S+$/.test(token)) return token;
  throw new RivuletError("bad-option", `The token file ${path} must contain one token and nothing else.`);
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
