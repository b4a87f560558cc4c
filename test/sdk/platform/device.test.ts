import assert from "node:assert/strict";
import { test } from "node:test";
import { isSmallDevice } from "#sdk/platform/device.ts";
import { TVS } from "../../support/platform/user-agents.ts";

test("a TV is a small device, whatever memory it reports", () => {
  for (const userAgent of Object.values(TVS))
    assert.ok(isSmallDevice({ userAgent, deviceMemory: 4 }), userAgent);
});

test("any other device is small only if it reports up to 2 GB", () => {
  const others = [
    "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 Chrome/126.0.0.0 Safari/537.36",
    "Mozilla/5.0 (iPhone; CPU iPhone OS 17_0 like Mac OS X) AppleWebKit/605.1.15 Mobile/15E148",
    // A tablet with TV in its model's name.
    "Mozilla/5.0 (Linux; Android 7.0; BTV-W09) AppleWebKit/537.36 Chrome/99.0.4844.88 Safari/537.36",
  ];
  for (const userAgent of others) {
    assert.equal(isSmallDevice({ userAgent }), false, userAgent);
    const bySize = [0.5, 2, 4, 8].map((deviceMemory) => isSmallDevice({ userAgent, deviceMemory }));
    assert.deepEqual(bySize, [true, true, false, false], userAgent);
  }
});
