import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { type Load, loadOf } from "#sdk/platform/loads.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { adoptFromHttpCache } from "#sdk/site/http-cache.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";
import { playBrowser } from "#test/support/platform/played-browser.ts";
import { TVS, useNavigator } from "#test/support/platform/user-agents.ts";

const SITE = "https://site.example";
const BYTES = new Uint8Array(20 * KIB);

test("a page imports no more from the HTTP cache than this device's store holds", async (t) => {
  useVirtualTime(t);
  playBrowser(t, { location: new URL(SITE) });
  t.mock.method(globalThis, "fetch", async () => new Response(BYTES));
  const importedMib = async (options: object) => {
    // Each file counts as 16 MiB.
    const adopt = t.mock.fn(async () => 16 * MIB);
    const engine = {
      ready: Promise.resolve(),
      lookUp() {},
      sizeOf: () => BYTES.length,
      has: () => false,
      used() {},
      adopt,
    };
    const tab = { onLoad(_: Load) {} };
    const stop = adoptFromHttpCache(engine as never, undefined, { tab, options, wasControlled: true });
    const sizes = {
      encodedBodySize: BYTES.length,
      decodedBodySize: BYTES.length,
      transferSize: BYTES.length,
    };
    const timing = { ...sizes, initiatorType: "fetch", startTime: 0, workerStart: 0, responseStatus: 200 };
    for (let file = 0; file < 12; file++) tab.onLoad(loadOf({ ...timing, name: `${SITE}/${file}.bin` }));
    await sleep(1000);
    stop();
    return 16 * adopt.mock.callCount();
  };
  useNavigator(t, { userAgent: TVS.lg });
  assert.equal(await importedMib({}), 128);
  assert.equal(await importedMib({ store: "memory" }), 48);
  assert.equal(await importedMib({ quotaBytes: 160 * MIB }), 160);
});
