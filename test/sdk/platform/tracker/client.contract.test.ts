import { WebSocket } from "ws";
import { seededRandom } from "#sdk/base/random.ts";
import { createIdentity, webCryptoSha256 } from "#sdk/platform/crypto.ts";
import { TrackerClient } from "#sdk/platform/tracker/client.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { TrackerLog, trackerContract } from "#test/contracts/tracker.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";

trackerContract("TrackerSocket and the signaling server", async () => {
  const server = await startSignalingServer({ port: 0 }, { logger: SILENT_LOGGER });
  const sockets = new Set<WebSocket>();
  const trackers = new Set<TrackerClient>();
  class WatchedWebSocket extends WebSocket {
    constructor(url: string) {
      super(url);
      sockets.add(this);
    }
  }
  return {
    join: async () => {
      const identity = await createIdentity(webCryptoSha256(), (length) =>
        crypto.getRandomValues(new Uint8Array(length)),
      );
      const log = new TrackerLog();
      const tracker = new TrackerClient({
        url: server.url,
        token: "",
        onIceServers: () => {},
        ...identity,
        events: log,
        random: seededRandom(1),
        WebSocket: WatchedWebSocket,
        minDelayMs: 1,
      });
      trackers.add(tracker);
      return { peer: identity.peer, tracker, log };
    },
    breakLinks: () => {
      for (const socket of sockets) socket.terminate();
      sockets.clear();
    },
    dispose: async () => {
      for (const tracker of trackers) tracker.close();
      await server.close();
    },
  };
});
