import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { gzipSync } from "node:zlib";
import { MIB } from "#sdk/base/bytes.ts";
import type { CallerInit } from "#sdk/client/http.ts";
import type { TestRivulet } from "#test/support/client/test-rivulet.ts";
import { isProbe } from "#test/support/test-origin-log.ts";
import { bytesOf, PIECE_BYTES } from "../../support/client/sample.ts";
import { bytesIn } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";
import { casesOf, fullTest } from "../../support/full.ts";
import { waitFor } from "../../support/wait-for.ts";

const PATH = "/model.json";
/** Gzip shrinks it to a third, and is quick with runs of zeros. */
const FILE = bytesOf(MIB).map((byte, at) => (at % 1024 < 320 ? byte : 0));
const GZIPPED_BYTES = gzipSync(FILE, { level: 9 }).byteLength;
const PATIENT = { options: { patienceMs: 60_000 } };

async function compressingSite(t: TestContext) {
  const site = await openVirtualSite(t, { "model.json": FILE }, { compress: true });
  const { log } = site.origin;
  const requests = () => log.downloads(PATH).map(({ method, range }) => range ?? method);
  const sentBytes = () => log.downloads(PATH).reduce((sum, { bytes }) => sum + bytes, 0);
  /** A visitor that has this range of the file. */
  const holder = async (range: string) => {
    const { rivulet } = site.visit();
    await bytesIn(await rivulet.fetch(PATH, { headers: { range: `bytes=${range}` } }));
    log.reset();
    return rivulet;
  };
  return { ...site, requests, sentBytes, holder };
}

async function assertLoads(rivulet: TestRivulet): Promise<void> {
  assert.ok(Buffer.from(await bytesIn(await rivulet.fetch(PATH))).equals(FILE));
}

test("a peer uploads little more than the gzipped file, and the origin is only asked whether it compresses", async (t) => {
  const { visit, holder, requests } = await compressingSite(t);
  const seeder = await holder("0-");
  const { rivulet } = visit(PATIENT);
  await assertLoads(rivulet);
  const { uploadedBytes } = seeder.stats;
  assert.ok(uploadedBytes > 0 && uploadedBytes <= 1.2 * GZIPPED_BYTES, `${uploadedBytes}`);
  assert.deepEqual([rivulet.stats.peerBytes, rivulet.stats.peers[0]?.downloadedBytes], [MIB, uploadedBytes]);
  assert.deepEqual(await waitFor(requests, { until: ({ length }) => length > 0 }), ["HEAD"]);
});

test("a player's segment of any media type costs no HEAD request", async (t) => {
  const { visit, holder, requests } = await compressingSite(t);
  await holder("0-524287");
  const { rivulet } = visit(PATIENT);
  await waitFor(() => rivulet.stats.peers.length > 0);
  await bytesIn(await rivulet.fetch(PATH, { playback: { dueInMs: 8000 } }));
  assert.deepEqual(
    requests().filter((request) => !isProbe(request)),
    ["bytes=524288-1048575"],
  );
});

test("a browser without CompressionStream exchanges plain chunks", async (t) => {
  const { visit, holder } = await compressingSite(t);
  const seeder = await holder("0-");
  // The end of virtual time restores it.
  Object.assign(globalThis, { CompressionStream: undefined });
  await assertLoads(visit(PATIENT).rivulet);
  assert.ok(seeder.stats.uploadedBytes >= MIB);
});

test("whichever part a peer has, the origin sends at most the compressed file", async (t) => {
  for (const range of casesOf(["262144-524287", "0-65535", "0-524287", "524288-"])) {
    const { visit, holder, requests, sentBytes } = await compressingSite(t);
    await holder(range);
    const { rivulet } = visit();
    await waitFor(() => rivulet.stats.peers.length > 0);
    await assertLoads(rivulet);
    assert.deepEqual(
      requests().filter((one) => one !== "HEAD"),
      ["GET"],
      range,
    );
    assert.ok(sentBytes() <= GZIPPED_BYTES);
  }
});

test("a compressed file with a stored middle is requested once, and whole", async (t) => {
  // The middle is long enough for a plain response to be cancelled there.
  const text = Buffer.alloc(4 * MIB);
  for (let at = 0; at < text.length; at += 4096) text.write(`${at}`, at);
  const { origin, visit } = await openVirtualSite(t, { "model.json": text }, { compress: true });
  const { rivulet } = visit();
  await bytesIn(await rivulet.fetch(PATH, { headers: { range: `bytes=${MIB / 4}-${1.25 * MIB - 1}` } }));
  origin.log.reset();
  assert.ok(text.equals(await bytesIn(await rivulet.fetch(PATH))));
  assert.deepEqual(
    origin.log.requests().map(({ method, range }) => range ?? method),
    ["HEAD", "GET"],
  );
});

test("visitors who want the file at the same time do not split it into ranges", async (t) => {
  const { visit, requests } = await compressingSite(t);
  const visitors = [1, 2, 3].map(() => visit(PATIENT).rivulet);
  await waitFor(() => visitors.every(({ stats }) => stats.peers.length === 2));
  await Promise.all(visitors.map(assertLoads));
  assert.deepEqual(
    requests().filter((one) => one.startsWith("bytes")),
    [],
  );
});

test("without a stated size, stored pieces show whether a range for the rest is cheaper", async (t) => {
  for (const [range, expected] of [
    ["0-983039", "bytes=983040-1048575"],
    ["0-655359", "GET"],
  ] as const) {
    const { origin, holder, requests } = await compressingSite(t);
    const rivulet = await holder(range);
    origin.faults.set(PATH, { status: 405, times: 1 });
    await assertLoads(rivulet);
    assert.deepEqual(requests(), ["HEAD", expected]);
  }
});

test("the rest of a request for the whole file is compressed too, but a page's own range stays a range", async (t) => {
  for (const [isRest, expected] of [
    [true, ["HEAD", "GET"]],
    [false, ["bytes=131072-1048575"]],
  ] as const) {
    const { holder, requests } = await compressingSite(t);
    const rivulet = await holder("0-131071");
    const init: CallerInit = { headers: { range: "bytes=131072-" }, caller: "worker", isRest };
    const response = (await rivulet.fetchListed(PATH, init)) ?? (await rivulet.fetch(PATH, init));
    assert.ok(Buffer.from(await bytesIn(response)).equals(FILE.subarray(131_072)));
    assert.deepEqual(requests(), expected);
  }
});

test("a compressed file that has changed, and whose peer falls silent, reaches the page as the origin has it", async (t) => {
  const { origin, network, visit, holder, requests } = await compressingSite(t);
  await holder("0-");
  const changed = FILE.map((byte, at) => (at < MIB / 2 ? byte : byte ^ 1));
  origin.files.set(PATH, changed);
  let sentBytes = 0;
  network.loses = (frame) => {
    sentBytes += frame.byteLength;
    return sentBytes > 2 * PIECE_BYTES;
  };
  const { rivulet } = visit({ options: { patienceMs: 1000 } });
  assert.ok(Buffer.from(await bytesIn(await rivulet.fetch(PATH))).equals(changed));
  assert.ok(rivulet.stats.peerBytes > 0);
  // The fallback shows the change, and brings the new version.
  assert.deepEqual(requests(), ["HEAD", "GET"]);
});

test("the stats count what the origin sent on the wire", async (t) => {
  const { visit, sentBytes } = await compressingSite(t);
  const { rivulet } = visit();
  await assertLoads(rivulet);
  const { originBytes, resources } = rivulet.stats;
  assert.deepEqual([originBytes, resources[0]?.originBytes, sentBytes()], Array(3).fill(GZIPPED_BYTES));
});

fullTest("a changed file that the fallback continues may be longer than the read-ahead limit", async (t) => {
  const { origin, network, visit, holder, requests } = await compressingSite(t);
  await holder("0-");
  const longer = new Uint8Array(20 * MIB);
  longer.set(FILE.subarray(0, MIB / 2));
  let sentBytes = 0;
  network.loses = (frame) => {
    sentBytes += frame.byteLength;
    // After the probes, which would show the new length.
    if (sentBytes > PIECE_BYTES) origin.files.set(PATH, longer);
    return sentBytes > 2 * PIECE_BYTES;
  };
  const { rivulet } = visit({ options: { patienceMs: 1000 } });
  assert.ok(Buffer.from(await bytesIn(await rivulet.fetch(PATH))).equals(longer));
  assert.deepEqual(requests(), ["HEAD", "GET"]);
});
