import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTest } from "#test/support/full.ts";
import { blankPage, openStage } from "#test/support/pages/stage.ts";
import { fetchAll, stats } from "#test/support/pages/visit.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { waitFor } from "#test/support/wait-for.ts";

test("a page without an engine reports its files and segments as `alone`, and its engine does not repeat them", async (t) => {
  const sizes = { "a.bin": 100_000, "1.ts": 20_000, "b.bin": 3_000 };
  const stage = await openStage({ sizes, signaling: false, cacheControl: "max-age=600" });
  t.after(() => stage.close());
  const server = await runningServer(t, { reportMs: 200 });
  const totals = async () => (await server.status()).totals;
  stage.origin.files.set("/site.html", Buffer.from(blankPage(server.url, "", { hasDefaults: true })));
  const viewer = await stage.open("/site.html");
  await viewer.page.evaluate(`Promise.all([
    fetch("/assets/a.bin"), fetch("/blank.html"), Rivulet.current.fetch("/assets/1.ts", { playback: { dueInMs: 0 } }),
  ].map(async (response) => void (await (await response).blob())))`);
  await waitFor(totals, { until: ({ originBytes }) => originBytes.alone === 120_000 });
  const { originReasons, tracker } = await stats(viewer);
  assert.deepEqual([originReasons?.alone, tracker], [120_000, "up"]);
  assert.equal(stage.origin.log.requests("/sdk/rivulet-core.js").length, 0);

  await waitFor(() => viewer.page.evaluate('["/assets/a.bin", "/assets/1.ts"].every(Rivulet.current.has)'));
  await fetchAll(viewer, ["b.bin"]);
  const { originDecodedBytes, viewers } = await waitFor(totals, {
    until: (now) => now.originDecodedBytes > 120_000,
  });
  assert.deepEqual([originDecodedBytes, viewers, (await stats(viewer)).originBytes], [123_000, 1, 123_000]);
});

fullTest("an engine seeds what the tab's earlier pages loaded alone, except with a login", async (t) => {
  const stage = await openStage({
    sizes: { "paid.bin": 20_000, "a.bin": 30_000 },
    cacheControl: "max-age=600",
  });
  t.after(() => stage.close());
  stage.origin.files.set("/site.html", Buffer.from(blankPage(stage.signalUrl, "", { hasDefaults: true })));
  const viewer = await stage.open("/site.html");
  const { page } = viewer;
  for (const request of ['"/assets/paid.bin", { headers: { authorization: "secret" } }', '"/assets/a.bin"'])
    await page.evaluate(`fetch(${request}).then((response) => response.blob()).then(Boolean)`);
  await waitFor(async () => (await stats(viewer)).originBytes === 50_000);
  await page.goto(`${stage.origin.url}/site.html?next`);
  await page.evaluate(
    "Rivulet.current.on('piece', ({ path }) => (window.first ??= path)); Rivulet.current.ready",
  );
  assert.equal(await waitFor(() => page.evaluate("window.first")), "a.bin");
});
