import { RivuletError } from "../base/errors.ts";
import { listen } from "../platform/abort.ts";
import { browserPlatform } from "../platform/peer-platform.ts";
import { webCrypto } from "../platform/secure/keys.ts";
import { webRtcSupported } from "../platform/webrtc/support.ts";
import type { RoomPlatform } from "./room.ts";

/** @throws RivuletError `insecure-context`, `unsupported-browser`. */
export function pagePlatform(): RoomPlatform {
  webCrypto();
  if (!webRtcSupported())
    throw new RivuletError(
      "unsupported-browser",
      "There is no WebRTC here. In a browser, turn it on; in Node, import @rivulet/sdk/room-node.",
    );
  const watching = new AbortController();
  const { signal } = watching;
  return {
    ...browserPlatform(),
    watch({ onEnd, onWake }) {
      listen(globalThis, "pagehide", onEnd, { until: signal });
      listen(globalThis, "visibilitychange", () => document.hidden || onWake(), { until: signal });
    },
    close: () => watching.abort(),
  };
}
