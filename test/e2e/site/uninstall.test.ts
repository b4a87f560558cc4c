import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { RETIRING_WORKER } from "#sdk/cli/prepare/retiring-worker.ts";
import { fullTest } from "../../support/full.ts";
import { waitFor } from "../../support/wait-for.ts";
import { controlled, openWorkerStage, servePage, storedOnly, workerTag } from "./support/worker-page.ts";

const HTML = { headers: { "Content-Type": "text/html" } };
const OWN_WORKER = `importScripts("/rivulet-sw.js");
const install = () => skipWaiting();
addEventListener("install", install);`;

/** A visitor who has the Service Worker at `script`, and a stored file. */
async function visit(t: TestContext, script: string) {
  const stage = await openWorkerStage({ sizes: { "a.bin": 100_000 } });
  t.after(() => stage.close());
  servePage(stage, "/sw.js", OWN_WORKER);
  servePage(stage, "/worker.html", workerTag(stage).replace("/rivulet-sw.js", script));
  const { page } = await stage.open("/worker.html");
  assert.equal(await controlled(page), true);
  await storedOnly(page, "/assets/a.bin");
  const left = () =>
    page.evaluate(async () => ({
      workers: (await navigator.serviceWorker.getRegistrations()).length,
      databases: (await indexedDB.databases()).length,
    }));
  assert.deepEqual(await left(), { workers: 1, databases: 1 });
  const cleaned = () =>
    waitFor(async () => {
      const { workers, databases } = await left();
      return databases === 0 && workers === (script === "/sw.js" ? 1 : 0);
    });
  return { stage, page, left, cleaned };
}

for (const [script, outcome, run] of [
  ["/rivulet-sw.js", "unregisters", test],
  ["/sw.js", "leaves the site's own Service Worker registered", fullTest],
] as const) {
  run(`the retiring script deletes the store and ${outcome}`, async (t) => {
    const { stage, page, cleaned } = await visit(t, script);
    await page.goto(`${stage.origin.url}/blank.html`);
    servePage(stage, "/rivulet-sw.js", RETIRING_WORKER);
    await page.evaluate(async () => void (await navigator.serviceWorker.getRegistration())?.update());
    await cleaned();
  });

  fullTest(
    `where the home page replaces missing files, the Service Worker deletes the store and ${outcome}`,
    async (t) => {
      const { stage, page, cleaned } = await visit(t, script);
      for (const path of ["/rivulet.json", "/rivulet-sw.js"]) stage.origin.faults.set(path, HTML);
      servePage(stage, "/app.js", "");
      servePage(stage, "/worker.html", '<script src="/app.js"></script>');
      await page.reload();
      await cleaned();
    },
  );
}

// The Service Worker looks for the manifest 10 s after a page has opened without the script tag.
fullTest("an outage for every file removes nothing", { concurrency: true }, async (t) => {
  const outages = { 404: { status: 404 }, 503: { status: 503 }, "a maintenance page": HTML };
  await Promise.all(
    Object.entries(outages).map(([what, fault]) =>
      t.test(`with ${what}`, async (t) => {
        const { stage, page, left } = await visit(t, "/rivulet-sw.js");
        await page.goto(`${stage.origin.url}/blank.html`);
        stage.origin.faults.set("*", fault);
        await new Promise((resolve) => setTimeout(resolve, 12_000));
        assert.deepEqual(await left(), { workers: 1, databases: 1 });
      }),
    ),
  );
});
