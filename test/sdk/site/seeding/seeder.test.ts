import "../../../support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { ListedFileEntry } from "#sdk/client/manifest/listed-files.ts";
import { type Load, loadOf, type Timing } from "#sdk/platform/loads.ts";
import type { CachedPart, CacheQuery } from "#sdk/site/seeding/cache-reader.ts";
import { Seeder } from "#sdk/site/seeding/seeder.ts";

const ORIGIN = "https://site.example";
const FILE = `${ORIGIN}/a.bin`;
const SIZE = 1_000_000;
const SINCE = 1_700_000_000_000;
const CHUNK = 250_000;

type Head = Partial<Extract<CachedPart, { type: "head" }>> & { readonly encodedBytes?: number };

/** A whole response from the network, unless `timing` says otherwise. */
function response(timing: Partial<Timing> = {}): Load {
  const { encodedBodySize = SIZE } = timing;
  const sizes = { encodedBodySize, decodedBodySize: SIZE, transferSize: encodedBodySize + 300 };
  const about = { name: FILE, initiatorType: "fetch", startTime: 0, workerStart: 0, responseStatus: 200 };
  return loadOf({ ...about, ...sizes, ...timing });
}
const MEDIA = response({ initiatorType: "audio", responseStatus: 206 });

function player(spans: readonly (readonly [number, number])[], isReadable = false): Load {
  return { kind: "player", url: FILE, spans, isReadable };
}

/** `cached`: what the HTTP cache has. All files have `SIZE` bytes. */
function stage(
  t: TestContext,
  cached: Readonly<Record<string, Head>> = { [FILE]: {} },
  { listed = [FILE], isSilent = true, hasRanges = true, quotaBytes = 10 * SIZE } = {},
) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: SINCE });
  const stored = new Map<string, number>();
  const reads: (CacheQuery & { range?: object })[] = [];
  const found: [url: string, isCached: boolean][] = [];
  const counted = { wire: 0, decoded: 0 };
  const countedUrls = new Set<string>();
  const seeder = new Seeder({
    quotaBytes,
    since: SINCE,
    engine: {
      sizeOf: (url) => (listed.includes(url) ? SIZE : undefined),
      has: (url) => stored.get(url) === SIZE,
      async adopt(url, { byteLength }) {
        stored.set(url, (stored.get(url) ?? 0) + byteLength);
        return byteLength;
      },
      used(url, start, end, _from, wireBytes = 0) {
        countedUrls.add(url);
        counted.wire += wireBytes;
        counted.decoded += end - start;
      },
      catalogue: () => ({
        content: "c",
        entries: listed.map(
          (url): ListedFileEntry => [url, SIZE, CHUNK, undefined, new Uint8Array(), new Uint8Array()],
        ),
      }),
    },
    cache: {
      origin: ORIGIN,
      isSilent,
      hasRanges,
      found: (...report) => void found.push(report),
      async *readPlayed(url, range) {
        reads.push({ url, range });
        if (cached[url])
          yield { type: "bytes", offset: range.start, bytes: new Uint8Array(range.end - range.start) };
      },
      async *read(query) {
        reads.push(query);
        const head = cached[query.url];
        if (!head) return;
        yield { type: "head", isPrivate: false, date: SINCE, ageMs: 0, ...head };
        for (let offset = 0; offset < SIZE; offset += CHUNK)
          yield { type: "bytes", offset, bytes: new Uint8Array(CHUNK) };
        yield { type: "end", encodedBytes: head.encodedBytes ?? SIZE };
      },
    },
  });
  t.after(() => seeder.close());
  const wait = async (seconds: number) => {
    for (let second = 0; second <= seconds; second++) {
      if (second > 0) t.mock.timers.tick(1000);
      await new Promise(setImmediate);
    }
  };
  const report = (...loads: readonly Load[]) => {
    for (const load of loads) seeder.report(load);
    return wait(0);
  };
  return {
    seeder,
    report,
    wait,
    reads,
    found,
    counted,
    countedUrls,
    stored: (url = FILE) => stored.get(url) ?? 0,
  };
}

test("a loaded file is imported once, and each download counts by its size on the wire", async (t) => {
  const { report, stored, reads, found, counted } = stage(t);
  await report(response({ encodedBodySize: 300_000 }), response({ encodedBodySize: 300_000 }));
  assert.deepEqual([stored(), reads.length, found], [SIZE, 1, [[FILE, true]]]);
  assert.deepEqual(counted, { wire: 600_000, decoded: 2 * SIZE });
});

for (const [what, timing] of [
  ["from the HTTP cache", { transferSize: 0 }],
  ["that was revalidated", { transferSize: 300 }],
] as const)
  test(`a file ${what} is imported, and not counted`, async (t) => {
    const { report, stored, counted } = stage(t);
    await report(response(timing));
    assert.deepEqual([stored(), counted.wire], [SIZE, 0]);
  });

test("Firefox's report of a revalidation is not counted as a second download", async (t) => {
  const { report, counted } = stage(t, {});
  const load = { ...response(), mayBeRevalidated: true };
  await report(load, load);
  assert.equal(counted.wire, SIZE);
});

test("a file that the HTTP cache lacks counts all the same, and the Service Worker is told once", async (t) => {
  const { report, found, counted } = stage(t, {});
  await report(response(), response());
  assert.deepEqual([counted.wire, found], [2 * SIZE, [[FILE, false]]]);
});

test("unlisted files, other hosts, errors, ranges and the engine's own requests are not looked up", async (t) => {
  const other = "https://cdn.example/a.bin";
  const { seeder, report, wait, reads, counted } = stage(t, undefined, { listed: [FILE, other] });
  await report(response({ name: `${FILE}#rivulet` }), response({ name: `${ORIGIN}/b.bin` }));
  seeder.search();
  await wait(5);
  assert.equal(counted.wire, 0);
  const small = { encodedBodySize: 100, decodedBodySize: 100 };
  await report(response({ name: other }), response({ responseStatus: 404, ...small }));
  await report(response({ responseStatus: 206, ...small }));
  assert.deepEqual([reads, counted.wire], [[], SIZE + 200]);
});

test("without a Service Worker, a miss that the console would show is not risked", async (t) => {
  const { seeder, report, wait, reads } = stage(t, {}, { isSilent: false });
  seeder.search();
  await report({ kind: "request", url: FILE });
  await wait(5);
  await report({ kind: "request", url: FILE, isUncached: true }, response());
  assert.deepEqual(reads, []);
});

const RANGE: Load = { kind: "range", url: FILE, offset: 0, bytes: new Uint8Array(5) };
const PERSONAL: Load = { kind: "request", url: FILE, isPersonal: true };

test("a file that was requested with credentials is counted, and not seeded in any way", async (t) => {
  const { seeder, report, wait, stored, counted } = stage(t);
  await report(PERSONAL);
  seeder.search();
  await wait(3);
  await report(RANGE, response(), MEDIA);
  await wait(30);
  assert.deepEqual([stored(), counted.wire], [0, 2 * SIZE]);
});

test("of ever new files the oldest are forgotten, but not that one was requested with credentials", async (t) => {
  const segments = Array.from({ length: 1001 }, (_, number) => `${ORIGIN}/${number}.ts`);
  const listed = [FILE, ...segments];
  const { report, stored, counted } = stage(t, { [FILE]: {} }, { listed });
  await report(PERSONAL, ...segments.map((name) => response({ name: `${name}#rivulet` })));
  // A file that is still known would be counted.
  listed.splice(1, 1);
  await report(response({ name: segments[0] as string }), response());
  assert.deepEqual([stored(), counted.wire], [0, SIZE]);
});

test("a private response is not seeded", async (t) => {
  const { report, stored } = stage(t, { [FILE]: { isPrivate: true } });
  await report(response());
  assert.equal(stored(), 0);
});

test("a Web Worker's file is looked up until its download has ended, by its Accept header, and counted once", async (t) => {
  const cached: Record<string, Head> = {};
  const { seeder, report, wait, stored, reads, counted } = stage(t, cached);
  await report({ kind: "request", url: FILE, accept: "image/avif" });
  seeder.search();
  await wait(10);
  cached[FILE] = { encodedBytes: 400_000 };
  await wait(60);
  assert.deepEqual(
    [stored(), counted, reads.at(-1)?.accept],
    [SIZE, { wire: 400_000, decoded: SIZE }, "image/avif"],
  );
  await report(response({ encodedBodySize: 400_000 }));
  assert.equal(counted.wire, 400_000, "Its late report adds nothing.");
});

test("an older response in the HTTP cache does not hide the download that replaces it", async (t) => {
  const cached: Record<string, Head> = { [FILE]: { date: SINCE - 60_000, isPrivate: true } };
  const { report, wait, stored, counted } = stage(t, cached);
  await report({ kind: "request", url: FILE });
  await wait(1);
  cached[FILE] = {};
  await wait(5);
  assert.deepEqual([stored(), counted.wire], [SIZE, SIZE]);
});

test("a search takes only what the origin sent during this visit, also through a CDN", async (t) => {
  const [old, viaCdn] = [`${ORIGIN}/old`, `${ORIGIN}/cdn`];
  const date = SINCE - 60_000;
  const cached = { [FILE]: {}, [old]: { date }, [viaCdn]: { date, ageMs: 60_000 } };
  const { seeder, wait, stored, counted } = stage(t, cached, { listed: Object.keys(cached) });
  seeder.search();
  await wait(5);
  assert.deepEqual([stored(), stored(old), stored(viaCdn), counted.wire], [SIZE, 0, SIZE, 2 * SIZE]);
});

test("a search finds a file that is stored compressed only in the form that the origin sent", async (t) => {
  const [file, decoded] = [`${ORIGIN}/a.gz`, `${ORIGIN}/a.gz/.decoded`];
  const { seeder, wait, stored, counted } = stage(
    t,
    { [file]: { isEncoded: false } },
    { listed: [file, decoded] },
  );
  seeder.search();
  await wait(5);
  assert.deepEqual([stored(file), stored(decoded), counted.wire], [SIZE, 0, SIZE]);
});

test("the parts of a slow response count for the form that the origin sent", async (t) => {
  const file = `${ORIGIN}/a.gz`;
  const { report, countedUrls } = stage(t, {}, { listed: [file, `${file}/.decoded`] });
  await report({ kind: "response", url: file, status: 0, wireBytes: 9, encodedBytes: 9, decodedBytes: 9 });
  assert.deepEqual([...countedUrls], [file]);
});

test("a search seeds nothing on a site that sends credentials for listed files", async (t) => {
  const unseen = `${ORIGIN}/unseen`;
  const { seeder, report, wait, stored, counted } = stage(t, { [unseen]: {} }, { listed: [FILE, unseen] });
  await report(PERSONAL);
  seeder.search();
  await wait(5);
  assert.deepEqual([stored(unseen), counted.wire], [0, SIZE]);
});

test("a page's own document is found under the name of its file", async (t) => {
  const pages = {
    [`${ORIGIN}/guide/?x=1`]: `${ORIGIN}/guide/index.html`,
    [`${ORIGIN}/faq`]: `${ORIGIN}/faq.html`,
  };
  const cached = Object.fromEntries(Object.keys(pages).map((url) => [url, {}]));
  const { report, stored } = stage(t, cached, { listed: Object.values(pages) });
  await report(...Object.keys(pages).map((name) => response({ name, initiatorType: "navigation" })));
  assert.deepEqual(
    Object.values(pages).map((url) => stored(url)),
    [SIZE, SIZE],
  );
});

test("no more is imported than the store may hold", async (t) => {
  const { report, stored } = stage(t, undefined, { quotaBytes: 600_000 });
  await report(response());
  assert.equal(stored(), 500_000);
});

test("a player's open response counts by its buffer, and not again when it ends", async (t) => {
  const { report, wait, counted } = stage(t, {});
  await report(
    player([[0, 0.2]]),
    player([
      [0.1, 0.3],
      [0.5, 0.6],
    ]),
  );
  await wait(1);
  assert.equal(counted.wire, 400_000);
  await report(MEDIA, player([[0, 1]]));
  await wait(1);
  assert.equal(counted.wire, SIZE);
});

for (const hasRanges of [true, false])
  test(`a player's complete response is imported from a cache that keeps ${hasRanges ? "ranges" : "it whole"}`, async (t) => {
    const { report, wait, reads, stored } = stage(t, undefined, { hasRanges });
    await report(MEDIA);
    await wait(30);
    assert.deepEqual([reads.map((read) => "range" in read), stored()], [[hasRanges], SIZE]);
  });

test("what a player has loaded is imported once its response has ended, and only once", async (t) => {
  const { report, reads, stored, found } = stage(t);
  await report(player([[0, 0.2]]));
  assert.equal(reads.length, 0);
  await report(player([[0, 0.4]], true), player([[0, 0.4]], true));
  await report(player([[0, 1]], true));
  assert.deepEqual(
    reads.map(({ range }) => range),
    [
      { start: 0, end: 400_000 },
      { start: 400_000, end: SIZE },
    ],
  );
  assert.deepEqual([stored(), found], [SIZE, [[FILE, true]]]);
});

test("after one miss, no more of a player's file is read", async (t) => {
  const { report, reads } = stage(t, {});
  await report(player([[0, 0.4]], true));
  await report(player([[0, 1]], true));
  assert.equal(reads.length, 1);
});

test("a player that the Service Worker serves is neither counted nor read from the HTTP cache", async (t) => {
  const { report, wait, reads, counted } = stage(t);
  await report(player([[0, 1]], true), { kind: "served", url: FILE });
  await wait(2);
  assert.deepEqual([reads, counted.wire], [[], 0]);
});

test("after it is closed nothing is read or counted", async (t) => {
  const { seeder, report, wait, reads, counted } = stage(t);
  seeder.search();
  seeder.close();
  await report(response());
  await wait(5);
  assert.deepEqual([reads, counted.wire], [[], 0]);
});
