import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { indexEntries, reloadWithStore } from "#test/e2e/players/support/browser-storage.ts";
import { openMappedStage } from "#test/e2e/players/support/mapped-stage.ts";
import { isFull } from "#test/support/full.ts";
import { stats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { restoreDatabase } from "./database.ts";
import { fixture } from "./fixture.ts";

interface ReleasedViewer {
  cdn: string;
  recordedAt: number;
  segments: Uint8Array[];
  databases: object[];
  localStorage: Record<string, string>;
}

/** As 0.5.0 hashes a segment's URL. */
function urlHash(cdn: string, segment: number, query: string): string {
  return createHash("sha256").update(`${cdn}/video/${segment}.ts${query}`).digest("hex");
}

/** The fixture's viewer comes back, with an empty HTTP cache. */
async function restoredViewer(t: TestContext, name: string, attributes = "") {
  const released = fixture<ReleasedViewer>(name);
  const stage = await openMappedStage(t, released.segments);
  const laterMs = Date.now() - released.recordedAt;
  const { headers } = await fetch(`${stage.cdn.url}/video/0.ts`, { method: "HEAD" });
  const urlHashes = new Map(
    ["", "?token=first"].flatMap((query) =>
      released.segments.map(
        (_, at) => [urlHash(released.cdn, at, query), urlHash(stage.cdn.url, at, query)] as const,
      ),
    ),
  );
  const localized = (json: string) =>
    json
      .replaceAll(released.cdn, stage.cdn.url)
      .replace(/\b\w{64}\b/g, (hash) => urlHashes.get(hash) ?? hash)
      .replace(/\w{3}, [\w :]+ GMT/g, headers.get("last-modified") ?? "")
      .replace(/(?<![\w.])\d{13}\b/g, (time) => `${Number(time) + laterMs}`);
  const viewer = await stage.visit(`data-consent="required" ${attributes}`);
  for (const database of released.databases) await restoreDatabase(viewer.page, database, localized);
  await viewer.page.evaluate(
    `Object.assign(localStorage, ${localized(JSON.stringify(released.localStorage))})`,
  );
  return { ...stage, viewer };
}

/** It plays the first segment. */
async function returningViewer(t: TestContext, name: string) {
  const stage = await restoredViewer(t, name);
  await reloadWithStore(stage.viewer);
  await stage.viewer.page.evaluate("signature = '?token=first'");
  await stage.play(stage.viewer, [0]);
  return stage;
}

/** Without `--full`, seeding from a released store is left to the last test. */
const USED = isFull ? "played and seeded" : "played";

test(`segments that 0.4.0 stored are ${USED}, and their signatures are deleted`, async (t) => {
  const { viewer, visit, play, join, downloads } = await returningViewer(t, "stored-segments");
  await waitFor(async () => !JSON.stringify(await indexEntries(viewer)).includes("token"));
  await play(viewer, [1, 2, 3]);
  assert.deepEqual([downloads(), (await stats(viewer)).storeBytes], [[0], 210_000]);
  if (!isFull) return;

  const newcomer = await visit();
  await join(newcomer);
  await play(newcomer, [1, 2, 3]);
  assert.deepEqual([downloads(), (await indexEntries(viewer)).length], [[0], 4]);
});

test(`segments that 0.5.0 stored, with and without an engine, are ${USED}`, async (t) => {
  const { viewer, visit, play, playFromPeers, join, downloads } = await returningViewer(
    t,
    "spilled-segments",
  );
  await play(viewer, [1, 2, 3]);
  assert.deepEqual([downloads(), (await stats(viewer)).storeBytes], [[0], 210_000]);
  if (!isFull) return;

  const newcomer = await visit();
  await join(newcomer);
  await playFromPeers(newcomer, [1, 2, 3, 4]);
  assert.deepEqual(downloads(), [0]);
});

test("a title on the watch list of 0.6.0 is seeded", async (t) => {
  const { viewer, visit, play, playFromPeers, join } = await restoredViewer(
    t,
    "watched-title",
    "data-seed-watched",
  );
  await viewer.page.evaluate("Rivulet.allow()");
  const newcomer = await visit();
  await play(newcomer, [0], 0);
  await join(newcomer, 1);
  await playFromPeers(newcomer, [2, 3, 4]);
});
