import assert from "node:assert/strict";
import { test } from "node:test";
import { minute } from "#sdk/base/time.ts";
import { SlowLink } from "#sdk/engine/peers/slow-link.ts";

/** Uploads for 2 s, with this much always waiting in the send buffers. */
function uploaded(bytesPerSecond: number, queuedBytes = 30_000): SlowLink {
  const link = new SlowLink();
  for (let now = 0; now <= 2000; now += 100) {
    link.queued(queuedBytes, now);
    link.sent(bytesPerSecond / 10);
  }
  return link;
}

test("a link that was fast within the last two minutes is not too slow for parts", () => {
  const link = new SlowLink();
  link.update(700_000, 0);
  link.update(250_000, minute);
  assert.equal(link.isTooSlowForParts(100_000), false);
  link.update(250_000, 2 * minute);
  assert.equal(link.isTooSlowForParts(100_000), true);
});

test("uploads are backed up only on an uplink that they can fill", () => {
  assert.equal(uploaded(400_000).isBackedUp, true);
  assert.equal(uploaded(5_000_000).isBackedUp, false);
  assert.equal(uploaded(400_000, 0).isBackedUp, false);
});
