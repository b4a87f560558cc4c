import assert from "node:assert/strict";
import { test } from "node:test";
import { BandwidthEstimator } from "#sdk/client/bandwidth/bandwidth-estimator.ts";
import { peerNo } from "#test/support/engine/stage.ts";

/** An estimator with a clock of its own; `during` lets so many bytes flow in steps of 10 ms. */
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
  const peers = (bytes: number) => estimator.swarm.received(bytes, 10, now);
  /** A whole response, whose first byte took `firstByteMs`. */
  const respond = (ms: number, bytesPerSecond: number, firstByteMs = 0) => {
    const requestedAt = now;
    wait(firstByteMs);
    estimator.originResponded(requestedAt);
    during(ms, bytesPerSecond, origin);
    estimator.originEnded();
  };
  const rate = () => Math.round(estimator.estimate?.bytesPerSecond ?? 0);
  const connect = (count: number) => {
    for (let n = 1; n <= count; n++) estimator.onEvent({ type: "peer-connected", peer: peerNo(n) });
  };
  return { estimator, connect, now: () => now, wait, during, origin, peers, respond, rate };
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

test("a response that is cancelled early is ignored", () => {
  const { respond, rate } = estimating();
  respond(1000, 1_000_000);
  for (let turn = 0; turn < 20; turn++) respond(200, 10_000);
  assert.equal(rate(), 1_000_000);
  respond(1000, 10_000);
  assert.ok(rate() < 1_000_000, "unless it took long");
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

test("faster peers count only beside a full origin, and with at most its rate for each peer", () => {
  const { estimator, respond, during, peers, rate, connect } = estimating();
  connect(3);
  respond(1000, 100_000);
  during(1000, 300_000, peers);
  assert.equal(rate(), 100_000);
  estimator.headroom.isOriginFull = true;
  assert.equal(rate(), 300_000);
  connect(5);
  assert.equal(rate(), 450_000);
});

test("downloads of several players show the whole link, and each can expect what the others leave", () => {
  const { estimator, rate, wait } = estimating();
  const segment = { dueInMs: 0, durationMs: 4000, lengthBytes: 400_000 };
  wait(1000);
  for (const playlist of ["a", "b", "c"]) {
    estimator.originLoaded(segment.lengthBytes, { firstByteMs: 0, bodyMs: 1000 });
    estimator.segmentEnded({ ...segment, playlist });
  }
  const link = estimator.origin?.bytesPerSecond ?? 0;
  assert.ok(link > 1_000_000 && link <= 1_200_000, `${link}`);
  assert.equal(rate(), Math.round(link - 200_000));
});

test("beside a full origin, peers raise the estimate at once, until they have been silent for a minute, or have left", () => {
  const { estimator, connect, respond, during, peers, rate, wait } = estimating();
  estimator.headroom.isOriginFull = true;
  respond(1000, 100_000);
  assert.equal(estimator.estimate?.hasPeers, false);
  connect(2);
  during(1000, 120_000, peers);
  assert.deepEqual([rate(), estimator.origin?.bytesPerSecond], [180_000, 100_000]);
  wait(60_000);
  assert.equal(rate(), 100_000);
  during(1000, 120_000, peers);
  estimator.onEvent({ type: "peer-disconnected", peer: peerNo(1), reason: "left" });
  assert.deepEqual([estimator.ofPeers, estimator.estimate?.hasPeers], [180_000, true]);
  estimator.onEvent({ type: "peer-disconnected", peer: peerNo(2), reason: "left" });
  assert.equal(estimator.ofPeers, 0);
});

test("peers that send beside the origin make up for what they take from it, and add nothing", () => {
  const { estimator, now, respond, during, origin, rate } = estimating();
  const together = (fromOrigin: number, fromPeers: number) => {
    estimator.onEvent({ type: "uploaded", peer: peerNo(1), bytes: 1 });
    estimator.originResponded(now());
    during(400, fromOrigin, (bytes) => {
      estimator.peersSent(fromPeers / 100);
      origin(bytes);
    });
    estimator.originEnded();
  };
  // Beside a full origin, the rate from before an upload does not count.
  estimator.headroom.isOriginFull = true;
  respond(400, 100_000);
  together(60_000, 40_000);
  assert.equal(rate(), 100_000);
  together(100_000, 500_000);
  assert.equal(rate(), 100_000);
});

test("slower peers do not lower the estimate", () => {
  const { respond, during, peers, rate } = estimating();
  respond(1000, 900_000);
  during(5000, 100_000, peers);
  assert.equal(rate(), 900_000);
});

test("a live viewer's uploads stand in for the peers' rate until that is measured", () => {
  const { estimator, connect, now, respond, during, peers, rate } = estimating();
  estimator.headroom.isOriginFull = true;
  connect(3);
  respond(1000, 200_000);
  during(1000, 400_000, (bytes) => estimator.swarm.uploaded(bytes, 10, now()));
  assert.equal(rate(), 600_000);
  during(1000, 200_000, peers);
  assert.equal(rate(), 300_000);
});

test("the estimate follows a sharp drop within a second", () => {
  const { respond, rate } = estimating();
  respond(10_000, 1_000_000);
  respond(1000, 62_500);
  assert.equal(rate(), 62_500);
});

test("what the viewer's own uploads cost the origin lowers only the fallback's rate, until the link drops or a segment is late", () => {
  const { estimator, respond, rate } = estimating();
  const segment = { dueInMs: 0, durationMs: 4000, lengthBytes: 2_000_000 };
  const whileUploading = (bytesPerSecond: number) => {
    for (let step = 0; step < 30; step++) {
      estimator.onEvent({ type: "uploaded", peer: peerNo(1), bytes: 100_000 });
      respond(400, bytesPerSecond);
    }
    estimator.segmentEnded(segment);
  };
  respond(1000, 3_000_000);
  whileUploading(300_000);
  assert.deepEqual([rate(), estimator.headroom.isLow], [3_000_000, false]);
  assert.ok((estimator.origin?.bytesPerSecond ?? 0) < 400_000);
  whileUploading(100_000);
  assert.deepEqual([rate() < 150_000, estimator.headroom.isLow], [true, true]);
  whileUploading(300_000);
  estimator.segmentEnded(segment, true);
  assert.ok(rate() < 400_000);
});

test("beside a full origin, peers that cannot be measured again count with their best rate", () => {
  const { estimator, now, wait, during, peers } = estimating();
  for (const bytesPerSecond of [1_000_000, 100_000]) {
    during(1000, bytesPerSecond, peers);
    estimator.swarm.loaded(bytesPerSecond, false, now());
  }
  estimator.headroom.isOriginFull = true;
  assert.equal(estimator.ofPeers, 150_000);
  wait(11_000);
  assert.equal(estimator.ofPeers, 1_500_000);
  estimator.headroom.isOriginFull = false;
  assert.equal(estimator.ofPeers, 150_000);
});
