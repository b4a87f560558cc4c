import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { RivuletError } from "#sdk/base/errors.ts";
import { Connection } from "#sdk/room/call/connection.ts";

describe("a call's connection", () => {
  it("takes 100 candidates of a description, and fails beyond 256 waiting signals", async (t) => {
    const addIceCandidate = t.mock.fn(async () => {});
    class WithoutMedia {
      addIceCandidate = addIceCandidate;
      getTransceivers = () => [];
    }
    Object.assign(globalThis, { RTCPeerConnection: WithoutMedia });
    t.after(() => Reflect.deleteProperty(globalThis, "RTCPeerConnection"));
    const failures: string[] = [];
    const connection = new Connection(1, {
      isPolite: true,
      configuration: () => ({}),
      signal: () => {},
      isSignaling: () => false,
      receivesStereo: () => false,
      changed: () => {},
      source: () => assert.fail("There is no slot"),
      failed: (cause) => failures.push((cause as RivuletError).code),
    });
    for (let count = 0; count < 257; count++)
      connection.receive({ type: "candidate", connection: 1, candidate: "" });
    await connection.feed();
    assert.equal(addIceCandidate.mock.callCount(), 100);
    assert.deepEqual(failures, ["protocol-violation"]);
  });
});
