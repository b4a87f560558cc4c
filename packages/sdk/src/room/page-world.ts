import { MIB } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import type { PeerId } from "../base/ids.ts";
import { browserWorld } from "../client/peer-world.ts";
import type { ConnectionEvents, Transport } from "../engine/ports.ts";
import { webCrypto } from "../platform/secure/keys.ts";
import { reuseSocket } from "../platform/tracker/connection.ts";
import { dialEarly } from "../platform/tracker/early-dial.ts";
import { webRtcSupported } from "../platform/webrtc/transport.ts";
import type { RoomServers } from "./api.ts";
import type { RoomWorld } from "./room.ts";

/** @throws RivuletError `insecure-context`, `unsupported-browser`. */
export function pageWorld(servers: RoomServers): RoomWorld {
  webCrypto();
  if (!webRtcSupported())
    throw new RivuletError(
      "unsupported-browser",
      "There is no WebRTC here. In a browser, turn it on; in Node, import @rivulet/sdk/room-node.",
    );
  const watching = new AbortController();
  const { signal } = watching;
  const world = browserWorld();
  // Both take longer than the keys, which are made meanwhile.
  const socket = dialEarly(servers);
  const transport = withEarlyOffer(
    collecting(world.transport(servers)),
    () => world.assignedIceServers?.().length === 0,
  );
  return {
    ...world,
    transport: () => transport,
    tracker: (options) =>
      world.tracker({ ...options, ...(socket && { WebSocket: reuseSocket(socket, WebSocket) }) }),
    watch({ onEnd, onWake }) {
      globalThis.addEventListener?.("pagehide", onEnd, { signal });
      globalThis.addEventListener?.("visibilitychange", () => document.hidden || onWake(), { signal });
    },
    close() {
      watching.abort();
      socket?.close();
      transport.close();
    },
  };
}

/** Makes the first offer before it is known for whom. Where it is of no use, it has at least started the browser's WebRTC. */
function withEarlyOffer(
  transport: Transport,
  hasAllIceServers: () => boolean,
): Transport & { close(): void } {
  const signals: object[] = [];
  const close = () => {
    spare?.close();
    spare = undefined;
  };
  // Nothing else happens to a connection that has no answer.
  const events = {
    onSignal: (_, signal) => void signals.push(signal),
    onClose: close,
  } as Partial<ConnectionEvents> as ConnectionEvents;
  let spare: ReturnType<Transport["connect"]> | undefined = transport.connect({
    peer: "" as PeerId,
    initiator: true,
    events,
  });
  return {
    close,
    connect(options) {
      const taken = spare;
      if (!taken || !options.initiator || !hasAllIceServers()) return transport.connect(options);
      spare = undefined;
      Object.assign(events, options.events);
      for (const signal of signals) queueMicrotask(() => events.onSignal(taken, signal));
      return taken;
    },
  };
}

let connectionsMade = 0;

/**
 * Chromium refuses a page's 500th connection, and counts closed ones until they are collected as garbage. They are too
 * small to cause that, but a large buffer does. One that is never written takes no real memory.
 */
function collecting(transport: Transport): Transport {
  return {
    connect(options) {
      // A promise keeps minifiers from dropping the buffer, and a device that refuses it from failing.
      if (++connectionsMade % 100 === 0)
        new Promise((resolve) => resolve(new ArrayBuffer(256 * MIB))).catch(() => undefined);
      return transport.connect(options);
    },
  };
}
