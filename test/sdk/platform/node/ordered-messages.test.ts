import assert from "node:assert/strict";
import { test } from "node:test";
import { StallDetector, withOrderedMessages } from "#sdk/platform/node/ordered-messages.ts";
import { waitFor } from "#test/support/wait-for.ts";

const FRAME = 65_552;

/** A channel that sends two of four queued frames, one at a time, and receives something after each check. */
function busy() {
  const watch = new StallDetector();
  watch.sent(4 * FRAME);
  for (const [queued, now] of [
    [4 * FRAME, 0],
    [3 * FRAME, 100],
    [2 * FRAME, 200],
  ] as const) {
    assert.equal(watch.isStalled(queued, now), false);
    watch.received();
  }
  return watch;
}

test("a channel that takes nothing for ten seconds while the other side is received has stalled", () => {
  const watch = busy();
  assert.equal(watch.isStalled(2 * FRAME, 10_199), false);
  assert.equal(watch.isStalled(2 * FRAME, 10_200), true);
});

test("frames that are queued meanwhile make no difference", () => {
  const watch = busy();
  watch.sent(20);
  assert.equal(watch.isStalled(2 * FRAME + 20, 5000), false);
  watch.sent(20);
  assert.equal(watch.isStalled(2 * FRAME + 40, 10_200), true);
});

test("a connection on which nothing is received either has not stalled", () => {
  const watch = busy();
  assert.equal(watch.isStalled(FRAME, 300), false);
  assert.equal(watch.isStalled(FRAME, 60_000), false);
  watch.received();
  assert.equal(watch.isStalled(FRAME, 60_020), true);
});

test("a channel with nothing to send has not stalled, and then has ten seconds for the next frame", () => {
  const watch = busy();
  assert.equal(watch.isStalled(0, 300), false);
  watch.received();
  assert.equal(watch.isStalled(0, 60_000), false);
  watch.sent(FRAME);
  watch.received();
  assert.equal(watch.isStalled(FRAME, 60_020), false);
  assert.equal(watch.isStalled(FRAME, 69_999), false);
  assert.equal(watch.isStalled(FRAME, 70_000), true);
});

test("a slow connection has not stalled: a frame in nine seconds", () => {
  const watch = new StallDetector();
  watch.sent(100 * FRAME);
  for (let i = 0; i < 100; i++) {
    watch.received();
    assert.equal(watch.isStalled((100 - i) * FRAME, i * 9000), false);
  }
});

test("a new channel's time begins with the first check", () => {
  const watch = new StallDetector();
  watch.sent(FRAME);
  watch.received();
  assert.equal(watch.isStalled(FRAME, 60_000), false);
  watch.received();
  assert.equal(watch.isStalled(FRAME, 70_000), true);
});

test("a channel that has closed before it was handed over reports its end", async () => {
  const events: string[] = [];
  const closed = { isOpen: () => false, onOpen: () => {} };
  const native = {
    onDataChannel: (handOver: (channel: object) => void) => handOver(closed),
    close: () => {},
  };
  const connection = withOrderedMessages(native as never);
  connection.onDataChannel((channel) => {
    channel.onOpen(() => events.push("open"));
    channel.onClosed(() => events.push("close"));
  });
  await waitFor(() => events.length === 2).finally(() => connection.close());
  assert.deepEqual(events, ["open", "close"]);
});
