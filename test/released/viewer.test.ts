import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { numberedSegments, openMappedStage } from "#test/e2e/players/support/mapped-stage.ts";
import { listen, stats, waitForStats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { restoreDatabase } from "./database.ts";
import { fixture } from "./fixture.ts";

const released = fixture<{
  segments: Uint8Array[];
  database: object;
  localStorage: Record<string, string>;
  script: Uint8Array;
}>("viewer");

test("segments that a released page stored are not downloaded again", async (t) => {
  const { visit, play, join, downloads } = await openMappedStage(t, released.segments);
  await play(await visit(), [0]);
  const viewer = await visit('data-consent="required"');
  await restoreDatabase(viewer.page, released.database);
  await viewer.page.evaluate(`Object.assign(localStorage, ${JSON.stringify(released.localStorage)})`);
  await viewer.page.reload();
  await viewer.page.evaluate("Rivulet.allow()");
  await join(viewer);
  downloads();
  await play(viewer, [1, 2]);
  await waitForStats(viewer, ({ storeBytes }) => storeBytes === 140_000);
  assert.deepEqual(downloads(), []);
});

test("segments that a released rivulet.js holds on disk are seeded by today's scripts", async (t) => {
  const segments = numberedSegments([100_000, 100_000, 12 * MIB, 12 * MIB]);
  const { site, visit, play, join, downloads } = await openMappedStage(t, segments);
  site.files.set("/released.js", released.script);
  const first = await visit("", "/released.js");
  await play(first, [0, 1, 2, 3]);
  const pieces = await listen(first, "piece");
  const second = await visit();
  await join(second);
  await waitFor(async () => JSON.stringify(await pieces()).includes("/2.ts"));
  downloads();
  await play(second, [1]);
  assert.deepEqual([(await stats(second)).peerBytes, downloads()], [100_000, []]);
});
