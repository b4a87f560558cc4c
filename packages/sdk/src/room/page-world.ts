import { MIB } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { browserWorld } from "../client/peer-world.ts";
import type { Transport } from "../engine/ports.ts";
import { webCrypto } from "../platform/secure/keys.ts";
import { webRtcSupported } from "../platform/webrtc/transport.ts";
import type { RoomWorld } from "./room.ts";

/** @throws RivuletError `insecure-context`, `unsupported-browser`. */
export function pageWorld(): RoomWorld {
  webCrypto();
  if (!webRtcSupported())
    throw new RivuletError(
      "unsupported-browser",
      "There is no WebRTC here. In a browser, turn it on; in Node, import @rivulet/sdk/room-node.",
    );
  const watching = new AbortController();
  const { signal } = watching;
  const world = browserWorld();
  return {
    ...world,
    transport: (options) => collecting(world.transport(options)),
    watch({ onEnd, onWake }) {
      globalThis.addEventListener?.("pagehide", onEnd, { signal });
      globalThis.addEventListener?.("visibilitychange", () => document.hidden || onWake(), { signal });
    },
    close: () => watching.abort(),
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
