import assert from "node:assert/strict";
import { test } from "node:test";
import { deferred } from "../../support/client/sample.ts";
import { blankPage, openStage } from "../../support/pages/stage.ts";
import { controlled, servePage, serveWorker, svgImage } from "./support/worker-page.ts";

test("by default a page that the Service Worker controls from its start does not wait for the engine", async (t) => {
  const stage = await openStage({ sizes: {}, files: { "image.svg": svgImage(7) } });
  const released = deferred();
  t.after(() => {
    released.resolve();
    return stage.close();
  });
  await serveWorker(stage);
  const tag = blankPage(stage.signalUrl, 'data-worker="/rivulet-sw.js" data-engine-start="eager"', {
    hasDefaults: true,
  });
  servePage(stage, "/first.html", tag);
  servePage(stage, "/second.html", `${tag}<img data-rivulet="/assets/image.svg" alt="">`);
  const { page } = await stage.open("/first.html");
  await page.waitForFunction("navigator.serviceWorker.controller");
  await controlled(page);
  stage.origin.faults.set("/sdk/rivulet-core.js", { until: released.promise });
  await page.goto(`${stage.origin.url}/second.html`, { waitUntil: "domcontentloaded" });
  await page.waitForFunction("document.images[0].naturalWidth === 7");
  assert.deepEqual(
    await page.evaluate(
      "Promise.all([Rivulet.controlled, document.images[0].dataset.rivuletState, Rivulet.current.state])",
    ),
    [true, "done", "starting"],
  );
});
