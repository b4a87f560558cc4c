import assert from "node:assert/strict";
import { test } from "node:test";
import { iceServersOf } from "#sdk/platform/tracker/ice-servers.ts";

test("the signaling server's STUN port is used under the host that was dialled", () => {
  const own = { urls: ["stun:signal.example:3478"] };
  const turn = { urls: ["turn:turn.example"] };
  const signal = "wss://signal.example:8443/path";
  assert.deepEqual(iceServersOf({ servers: [turn], stunPort: 3478 }, signal), [own, turn]);
  assert.deepEqual(iceServersOf({ servers: [turn] }, signal), [turn]);
  assert.deepEqual(iceServersOf({ servers: [], stunPort: 1 }, "ws://[::1]:8787"), [
    { urls: ["stun:[::1]:1"] },
  ]);
});
