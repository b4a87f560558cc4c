import assert from "node:assert/strict";
import { test } from "node:test";
import { indexEntries, reloadWithStore } from "#test/e2e/players/support/browser-storage.ts";
import { openMappedStage } from "#test/e2e/players/support/mapped-stage.ts";
import { stats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { restoreDatabase } from "./database.ts";
import { fixture } from "./fixture.ts";

const released = fixture<{
  cdn: string;
  recordedAt: number;
  segments: Uint8Array[];
  databases: object[];
  localStorage: Record<string, string>;
}>("stored-segments");

test("segments that 0.4.0 stored are played and seeded, and their signatures are deleted", async (t) => {
  const { cdn, visit, play, join, downloads } = await openMappedStage(t, released.segments);
  const laterMs = Date.now() - released.recordedAt;
  const localized = (json: string) =>
    json.replaceAll(released.cdn, cdn.url).replace(/\b\d{13}\b/g, (time) => `${Number(time) + laterMs}`);
  const viewer = await visit('data-consent="required"');
  for (const database of released.databases) await restoreDatabase(viewer.page, database, localized);
  await viewer.page.evaluate(
    `Object.assign(localStorage, ${localized(JSON.stringify(released.localStorage))})`,
  );
  await reloadWithStore(viewer);
  await viewer.page.evaluate("signature = '?token=first'");
  await play(viewer, [0]);
  await waitFor(async () => !JSON.stringify(await indexEntries(viewer)).includes("token"));
  await play(viewer, [1, 2, 3]);
  assert.deepEqual([downloads(), (await stats(viewer)).storeBytes], [[0], 210_000]);

  const newcomer = await visit();
  await join(newcomer);
  await play(newcomer, [1, 2, 3]);
  assert.deepEqual([downloads(), (await indexEntries(viewer)).length], [[0], 4]);
});
