import assert from "node:assert/strict";
import { test } from "node:test";
import { sleep } from "#sdk/platform/timers.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { bytesOf, deferred, PIECE_BYTES } from "../../../support/client/sample.ts";
import { bytesIn, FILES, VIDEO } from "../../../support/client/site.ts";
import { storeWith } from "../../../support/client/store-with.ts";
import { openVirtualSite } from "../../../support/client/virtual-site.ts";

const PATIENT = { options: { patienceMs: 60_000, minBytesPerSecond: 1 } };
const WRONG = bytesOf(VIDEO.length, 99);

test("adopted bytes are the page's without a download from the origin, and count as the store's", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet, of } = visit();
  await rivulet.ready;
  assert.equal(await rivulet.adopt("/video.bin", VIDEO), VIDEO.length);
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
  assert.deepEqual(origin.log.downloads("/video.bin"), []);
  assert.deepEqual([rivulet.stats.storeBytes, rivulet.stats.originBytes], [VIDEO.length, 0]);
  assert.ok(of("piece").every(({ source }) => source.from === "store"));
  assert.equal(of("piece").length, 9);
});

test("what one visitor adopted another gets from it", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const first = visit();
  await first.rivulet.ready;
  const second = visit(PATIENT);
  // When they connect, the other has nothing yet.
  await second.first("peer-connected");
  await first.rivulet.adopt("/video.bin", VIDEO);
  // New pieces are announced to neighbours together, every 50 ms.
  await sleep(250);
  assert.deepEqual(await bytesIn(await second.rivulet.fetch("/video.bin")), VIDEO);
  assert.equal(second.rivulet.stats.peerBytes, VIDEO.length);
  assert.deepEqual(origin.log.downloads("/video.bin"), []);
});

test("of a part of a resource the whole pieces are adopted, and once", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet, of } = visit();
  await rivulet.ready;
  const part = VIDEO.subarray(PIECE_BYTES - 5, 4 * PIECE_BYTES - 1);
  assert.equal(await rivulet.adopt("/video.bin", part, PIECE_BYTES - 5), 2 * PIECE_BYTES);
  assert.equal(await rivulet.adopt("/video.bin", part, PIECE_BYTES - 5), 0, "They are cached already.");
  assert.equal(await rivulet.adopt("/video.bin", VIDEO.subarray(0, 9)), 0);
  const end = 8 * PIECE_BYTES;
  assert.equal(await rivulet.adopt("/video.bin", VIDEO.subarray(end), end), 77, "The last piece is short.");
  assert.equal(of("piece").length, 3);
});

test("two concurrent calls with the same bytes adopt them once", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet, of } = visit();
  await rivulet.ready;
  const adopted = await Promise.all([1, 2].map(() => rivulet.adopt("/video.bin", VIDEO)));
  assert.equal(
    adopted.reduce((sum, bytes) => sum + bytes, 0),
    VIDEO.length,
  );
  assert.equal(of("piece").length, 9);
});

test("wrong pieces are left out silently, and nothing is adopted for what is not listed", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet, of } = visit();
  await rivulet.ready;
  const mixed = VIDEO.slice();
  mixed.set(WRONG.subarray(0, 9), 3 * PIECE_BYTES);
  assert.equal(await rivulet.adopt("/video.bin", mixed), VIDEO.length - PIECE_BYTES);
  for (const [url, bytes, offset] of [
    ["/video.bin", WRONG, 0],
    ["/video.bin", VIDEO, 1],
    ["/video.bin", VIDEO, -PIECE_BYTES],
    ["/video.bin", VIDEO, 1e9],
    ["/video.bin", VIDEO, Number.NaN],
    ["/video.bin", new Uint8Array(), 0],
    ["/video.bin?other", VIDEO, 0],
    ["/other.txt", bytesOf(9), 0],
    ["/empty.txt", VIDEO, 0],
    ["http://", VIDEO, 0],
  ] as const)
    assert.equal(await rivulet.adopt(url, bytes, offset), 0, `${url} from ${offset} on`);
  assert.deepEqual(of("problem"), []);
  assert.equal(rivulet.stats.wastedBytes, 0);
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
  assert.equal(origin.log.bytes("/video.bin"), PIECE_BYTES);
});

test("the bytes stay the caller's, who may change them afterwards, or while they are being adopted", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  for (const amid of [false, true]) {
    origin.log.reset();
    const { rivulet, first } = visit({ options: { upload: false } });
    await rivulet.ready;
    const bytes = VIDEO.slice();
    const adopting = rivulet.adopt("/video.bin", bytes);
    await (amid ? first("piece") : adopting);
    bytes.fill(0);
    await adopting;
    assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
    assert.ok(rivulet.stats.storeBytes > 0);
    assert.equal(origin.log.bytes("/video.bin"), VIDEO.length - rivulet.stats.storeBytes);
    if (!amid) assert.equal(rivulet.stats.storeBytes, VIDEO.length);
  }
});

test("adopt waits for the manifest, and takes nothing after the page called destroy", async (t) => {
  const { visit } = await openVirtualSite(t);
  assert.equal(await visit().rivulet.adopt("/video.bin", VIDEO), VIDEO.length);
  const { rivulet } = visit();
  await rivulet.ready;
  const adopting = rivulet.adopt("/video.bin", VIDEO);
  await rivulet.destroy();
  assert.ok((await adopting) < VIDEO.length);
  assert.equal(await rivulet.adopt("/data.json", FILES["data.json"]), 0);
});

test("what the store has not confirmed is unsaved, and another page adopts all of it", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const disk = deferred();
  const slow = storeWith({ put: () => disk.promise });
  const closing = visit({ environment: { store: async () => slow } }).rivulet;
  await closing.ready;
  await bytesIn(await closing.fetch("/video.bin"));
  const unsaved = closing.client.unsaved();
  assert.equal(unsaved.length, 9);
  assert.ok(unsaved.every(({ url }) => new URL(url).pathname === "/video.bin"));
  // Pieces are hashed concurrently, so they are in any order.
  const third = unsaved.find(({ offset }) => offset === 2 * PIECE_BYTES);
  assert.deepEqual(third?.bytes, VIDEO.subarray(2 * PIECE_BYTES, 3 * PIECE_BYTES));
  disk.resolve();
  await waitFor(() => closing.client.unsaved().length === 0);
  await closing.destroy();
  origin.log.reset();
  const { rivulet } = visit();
  await rivulet.ready;
  const adopted = await Promise.all(
    unsaved.map(({ url, offset, bytes }) => rivulet.adopt(url, bytes, offset)),
  );
  assert.deepEqual(
    adopted,
    unsaved.map(({ bytes }) => bytes.length),
  );
  await bytesIn(await rivulet.fetch("/video.bin"));
  assert.deepEqual(origin.log.downloads("/video.bin"), []);
});

test("adopting keeps to the store's pace: it waits while 8 MiB are unsaved", async (t) => {
  const bytes = new Uint8Array(12 * 1024 * 1024);
  const { visit } = await openVirtualSite(t, { "zeros.bin": bytes });
  const disk = deferred();
  const { rivulet } = visit({ environment: { store: async () => storeWith({ put: () => disk.promise }) } });
  await rivulet.ready;
  const unsavedBytes = () => rivulet.client.unsaved().reduce((sum, { bytes }) => sum + bytes.length, 0);
  let done = false;
  const adopting = rivulet.adopt("/zeros.bin", bytes).then((adopted) => {
    done = true;
    return adopted;
  });
  await sleep(100);
  assert.deepEqual([done, unsavedBytes()], [false, 8 * 1024 * 1024]);
  disk.resolve();
  assert.equal(await adopting, bytes.length);
});

test("what a page used without fetch counts as used in the store", async (t) => {
  const { visit } = await openVirtualSite(t);
  const touched: string[][] = [];
  const store = storeWith({ touch: (hashes) => touched.push([...hashes]) });
  const { rivulet } = visit({ environment: { store: async () => store } });
  await rivulet.ready;
  await rivulet.adopt("/video.bin", VIDEO);
  rivulet.client.used("/video.bin", PIECE_BYTES - 1, 2 * PIECE_BYTES + 1);
  rivulet.client.used("/other.txt", 0, 9);
  assert.deepEqual([touched.length, touched[0]?.length], [1, 3]);
  assert.equal((await store.present(touched[0] ?? [])).size, 3);
});
