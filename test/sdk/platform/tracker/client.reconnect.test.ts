import assert from "node:assert/strict";
import { test } from "node:test";
import { constantRandom, type FakeTimers } from "../../../support/platform/tracker-fakes.ts";
import { SONG, stage, stageUp, TIMEOUT, VIDEO } from "../../../support/platform/tracker-stage.ts";

test(
  "waits 0.5 to 2 s for as long as a restart takes, then up to 15 s, and reports the loss once",
  TIMEOUT,
  async (t) => {
    const { server, timers, log } = await stage(t);
    const delays: number[] = [];
    for (let attempt = 1; attempt <= 24; attempt++) {
      await server.received(attempt);
      server.socket.terminate();
      await waitForDelay(timers, (delayMs) => delayMs !== 10_000);
      delays.push(timers.delayMs);
      timers.fire();
    }
    assert.deepEqual(delays, [500, 1000, ...Array(18).fill(2000), 4000, 8000, 15_000, 15_000]);
    assert.deepEqual(log.names, ["down"]);
  },
);

test("the wait has full jitter", TIMEOUT, async (t) => {
  const { server, timers, log } = await stage(t, { random: constantRandom(0.25) });
  await server.received(1);
  server.socket.terminate();
  await log.until("down");
  assert.equal(timers.delayMs, 125);
});

test("a welcome resets the wait; opening alone does not", TIMEOUT, async (t) => {
  const { server, timers, log } = await stage(t);
  for (const attempt of [1, 2]) {
    await server.received(attempt);
    server.socket.terminate();
    await waitForDelay(timers, (delayMs) => delayMs !== 10_000);
    timers.fire();
  }
  await server.received(3);
  server.welcome();
  await log.until("up");
  server.socket.terminate();
  await log.until("down", 2);
  assert.equal(timers.delayMs, 500);
  assert.deepEqual(log.names, ["down", "up", "down"]);
});

test(
  "after a loss each content that was not left is announced with its latest options",
  TIMEOUT,
  async (t) => {
    const { server, timers, log, tracker } = await stageUp(t);
    tracker.announce(VIDEO, { want: 30, complete: false });
    tracker.announce(SONG, { want: 30, complete: false });
    tracker.announce(VIDEO, { want: 900, complete: true });
    tracker.leave(SONG);
    await server.received(5);
    server.socket.terminate();
    await log.until("down");
    timers.fire();
    await server.received(6);
    server.welcome();
    assert.deepEqual(await server.received(7), {
      type: "announce",
      content: VIDEO,
      want: 50,
      complete: true,
    });
  },
);

test("a server that does not welcome in time is tried again", TIMEOUT, async (t) => {
  const { server, timers, log } = await stage(t);
  await server.received(1);
  assert.equal(timers.delayMs, 10_000);
  timers.fire();
  assert.deepEqual(log.names, ["down"]);
  assert.equal(timers.delayMs, 500);
});

test("a half-open connection is noticed at the second heartbeat", TIMEOUT, async (t) => {
  const { server, timers, log } = await stageUp(t);
  assert.equal(timers.delayMs, 30_000);
  timers.fire();
  assert.deepEqual(await server.received(2), { type: "ping" });
  server.send({ type: "pong" });
  server.send({ type: "peers" });
  await log.until("refused");
  timers.fire();
  await server.received(3);
  timers.fire();
  assert.deepEqual(log.names, ["up", "refused", "down"]);
  assert.equal(timers.delayMs, 500);
});

test("a heartbeat of a millisecond becomes one of a second", TIMEOUT, async (t) => {
  const { server, timers, log } = await stage(t);
  await server.received(1);
  server.welcome(1);
  await log.until("up");
  assert.equal(timers.delayMs, 1000);
});

for (const code of [
  ...["version", "bad-secret", "token-missing", "token-invalid", "token-expired"],
  "too-many-connections-with-token",
]) {
  test(`the refusal "${code}" is reported, and tried again only after minutes`, TIMEOUT, async (t) => {
    const { server, timers, log } = await stage(t, { random: constantRandom(0.5) });
    await server.received(1);
    server.send({ type: "error", code, message: "No." });
    await log.until("down");
    assert.deepEqual(log.received, [{ on: "refused", code: "signaling-refused" }, { on: "down" }]);
    assert.equal(timers.delayMs, 90_000);
  });
}

test(
  "being replaced by the same peer counts as a refusal, and a draining server as a loss",
  TIMEOUT,
  async (t) => {
    const { server, timers, log } = await stageUp(t);
    server.socket.close(4002, "replaced");
    await log.until("down");
    assert.equal(timers.delayMs, 60_000);
    timers.fire();
    await server.received(2);
    server.welcome();
    await log.until("up", 2);
    server.socket.send(JSON.stringify({ type: "error", code: "draining", message: "Connect again." }));
    server.socket.close(1001, "draining");
    await log.until("down", 2);
    assert.equal(timers.delayMs, 500);
    assert.deepEqual(log.names, ["up", "refused", "down", "up", "down"]);
  },
);

test("it retries immediately when the browser is online again", TIMEOUT, async (t) => {
  const online = new EventTarget();
  const { server, timers, log, tracker } = await stage(t, { online });
  await server.received(1);
  server.socket.terminate();
  await log.until("down");
  online.dispatchEvent(new Event("online"));
  await server.received(2);
  online.dispatchEvent(new Event("online"));
  assert.equal(server.connections, 2);
  tracker.close();
  online.dispatchEvent(new Event("online"));
  assert.equal(timers.pending.size, 0);
});

test("a malformed URL is reported as a refusal, not thrown", TIMEOUT, async (t) => {
  const { log } = await stage(t, { url: "no url" });
  await log.until("down");
  assert.deepEqual(log.received, [{ on: "refused", code: "signaling-refused" }, { on: "down" }]);
});

/** Waits until the tracker's timer shows that it has noticed what the server did. */
async function waitForDelay(timers: FakeTimers, expected: (delayMs: number) => boolean): Promise<void> {
  while (![...timers.pending.values()].some(({ delayMs }) => expected(delayMs))) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}

test("a check pings the server immediately, and reconnects unless it responds", TIMEOUT, async (t) => {
  const { server, log, timers, tracker } = await stageUp(t);
  const usualMs = timers.delayMs;
  tracker.check();
  assert.deepEqual(await server.received(2), { type: "ping" });
  assert.equal(timers.delayMs, 2000);
  server.send({ type: "pong" });
  server.send({ type: "error", code: "room-full", message: "Full.", about: { content: VIDEO } });
  await log.until("refused");
  timers.fire();
  assert.equal(timers.delayMs, usualMs);
  tracker.check();
  timers.fire();
  await log.until("down");
});
