import assert from "node:assert/strict";
import { test } from "node:test";
import { minute } from "#sdk/base/time.ts";
import { canonicalNames } from "#sdk/client/media/canonical-names.ts";
import { placeOf } from "#sdk/content/segment-query.ts";
import { sha256 } from "#sdk/platform/crypto.ts";
import { hashFile } from "#sdk/segments/file-hashes.ts";
import { indexKeyOf } from "#sdk/segments/stored/placement.ts";
import { TitleIndex } from "#sdk/segments/stored/title-index.ts";
import { memorySegmentIndex } from "#test/support/client/memory-segment-index.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";

const names = canonicalNames("https://cdn.example/index.m3u8");
const segmentOf = (name: string) => ({
  url: `https://cdn.example/${name}`,
  range: undefined,
  group: name.startsWith("a") ? "audio 0" : "video 0",
});

/** Returns a function that opens a page. Its argument is what the origin has then. */
function openBrowser() {
  const lasting = { index: memorySegmentIndex(), storage: memoryStorage() };
  return ({ bytes = "first", lastModified = "Monday", signal = new AbortController().signal } = {}) => {
    const index = new TitleIndex({ names, hasher: sha256, lasting, signal });
    const versionOf = async (name: string) => ({ file: await hashFile(Buffer.from(bytes + name), sha256) });
    const details = (name: string) => ({
      key: indexKeyOf(segmentOf(name), names),
      title: names.title,
      place: placeOf(names.title),
      freshUntil: Date.now() + 10 * minute,
    });
    return {
      async fromOrigin(name: string, ageMs = 0) {
        const version = { ...(await versionOf(name)), lastModified };
        await index.compare(segmentOf(name), async () => version, ageMs);
        await index.add(segmentOf(name), { ...version, ...details(name), keptIn: "both" });
      },
      async fromPeer(name: string) {
        await index.add(segmentOf(name), { ...(await versionOf(name)), ...details(name), keptIn: "store" });
      },
      source: async (name: string, dueInMs = 1000) =>
        (await index.request(segmentOf(name), { playback: { dueInMs } }))?.by,
    };
  };
}

async function afterOneViewing() {
  const open = openBrowser();
  const first = open();
  for (const name of ["v0", "v2", "a0"]) await first.fromOrigin(name);
  for (const name of ["v1", "v3?token=ada"]) await first.fromPeer(name);
  return { open, first };
}

test("an earlier page's segment is reused only after one of its group has matched", async () => {
  const page = (await afterOneViewing()).open();
  await page.fromOrigin("a0");
  await page.fromOrigin("v9");
  assert.deepEqual([await page.source("v0"), await page.source("v1")], ["http-cache", "service"]);
  await page.fromOrigin("v0");
  assert.deepEqual([await page.source("v1"), await page.source("v2")], ["store", "store"]);
});

for (const change of [{ bytes: "second" }, { lastModified: "Tuesday" }])
  test(`a segment that differs in ${Object.keys(change)} ends the reuse, also for later pages`, async () => {
    const { open } = await afterOneViewing();
    for (let pages = 0; pages < 2; pages++) {
      const page = open(change);
      await page.fromOrigin("v0");
      assert.deepEqual([await page.source("v1"), await page.source("v2")], [undefined, "revalidation"]);
    }
  });

test("a segment of one viewing says nothing about those of another", async () => {
  const { open } = await afterOneViewing();
  const second = open({ bytes: "second" });
  await second.fromOrigin("v8");
  await second.fromPeer("v9");
  const third = open({ bytes: "second" });
  await third.fromOrigin("v8");
  assert.deepEqual([await third.source("v9"), await third.source("v1")], ["store", "service"]);
});

test("a segment that the page has held for long is no evidence", async () => {
  const page = (await afterOneViewing()).open();
  await page.fromOrigin("v0", 3 * minute);
  assert.equal(await page.source("v1"), "service");
});

test("an outdated segment stays so when the HTTP cache serves it again", async () => {
  const { open } = await afterOneViewing();
  await open({ bytes: "second" }).fromOrigin("v2");
  const page = open();
  await page.fromOrigin("v0");
  assert.equal(await page.source("v0"), "revalidation");
});

test("a page that has ended writes nothing", async () => {
  const { open } = await afterOneViewing();
  await open({ signal: AbortSignal.abort() }).fromPeer("v7");
  assert.equal(await open().source("v7"), undefined);
});

test("a segment with another signature, or with none, needs the service's hash", async () => {
  const { first } = await afterOneViewing();
  const sources = ["v3?token=ada", "v3?token=eve", "v3"].map((name) => first.source(name));
  assert.deepEqual(await Promise.all(sources), ["store", "service", "service"]);
});

test("a player that starts again in the same page needs new evidence", async () => {
  const { first } = await afterOneViewing();
  assert.equal(await first.source("v1", 0), "store");
  assert.deepEqual([await first.source("v0", 0), await first.source("v1")], ["http-cache", "service"]);
});

test("evidence ends with a long pause, and never outlasts the response's lifetime", async (t) => {
  const { first } = await afterOneViewing();
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  for (const [minutes, confirmed] of [
    [3, "store"],
    [8, "service"],
  ] as const) {
    now += minutes * minute;
    assert.equal(await first.source("v1"), "service");
    await first.fromOrigin("v0");
    assert.equal(await first.source("v1"), confirmed);
  }
});
