import assert from "node:assert/strict";
import { test } from "node:test";
import { BandwidthEstimator } from "#sdk/client/bandwidth/bandwidth-estimator.ts";

/** A estimator with a clock of its own; `during` lets so many bytes flow in steps of 10 ms. */
function estimating() {
  let now = 5000;
  const estimator = new BandwidthEstimator(() => now);
  const wait = (ms: number) => {
    now += ms;
  };
  const during = (ms: number, bytesPerSecond: number, take: (bytes: number) => void) => {
    for (let at = 0; at < ms; at += 10) {
      wait(10);
      take(bytesPerSecond / 100);
    }
  };
  const origin = (bytes: number) => estimator.originSent(bytes);
  const peers = (bytes: number) => estimator.peersSent(bytes);
  /** A whole response, whose first byte took `firstByteMs`. */
  const respond = (ms: number, bytesPerSecond: number, firstByteMs = 0) => {
    const requestedAt = now;
    wait(firstByteMs);
    estimator.originResponded(requestedAt);
    during(ms, bytesPerSecond, origin);
    estimator.originEnded();
  };
  const rate = () => Math.round(estimator.estimate?.bytesPerSecond ?? 0);
  return { estimator, now: () => now, wait, during, origin, peers, respond, rate };
}

test("there is no estimate before any data arrived", () => {
  const { estimator, respond } = estimating();
  assert.equal(estimator.estimate, undefined);
  respond(0, 0, 80);
  assert.equal(estimator.estimate, undefined, "a response without a body");
});

test("the estimate is the throughput of a response body, and is available before the body ends", () => {
  const { estimator, during, origin, rate, now } = estimating();
  estimator.originResponded(now());
  during(100, 200_000, origin);
  assert.equal(rate(), 200_000);
  during(5000, 200_000, origin);
  estimator.originEnded();
  assert.equal(rate(), 200_000);
});

test("idle time between requests does not lower the estimate", () => {
  const { respond, wait, rate } = estimating();
  for (let turn = 0; turn < 5; turn++) {
    respond(300, 100_000);
    wait(60_000);
  }
  assert.equal(rate(), 100_000);
});

test("a stall within a response lowers the estimate", () => {
  const { estimator, now, during, origin, wait, rate } = estimating();
  estimator.originResponded(now());
  during(1000, 100_000, origin);
  wait(3000);
  during(1000, 100_000, origin);
  estimator.originEnded();
  assert.ok(rate() < 50_000, `${rate()}`);
});

test("concurrent responses count with their total throughput, and one that ends does not end the others", () => {
  const { estimator, now, during, origin, wait, rate } = estimating();
  estimator.originResponded(now());
  estimator.originResponded(now());
  during(1000, 200_000, origin);
  assert.equal(rate(), 200_000);
  estimator.originEnded();
  wait(60_000);
  origin(1000);
  estimator.originEnded();
  assert.ok(rate() < 20_000, `the other one stood still: ${rate()}`);
});

test("a short gap between peers' chunks lowers the estimate, and a long one counts as idle time", () => {
  const { during, peers, wait, rate } = estimating();
  during(1000, 100_000, peers);
  const before = rate();
  for (let turn = 0; turn < 10; turn++) {
    wait(5000);
    during(300, 100_000, peers);
  }
  assert.ok(rate() >= before, `${rate()}, ${before} before`);
  const paused = estimating();
  for (let turn = 0; turn < 50; turn++) {
    paused.wait(200);
    paused.peers(2000);
  }
  assert.ok(paused.rate() >= 10_000 && paused.rate() < 11_000, `${paused.rate()}`);
});

test("a body that arrives in one burst from a buffer does not suggest infinite bandwidth", () => {
  const { estimator, now, origin, wait, rate } = estimating();
  estimator.originResponded(now());
  origin(500_000);
  wait(20);
  origin(500_000);
  assert.equal(estimator.estimate, undefined, "it may be only the start");
  estimator.originEnded();
  assert.ok(rate() > 0 && rate() <= 20_000_000, `${rate()}`);
});

test("what came lately counts more than what came long ago", () => {
  const { respond, rate } = estimating();
  respond(10_000, 1_000_000);
  respond(10_000, 100_000);
  assert.ok(rate() < 150_000, `${rate()}`);
  respond(500, 1_000_000);
  assert.ok(rate() > 150_000 && rate() < 500_000, `half a second is not all: ${rate()}`);
});

test("what the origin sends counts, and faster peers only after three minutes without an origin request", () => {
  const { respond, during, peers, rate, wait } = estimating();
  during(1000, 300_000, peers);
  assert.equal(rate(), 300_000, "there was nothing else");
  respond(1000, 100_000);
  during(1000, 300_000, peers);
  assert.equal(rate(), 100_000);
  wait(178_000);
  assert.equal(rate(), 100_000);
  wait(2000);
  assert.equal(rate(), 300_000);
  respond(5000, 900_000);
  assert.ok(rate() > 700_000);
  wait(200_000);
  during(1000, 300_000, peers);
  assert.ok(rate() > 700_000, "slower peers take nothing back");
});

test("a response that is cancelled early is ignored", () => {
  const { respond, rate } = estimating();
  respond(1000, 1_000_000);
  for (let turn = 0; turn < 20; turn++) respond(200, 10_000);
  assert.equal(rate(), 1_000_000);
  respond(1000, 10_000);
  assert.ok(rate() < 1_000_000, "unless it took long");
});

test("what ends a long pause between chunks of peers came in it, and is not counted either", () => {
  const { wait, peers, estimator } = estimating();
  for (let turn = 0; turn < 50; turn++) {
    wait(turn % 2 === 0 ? 390 : 410);
    peers(65_536);
  }
  const rate = estimator.estimate?.bytesPerSecond ?? 0;
  assert.ok(rate > 150_000 && rate < 180_000, `${rate} of 164,000`);
});

test("the origin's time to first byte is smoothed over its responses, and peers have none", () => {
  const { estimator, respond } = estimating();
  respond(300, 100_000, 100);
  assert.equal(estimator.estimate?.firstByteMs, 100);
  respond(300, 100_000, 300);
  assert.equal(estimator.estimate?.firstByteMs, 200);
  const alone = estimating();
  alone.during(1000, 100_000, alone.peers);
  assert.equal(alone.estimator.estimate?.firstByteMs, 0);
});
