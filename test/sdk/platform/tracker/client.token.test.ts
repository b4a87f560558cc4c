import assert from "node:assert/strict";
import { test } from "node:test";
import type { IceServer } from "#sdk/protocol/index.ts";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { stage, stageUp, TIMEOUT, VIDEO } from "../../../support/platform/tracker-stage.ts";

test("a token is added to the URL's query", TIMEOUT, async (t) => {
  const { server, tracker } = await stage(t, { token: "a+b/c=" });
  await server.received(1);
  assert.deepEqual(server.targets, ["/?token=a%2Bb%2Fc%3D"]);
  tracker.close();
  const { server: other } = await stage(t, { token: "t" });
  const beside = await stage(t, { token: "t", url: `${other.url}/room?shop=1` });
  await other.received(2);
  assert.deepEqual(other.targets, ["/?token=t", "/room?shop=1&token=t"]);
  beside.tracker.close();
});

test("without a token the URL is left alone", TIMEOUT, async (t) => {
  const { server } = await stage(t);
  await server.received(1);
  assert.deepEqual(server.targets, ["/"]);
});

test("a token function is called for each connection", TIMEOUT, async (t) => {
  let count = 0;
  const { server, timers, log } = await stageUp(t, { token: async () => `t${++count}` });
  server.socket.terminate();
  await log.until("down");
  timers.fire();
  await server.received(2);
  assert.deepEqual(server.targets, ["/?token=t1", "/?token=t2"]);
});

test(
  "a token that expires during a connection leads to a quick reconnect with a fresh one",
  TIMEOUT,
  async (t) => {
    let count = 0;
    const { server, timers, log } = await stageUp(t, { token: () => `t${++count}` });
    server.send({ type: "error", code: "token-expired", message: "It has." });
    await log.until("down");
    assert.deepEqual(log.names, ["up", "down"]);
    assert.equal(timers.delayMs, 500);
    timers.fire();
    await server.received(2);
    assert.deepEqual(server.targets, ["/?token=t1", "/?token=t2"]);
  },
);

test("keys that the server cannot get are a loss like any other", TIMEOUT, async (t) => {
  const { server, timers, log } = await stage(t, { token: "t" });
  await server.received(1);
  server.send({ type: "error", code: "token-unverifiable", message: "Not now." });
  await log.until("refused");
  server.socket.close(4003, "token-refused");
  await log.until("down");
  assert.equal(timers.delayMs, 500);
});

test("a token function that throws or rejects is reported, and called again soon", TIMEOUT, async (t) => {
  const cause = new Error("No session.");
  for (const token of [
    () => Promise.reject(cause),
    () => {
      throw cause;
    },
  ]) {
    const { server, timers, log } = await stage(t, { token });
    await log.until("down");
    assert.deepEqual(log.names, ["refused", "down"]);
    assert.deepEqual(server.targets, []);
    assert.equal(timers.delayMs, 500);
  }
});

test("a token that comes after the attempt has timed out does not connect", TIMEOUT, async (t) => {
  const given: ((token: string) => void)[] = [];
  const token = () => new Promise<string>((resolve) => given.push(resolve));
  const { server, timers, log } = await stage(t, { token });
  await new Promise((resolve) => setImmediate(resolve));
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(timers.delayMs, 10_000);
  timers.fire();
  assert.deepEqual(log.names, ["down"]);
  timers.fire();
  given[0]?.("late");
  given[1]?.("in-time");
  await server.received(1);
  assert.deepEqual(server.targets, ["/?token=in-time"]);
});

test("a tracker that is closed while it waits for a token never connects", TIMEOUT, async (t) => {
  let give: (token: string) => void = () => {};
  const token = () =>
    new Promise<string>((resolve) => {
      give = resolve;
    });
  let made = 0;
  class Counted {
    constructor() {
      made += 1;
    }
  }
  const { tracker } = await stage(t, { token, WebSocket: Counted as never });
  await new Promise((resolve) => setImmediate(resolve));
  tracker.close();
  give("t");
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(made, 0);
});

test(
  "the server's STUN and TURN servers are reported, those of the welcome and later ones",
  TIMEOUT,
  async (t) => {
    const reported: (readonly IceServer[])[] = [];
    let wake = () => {};
    const onIceServers = (servers: readonly IceServer[]) => {
      reported.push(servers);
      wake();
    };
    const { server, log } = await stage(t, { onIceServers });
    await server.received(1);
    const turn = (credential: string) => [{ urls: ["turn:t.example"], username: "1:p", credential }];
    server.send({
      type: "welcome",
      version: SIGNAL_VERSION,
      heartbeatMs: 30_000,
      ice: { servers: turn("first") },
    });
    await log.until("up");
    assert.deepEqual(reported, [turn("first")]);
    const again = new Promise<void>((resolve) => {
      wake = resolve;
    });
    server.send({ type: "ice", ice: { servers: turn("second"), expiresInMs: 1000 } });
    await again;
    assert.deepEqual(reported[1], turn("second"));
  },
);

test(
  "an announce contains what a peer has and how many connections it takes, also after a loss",
  TIMEOUT,
  async (t) => {
    const { server, timers, log, tracker } = await stageUp(t);
    const announcement = { want: 3, complete: false, have: "00000000000000ff", free: 4 };
    tracker.announce(VIDEO, announcement);
    assert.deepEqual(await server.received(2), { type: "announce", content: VIDEO, ...announcement });
    server.socket.terminate();
    await log.until("down");
    timers.fire();
    await server.received(3);
    server.welcome();
    assert.deepEqual(await server.received(4), { type: "announce", content: VIDEO, ...announcement });
  },
);
