import { createSocket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { seededRandom } from "@rivulet/sdk/protocol";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { StunResponder } from "#signaling/services/stun/responder.ts";
import { launchChromium } from "../../../test/support/chromium.ts";

const DIALS = 6;
/** Begins half a keepalive interval after the dials, so that no request is near its start or end. */
const WINDOW = { afterMs: 5000, lastsMs: 30_000 };

/** What one WebRTC connection in Chromium causes, with one network interface and one STUN server. */
export interface DialCost {
  /** SDP offer, answer and ICE candidates of both ends. */
  readonly signalsPerDial: number;
  /** Of both ends. */
  readonly stunRequestsPerDial: number;
  /** Of one end, while the connection is open. */
  readonly stunKeepalivesPerMinute: number;
}

export async function measureDial(): Promise<DialCost> {
  const responder = new StunResponder(DEFAULTS, seededRandom(1));
  const socket = createSocket("udp4").bind(0, "127.0.0.1");
  let requests = 0;
  socket.on("message", (bytes, source) => {
    requests += 1;
    const { response } = responder.respond(bytes, source, performance.now());
    if (response) socket.send(response, source.port, source.address);
  });
  await once(socket, "listening");
  const chromium = await launchChromium();
  try {
    const page = await chromium.browser.newPage();
    const signals = await page.evaluate(dial, `stun:127.0.0.1:${socket.address().port}`, DIALS);
    await pause(WINDOW.afterMs);
    const atFirst = requests;
    await pause(WINDOW.lastsMs);
    return {
      signalsPerDial: signals / DIALS,
      stunRequestsPerDial: atFirst / DIALS,
      stunKeepalivesPerMinute: ((requests - atFirst) / (2 * DIALS)) * (60_000 / WINDOW.lastsMs),
    };
  } finally {
    await chromium.close();
    socket.close();
  }
}

/** Runs in the page: opens connections within it, keeps them, and returns the number of their signals. */
async function dial(urls: string, dials: number): Promise<number> {
  const kept: RTCPeerConnection[] = [];
  Reflect.set(window, "kept", kept);
  let signals = 0;
  for (let n = 0; n < dials; n++) {
    const caller = new RTCPeerConnection({ iceServers: [{ urls }] });
    const callee = new RTCPeerConnection({ iceServers: [{ urls }] });
    kept.push(caller, callee);
    const opened = new Promise((resolve) => caller.createDataChannel("").addEventListener("open", resolve));
    for (const [from, to] of [
      [caller, callee],
      [callee, caller],
    ] as const) {
      const gathered = new Promise<void>((resolve) =>
        from.addEventListener("icecandidate", ({ candidate }) => {
          if (candidate) signals += 1;
          else resolve();
        }),
      );
      await from.setLocalDescription();
      await gathered;
      await to.setRemoteDescription(from.localDescription as RTCSessionDescription);
      signals += 1;
    }
    await opened;
  }
  return signals;
}
