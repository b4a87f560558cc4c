import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { type WebSocket, WebSocketServer } from "ws";
import { startSignalingServer } from "#signaling/index.ts";
import { THIRD_PARTY } from "#test/support/third-party/packages.ts";

export const LIBRARIES = ["rivulet", "trystero", "peerjs"] as const;
export type Library = (typeof LIBRARIES)[number];

interface RunningServer {
  readonly port: number;
  close(): unknown;
}

/** What a page imports. */
export const MODULES: Readonly<Record<Library, string>> = {
  rivulet: "#sdk/room/index.ts",
  trystero: fileURLToPath(new URL("@trystero-p2p/core/dist/index.mjs", THIRD_PARTY)),
  peerjs: fileURLToPath(new URL("peerjs/dist/bundler.mjs", THIRD_PARTY)),
};

export const SERVERS: Readonly<Record<Library, () => Promise<RunningServer>>> = {
  rivulet: () => startSignalingServer({ port: 0, logLevel: "warn" }),
  trystero: startTopicRelay,
  peerjs: startPeerServer,
};

/** The relay that trystero's README describes under "Write your own strategy". */
async function startTopicRelay(): Promise<RunningServer> {
  const server = new WebSocketServer({ port: 0, host: "127.0.0.1" });
  const subscribers = new Map<string, WebSocket[]>();
  server.on("connection", (socket) =>
    socket.on("message", (data) => {
      const { type, topic, payload } = JSON.parse(String(data));
      const sockets = subscribers.get(topic) ?? [];
      if (type === "subscribe") subscribers.set(topic, [...sockets, socket]);
      else for (const each of sockets) each.send(JSON.stringify({ topic, payload }));
    }),
  );
  await once(server, "listening");
  return { port: (server.address() as AddressInfo).port, close: () => server.close() };
}

async function startPeerServer(): Promise<RunningServer> {
  const { PeerServer } = await import(new URL("peer/dist/module.mjs", THIRD_PARTY).href);
  const server = await new Promise<Server>((resolve) =>
    PeerServer({ host: "127.0.0.1", port: 0, allow_discovery: true }, resolve),
  );
  return { port: (server.address() as AddressInfo).port, close: () => server.close() };
}
