import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { Connection } from "#sdk/room/call/connection.ts";

const FIREFOX = "o=mozilla...THIS_IS_SDPARTA-99.0 1 0 IN IP4 0.0.0.0";
const CHROMIUM = "o=- 1 2 IN IP4 127.0.0.1";

/** A negotiated connection, and what it does to the browser's and tells its owner. */
function negotiated(t: TestContext, { isPolite = false, sdp = CHROMIUM } = {}) {
  const log: string[] = [];
  const rtc = {
    connectionState: "connecting",
    signalingState: "stable",
    localDescription: { sdp },
    remoteDescription: { sdp: "a=ice-ufrag:old" },
    onnegotiationneeded() {},
    createOffer: async () => ({ sdp }),
    createAnswer: async () => ({ sdp }),
    setLocalDescription: async ({ type }: RTCSessionDescriptionInit) => log.push(`local ${type}`),
    setRemoteDescription: async ({ type }: RTCSessionDescriptionInit) => log.push(`remote ${type}`),
    restartIce: () => log.push("restart"),
    getTransceivers: () => [],
    getConfiguration: () => ({}),
    setConfiguration() {},
  };
  Object.assign(globalThis, { RTCPeerConnection: new Proxy(Object, { construct: () => rtc }) });
  t.after(() => Reflect.deleteProperty(globalThis, "RTCPeerConnection"));
  const connection = new Connection(1, {
    isPolite,
    configuration: () => ({}),
    signal: ({ type }) => log.push(`send ${type}`),
    isSignaling: () => false,
    receivesStereo: () => false,
    changed: () => {},
    source: () => assert.fail("There is no slot"),
    failed: () => log.push("failed"),
  });
  return {
    rtc,
    /** Returns the log. */
    async receive(type: "offer" | "answer", ufrag: string): Promise<string[]> {
      connection.receive({ type, connection: 1, sdp: `a=ice-ufrag:${ufrag}` });
      await connection.feed();
      return log;
    },
    /** Returns the log. */
    goThrough(...states: RTCPeerConnectionState[]): string[] {
      for (const state of states) {
        rtc.connectionState = state;
        connection.check(0);
      }
      return log;
    },
  };
}

describe("a call's impolite side, which keeps the controlling ICE role,", () => {
  it("replies to an offer with its own", async (t) => {
    assert.deepEqual(await negotiated(t).receive("offer", "old"), ["local offer", "send offer"]);
  });

  it("replies to an ICE restart with its own", async (t) => {
    assert.deepEqual(await negotiated(t).receive("offer", "new"), ["restart"]);
  });
});

describe("a call's polite side", () => {
  it("gives way to a crossing offer without a rollback", async (t) => {
    const { rtc, receive } = negotiated(t, { isPolite: true });
    rtc.onnegotiationneeded();
    assert.deepEqual(await receive("offer", "new"), [
      "send offer",
      "remote offer",
      "local answer",
      "send answer",
    ]);
  });
});

describe("a call's connection whose ICE has failed", () => {
  it("is given up immediately in Firefox, whose media would stay frozen", (t) => {
    assert.deepEqual(negotiated(t, { sdp: FIREFOX }).goThrough("connected", "failed"), ["failed"]);
  });

  it("is kept for a restart in Chromium, and in Firefox if it never connected", (t) => {
    assert.deepEqual(negotiated(t).goThrough("connected", "failed"), []);
    assert.deepEqual(negotiated(t, { sdp: FIREFOX }).goThrough("connecting", "failed"), []);
  });
});
