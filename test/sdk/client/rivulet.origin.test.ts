import assert from "node:assert/strict";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { MIB } from "#sdk/base/bytes.ts";
import { seededRandom } from "#sdk/base/random.ts";
import type { CallerInit } from "#sdk/client/http.ts";
import { FetchOrigin } from "#sdk/platform/origin/origin.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { openVirtualSite } from "#test/support/client/virtual-site.ts";
import { casesOf, fullTest, isFull } from "#test/support/full.ts";
import { bytesOf, PIECE_BYTES, settled } from "../../support/client/sample.ts";
import { bytesIn, peersHave, VIDEO } from "../../support/client/site.ts";
import { waitFor } from "../../support/wait-for.ts";

const isSame = (some: Uint8Array, other: Uint8Array) => Buffer.from(some).equals(other);

test("a lone visitor's large download is one cacheable request, and is seeded", async (t) => {
  const large = bytesOf((isFull ? 40 : 4) * MIB);
  const { origin, visit } = await openVirtualSite(t, { "large.zip": large });
  const { rivulet } = visit();
  assert.ok(isSame(await bytesIn(await rivulet.fetch("/large.zip")), large));
  const sent = origin.log
    .requests("/large.zip")
    .map(({ headers }) => [headers.range, headers["cache-control"]]);
  assert.deepEqual(sent, [[undefined, undefined]]);
  assert.ok(rivulet.has("/large.zip"));
});

fullTest(
  "a response that nobody reads pauses its download, and holds up no other request for the file",
  async (t) => {
    const large = bytesOf(40 * MIB);
    const { origin, visit } = await openVirtualSite(t, { "large.zip": large });
    const { rivulet, of } = visit();
    const unread = await rivulet.fetch("/large.zip");
    await waitFor(() => of("piece").length >= (15 * MIB) / PIECE_BYTES);
    assert.ok(isSame(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO));
    assert.ok(of("piece").length < (20 * MIB) / PIECE_BYTES);
    assert.ok(isSame(await bytesIn(await rivulet.fetch("/large.zip")), large));
    assert.ok(isSame(await bytesIn(unread), large));
    assert.equal(origin.log.downloads("/large.zip").length, 1);
  },
);

test("each try of the page is one request, and gets the origin's own error", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet } = visit();
  origin.faults.set("/video.bin", { status: 503, retryAfter: "3600", times: 2 });
  for (const count of [1, 2]) {
    const response = await rivulet.fetch("/video.bin");
    assert.deepEqual([response.status, response.headers.get("retry-after")], [503, "3600"]);
    await bytesIn(response);
    assert.equal(origin.log.requests("/video.bin").length, count);
  }
  assert.ok(isSame(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO));
  assert.ok(rivulet.has("/video.bin"));
});

test("small ranges go out as they are, and together become pieces that are seeded", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet } = visit();
  const step = PIECE_BYTES / 2 + 7;
  for (let start = 0; start < VIDEO.length; start += step) {
    const response = await rivulet.fetch("/video.bin", {
      headers: { range: `bytes=${start}-${start + step - 1}` },
    });
    assert.ok(isSame(await bytesIn(response), VIDEO.subarray(start, start + step)));
  }
  assert.equal(origin.log.bytes("/video.bin"), VIDEO.length);
  await waitFor(() => rivulet.has("/video.bin"));
});

test("a small range is not rounded to pieces where a peer has them and the origin is tried first", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  await bytesIn(await visit().rivulet.fetch("/video.bin"));
  const { rivulet, first } = visit();
  await first("peer-connected");
  await peersHave(rivulet, "/video.bin", 0, VIDEO.length);
  const response = await rivulet.fetch("/video.bin", { headers: { range: "bytes=100-199" } });
  assert.ok(isSame(await bytesIn(response), VIDEO.subarray(100, 200)));
  assert.equal(origin.log.bytes("/video.bin"), VIDEO.length + 100);
});

test("a file whose stored pieces are gone takes a few requests, not one a piece", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const store = new MemoryStore({ quotaBytes: 64 * MIB });
  const put = t.mock.method(store, "put");
  const { rivulet } = visit({ environment: { store: async () => store } });
  await bytesIn(await rivulet.fetch("/video.bin"));
  await waitFor(() => rivulet.client.unsaved().length === 0);
  for (const call of put.mock.calls) await store.delete(call.arguments[0]);
  origin.log.reset();
  assert.ok(isSame(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO));
  assert.ok(
    origin.log.requests().length <= 3,
    origin.log
      .requests()
      .map(({ range }) => range)
      .join(),
  );
});

test("a download that began from a peer is completed by it when the origin gets another version", async (t) => {
  const large = bytesOf(6 * MIB);
  const { origin, visit } = await openVirtualSite(t, { "large.zip": large });
  await bytesIn(await visit().rivulet.fetch("/large.zip"));
  const { rivulet, first } = visit();
  await first("peer-connected");
  await peersHave(rivulet, "/large.zip", 0, large.length);
  const response = await rivulet.fetch("/large.zip");
  origin.files.set("/large.zip", bytesOf(6 * MIB, 9));
  assert.ok(isSame(await bytesIn(response), large));
});

test("a file that is stored compressed, and decoded by the browser, does not make the manifest stale", async (t) => {
  const gzipped = gzipSync(VIDEO);
  const { origin, visit } = await openVirtualSite(t, { "game.data": gzipped });
  origin.faults.set("/game.data", { headers: { "Content-Encoding": "gzip" } });
  const { rivulet, of } = visit();
  assert.ok(isSame(await bytesIn(await rivulet.fetch("/game.data")), VIDEO));
  assert.deepEqual(of("problem"), []);
});

test("a response that is far longer than the listed file arrives whole", async (t) => {
  const decoded = new Uint8Array(24 * MIB);
  const { origin, visit } = await openVirtualSite(t, { "game.data": gzipSync(decoded) });
  origin.faults.set("/game.data", { headers: { "Content-Encoding": "gzip" } });
  assert.ok(isSame(await bytesIn(await visit().rivulet.fetch("/game.data")), decoded));
});

test("requests that have begun with a changed file's first pieces all get the origin's version", async (t) => {
  const listed = bytesOf(MIB);
  const changed = listed.map((byte, at) => (at < MIB / 2 ? byte : byte ^ 1));
  const { origin, visit } = await openVirtualSite(t, { "a.zip": listed });
  const { rivulet } = visit();
  await bytesIn(await rivulet.fetch("/a.zip", { headers: { range: `bytes=0-${PIECE_BYTES - 1}` } }));
  origin.files.set("/a.zip", changed);
  const bodies = await Promise.all([1, 2].map(async () => bytesIn(await rivulet.fetch("/a.zip"))));
  assert.deepEqual(
    bodies.map((body) => isSame(body, changed)),
    [true, true],
  );
});

test("a body that began with stored bytes of another version fails, and is never a mix", async (t) => {
  const { origin, visit } = await openVirtualSite(t, { "a.zip": bytesOf(MIB) });
  const { rivulet } = visit();
  await bytesIn(await rivulet.fetch("/a.zip", { headers: { range: `bytes=0-${PIECE_BYTES - 1}` } }));
  origin.files.set("/a.zip", bytesOf(MIB, 9));
  await assert.rejects(bytesIn(await rivulet.fetch("/a.zip")), { code: "stale-manifest" });
});

for (const [trouble, status] of casesOf(
  [
    ["has another version", undefined],
    ["responds with 403", 403],
    ["responds with 503", 503],
  ] as const,
  2,
))
  test(`a slow peer completes the rest of a response if the origin ${trouble}, also for a later request`, async (t) => {
    const listed = bytesOf(MIB);
    const { origin, network, visit } = await openVirtualSite(t, { "a.zip": listed });
    // A check at the failing origin would withhold the file.
    await bytesIn(await visit({ options: { shareBehindLogin: true } }).rivulet.fetch("/a.zip"));
    network.link = { latencyMs: 200, bytesPerSecond: MIB / 8 };
    const { rivulet } = visit();
    await peersHave(rivulet, "/a.zip", 0, MIB);
    origin.log.reset();
    if (status) origin.faults.set("/a.zip", { status });
    else origin.files.set("/a.zip", bytesOf(MIB, 9));
    for (const start of [MIB / 2, 0]) {
      const init: CallerInit = {
        headers: { range: `bytes=${start}-` },
        isRest: true,
        rates: { origin: 10 * MIB },
      };
      const rest = (await rivulet.fetchListed("/a.zip", init)) ?? assert.fail(`No rest from ${start} on.`);
      assert.ok(isSame(await bytesIn(rest), listed.subarray(start)));
    }
    assert.ok(origin.log.requests("/a.zip").length > 0);
  });

test("destroy ends a body that is the origin's own, and its request", async (t) => {
  const { origin, visit } = await openVirtualSite(t, { "a.zip": bytesOf(2 * MIB) });
  origin.files.set("/a.zip", bytesOf(2 * MIB, 9));
  origin.faults.set("/a.zip", { stallAfterBytes: MIB });
  const { rivulet } = visit();
  const rejected = assert.rejects(bytesIn(await rivulet.fetch("/a.zip")), { code: "destroyed" });
  await rivulet.destroy();
  await rejected;
  await waitFor(() => origin.log.requests("/a.zip").every(({ closed }) => closed));
});

test("a stalled request that the page gives up does not hold up its next one", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  origin.faults.set("/video.bin", { silent: true, times: 1 });
  const { rivulet } = visit();
  const abort = new AbortController();
  const stalled = assert.rejects(rivulet.fetch("/video.bin", { signal: abort.signal }));
  await waitFor(() => origin.log.requests("/video.bin").length > 0);
  const next = rivulet.fetch("/video.bin");
  await settled();
  abort.abort();
  await stalled;
  assert.ok(isSame(await bytesIn(await next), VIDEO));
});

test("where Range needs a preflight, another origin gets the page's own range, and then no range for the rest", async (t) => {
  const site = await openVirtualSite(t);
  const options = { random: seededRandom(1), page: "https://site.example", preflightsRanges: () => true };
  const { rivulet } = site.visit({ environment: { origin: () => new FetchOrigin(options) } });
  await rivulet.ready;
  const range = `bytes=0-${2 * PIECE_BYTES - 1}`;
  await bytesIn(await rivulet.fetch("/video.bin", { headers: { range } }));
  await waitFor(() => rivulet.stats.originBytes > 0);
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
  assert.deepEqual(
    site.origin.log.requests("/video.bin").map((request) => request.range ?? request.method),
    [range, "GET", "HEAD"],
  );
});
