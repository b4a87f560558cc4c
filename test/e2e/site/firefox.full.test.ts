import assert from "node:assert/strict";
import { test } from "node:test";
import { launchFirefox } from "#test/support/firefox.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { blankPage, openStage } from "#test/support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "#test/support/pages/visit.ts";
import { COUNTER, NO_WORK, workOf } from "./support/page-work.ts";
import { servePage } from "./support/worker-page.ts";

const SIZE = 600_000;

test("Firefox and Chromium each take a file from the other, and their workers send, hash and store it", async (t) => {
  const stage = await openStage({ sizes: { "from-chromium.bin": SIZE, "from-firefox.bin": SIZE } });
  t.after(() => stage.close());
  const { browser, close } = await launchFirefox();
  t.after(close);
  servePage(stage, "/counted.html", blankPage(stage.signalUrl).replace("<script", `${COUNTER}<script`));
  const chromium = await stage.open("/counted.html");
  const firefox = await stage.open("/counted.html", undefined, browser.defaultBrowserContext());

  for (const [from, to, name] of [
    [chromium, firefox, "from-chromium.bin"],
    [firefox, chromium, "from-firefox.bin"],
  ] as const) {
    await waitForStats(to, ({ peers }) => peers.length === 1);
    assertRight(stage, await fetchAll(from, [name]));
    holdResponses(stage.origin, `/assets/${name}`);
    assertRight(stage, await fetchAll(to, [name]));
    assert.equal((await stats(to)).peerBytes, SIZE);
  }
  for (const viewer of [chromium, firefox])
    assert.deepEqual([await workOf(viewer), viewer.console], [NO_WORK, []]);
});
