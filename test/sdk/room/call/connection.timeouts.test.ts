import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { second } from "#sdk/base/time.ts";
import { Connection } from "#sdk/room/call/connection.ts";

/** A connection whose ICE stays in one state, with a clock that the test moves. */
function stuckIn(t: TestContext, connectionState: RTCPeerConnectionState, isPolite: boolean) {
  const events: string[] = [];
  let now = 0;
  class StuckIce {
    connectionState = connectionState;
    signalingState = "stable";
    createAnswer = async () => ({});
    setLocalDescription = async () => {};
    setRemoteDescription = async () => {};
    getTransceivers = () => [];
    getConfiguration = () => ({});
    setConfiguration = () => {};
    restartIce = () => events.push(`restart at ${now / second} s`);
  }
  Object.assign(globalThis, { RTCPeerConnection: StuckIce });
  t.after(() => Reflect.deleteProperty(globalThis, "RTCPeerConnection"));
  const connection: Connection = new Connection(1, {
    isPolite,
    configuration: () => ({}),
    signal: () => {},
    isSignaling: () => false,
    receivesStereo: () => false,
    changed: () => connection.check(now),
    source: () => assert.fail("There is no slot"),
    failed: () => events.push(`failed at ${now / second} s`),
  });
  /** Runs until the connection fails. The remote description of an ICE restart arrives at each of these seconds. */
  return async (...exchangesAt: number[]): Promise<string[]> => {
    for (; now < 100 * second && !events.at(-1)?.startsWith("failed"); now += second) {
      connection.check(now);
      if (!exchangesAt.includes(now / second)) continue;
      connection.receive({ type: isPolite ? "offer" : "answer", connection: 1, sdp: "" });
      await connection.feed();
    }
    return events;
  };
}

for (const isPolite of [true, false]) {
  describe(`the timeouts of a call's ${isPolite ? "polite" : "impolite"} side`, () => {
    it("end a connection that does not connect within 15 s", async (t) => {
      assert.deepEqual(await stuckIn(t, "connecting", isPolite)(), ["failed at 15 s"]);
    });

    it("give the last of a series of ICE restarts the full 15 s", async (t) => {
      assert.deepEqual(await stuckIn(t, "connecting", isPolite)(4, 8, 12, 14), ["failed at 29 s"]);
    });

    it("restart ICE only once, and not during the other side's restart", async (t) => {
      assert.deepEqual(await stuckIn(t, "failed", isPolite)(2, 6), ["restart at 5 s", "failed at 21 s"]);
    });
  });
}

describe("an offer on a connected call", () => {
  /** Checks at these seconds, and gives the first at which the connection is given up. */
  function givenUpAt(t: TestContext, seconds: readonly number[], deliveredAt: number): number | undefined {
    class Offering {
      connectionState = "connected";
      signalingState = "have-local-offer";
    }
    Object.assign(globalThis, { RTCPeerConnection: Offering });
    t.after(() => Reflect.deleteProperty(globalThis, "RTCPeerConnection"));
    let [now, hasFailed] = [0, false];
    const connection = new Connection(1, {
      configuration: () => ({}),
      isSignaling: () => now < deliveredAt,
      failed: () => {
        hasFailed = true;
      },
    } as never);
    return seconds.find((at) => {
      now = at;
      connection.check(at * second);
      return hasFailed;
    });
  }
  const everySecond = Array.from({ length: 100 }, (_, at) => at);

  it("has 15 s for its answer from when it reaches a page that was paused", (t) => {
    assert.equal(givenUpAt(t, everySecond, 60), 75);
  });

  it("does not time out while this page is paused", (t) => {
    assert.equal(givenUpAt(t, [0, 1, ...everySecond.slice(60)], 0), 71);
  });
});
