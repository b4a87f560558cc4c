import assert from "node:assert/strict";
import { test } from "node:test";
import { openMappedStage } from "#test/e2e/players/support/mapped-stage.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { restoreDatabase } from "./database.ts";
import { fixture } from "./fixture.ts";

const released = fixture<{
  segments: Uint8Array[];
  database: object;
  localStorage: Record<string, string>;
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
