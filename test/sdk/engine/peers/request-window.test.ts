import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { ENGINE_DEFAULTS } from "#sdk/engine/options.ts";
import { RequestWindow } from "#sdk/engine/peers/request-window.ts";

/** Keeps a window full for ten seconds. With `batchMs` the receiver's thread sees responses only so often. */
function run({
  bytesPerMs,
  roundTripMs,
  batchMs = 1,
}: {
  bytesPerMs: number;
  roundTripMs: number;
  batchMs?: number;
}) {
  const window = new RequestWindow(ENGINE_DEFAULTS);
  const flights: { at: number; arrivesAt: number; bytes: number; before: number }[] = [];
  let [inFlight, delivered, freeAt, longestQueueMs, now] = [0, 0, 0, 0, 0];
  for (; now < 10_000; now += batchMs) {
    for (let next = flights[0]; next && next.arrivesAt <= now; next = flights[0]) {
      flights.shift();
      inFlight -= next.bytes;
      delivered += next.bytes;
      window.delivered(
        {
          bytes: next.bytes,
          deliveredBytes: delivered - next.before,
          roundTripMs: now - next.at,
          requestingMs: 0,
        },
        now,
      );
    }
    while (inFlight < window.bytes && window.pacedBytes(now) > 0) {
      const bytes = window.chunkBytes;
      longestQueueMs = Math.max(longestQueueMs, freeAt - now);
      freeAt = Math.max(freeAt, now) + bytes / bytesPerMs;
      flights.push({ at: now, arrivesAt: freeAt + roundTripMs, bytes, before: delivered });
      inFlight += bytes;
      window.requested(bytes, now);
    }
  }
  return { window, now, longestQueueMs, used: delivered / now / bytesPerMs };
}

test("the window fills a path of any length, and keeps its queue short", () => {
  for (const roundTripMs of [2, 30, 200]) {
    const { used, longestQueueMs } = run({ bytesPerMs: 2500, roundTripMs });
    assert.ok(used > 0.8 && longestQueueMs < 30, `${roundTripMs} ms: ${used}, queue of ${longestQueueMs} ms`);
  }
});

test("chunks are small on a slow path, and as large as a message on a fast one", () => {
  assert.equal(run({ bytesPerMs: 400, roundTripMs: 100 }).window.chunkBytes, 16 * KIB);
  assert.equal(run({ bytesPerMs: 20_000, roundTripMs: 2 }).window.chunkBytes, 64 * KIB);
});

test("a video's chunks are larger than a file's on the same path", () => {
  const { window } = run({ bytesPerMs: 1250, roundTripMs: 30 });
  assert.equal(window.chunkBytes, 16 * KIB);
  window.isForVideo = true;
  assert.equal(window.chunkBytes, 64 * KIB);
});

test("a busy thread that sees responses in batches is not taken for a queue", () => {
  const { used } = run({ bytesPerMs: 10_000, roundTripMs: 2, batchMs: 80 });
  assert.ok(used > 0.75, `${used}`);
});

test("after a pause the window is not requested in one burst, and pacing gives the time of the next chunk", () => {
  const { window, now } = run({ bytesPerMs: 2500, roundTripMs: 200 });
  const later = now + 5000;
  assert.ok(window.pacedBytes(later) < window.bytes / 8);
  for (let bytes = 0; bytes < window.bytes && window.pacedBytes(later) > 0; bytes += window.chunkBytes)
    window.requested(window.chunkBytes, later);
  assert.ok(window.pacedAt > later && window.pacedBytes(window.pacedAt) > 0);
});

test("responses that were held up behind the origin's and come faster than they were requested show no more bandwidth", () => {
  const { window, now } = run({ bytesPerMs: 1000, roundTripMs: 100 });
  window.downlinkDelayMs = 1;
  const before = window.bytes;
  window.delivered(
    { bytes: 16 * KIB, deliveredBytes: 250_000, roundTripMs: 125, requestingMs: 250 },
    now + 10,
  );
  assert.ok(window.bytes < 1.2 * before, `${window.bytes}, ${before} before`);
});
