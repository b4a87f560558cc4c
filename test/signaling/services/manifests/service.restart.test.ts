import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Manifest } from "#sdk/content/manifest.ts";
import { channel, names } from "#test/support/signaling/channel-stage.ts";
import { mediaPlaylist, pathsOf, serve, stage } from "#test/support/signaling/manifest-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const [RED, BLUE] = [11, 22];
const sizesOf = ({ resources }: Manifest) => resources.map(({ sizeBytes }) => sizeBytes);

/** A channel whose broadcasts differ in the size of their files. `validators`: its origin sends an `ETag`. */
async function encoder(t: TestContext, validators = true) {
  const files = new Map<string, string>();
  let writes = 0;
  const site = await serve(t, (request, response) => {
    const body = files.get(request.url?.slice(1) ?? "") ?? "";
    const etag = request.url?.endsWith("m3u8") ? `"${writes}"` : `"${body.length}"`;
    if (request.headers["if-none-match"] === etag) response.writeHead(304).end();
    else response.writeHead(200, validators ? { etag } : {}).end(body);
  });
  const live = await stage(t, { alsoAllowed: [site] });
  const air = (size: number, from: number, to: number, more: Parameters<typeof mediaPlaylist>[1] = {}) => {
    writes++;
    for (const name of [...names(from, to), "init.mp4"]) files.set(name, "x".repeat(size));
    files.set("index.m3u8", mediaPlaylist(names(from, to), { sequence: from, ...more }));
  };
  const manifest = () => live.manifest(`${site}/index.m3u8`);
  const listed = (count: number) =>
    waitFor(manifest, {
      until: ({ resources }) => resources.length === count && live.service.load().fetchesRunning === 0,
    });
  return { ...live, files, air, manifest, listed };
}

const MAP = { head: '#EXT-X-MAP:URI="init.mp4"\n' };

for (const [how, { from, to, afterMs, validators }] of Object.entries({
  "whose numbers go back": { from: 0, to: 3, afterMs: 500, validators: false },
  "whose playlist looks the same": { from: 2, to: 8, afterMs: 500, validators: true },
  "whose playlist seems to continue": { from: 3, to: 9, afterMs: 500, validators: true },
  "while nobody watched": { from: 2, to: 8, afterMs: 3_600_000, validators: false },
  "that only the initialization section shows": { from: 20, to: 23, afterMs: 500, validators: false },
}))
  test(`after an encoder restart ${how}, no manifest lists the broadcast before it`, async (t) => {
    const { air, listed, manifest, clock } = await encoder(t, validators);
    air(RED, 2, 8, MAP);
    const before = await listed(7);
    air(BLUE, from, to, MAP);
    clock.pass(afterMs);
    assert.ok(!sizesOf(await manifest()).includes(RED));
    const after = await listed(1 + to - from);
    assert.deepEqual(new Set(sizesOf(after)), new Set([BLUE]));
    assert.ok(after.resources.every(({ firstPiece = 0 }) => firstPiece >= (before.live?.nextPiece ?? 1)));
  });

test("a playlist that a cache sets back keeps the piece numbers of what it names", async (t) => {
  const { air, listed, clock } = await encoder(t);
  air(RED, 0, 4);
  const before = await listed(4);
  air(RED, 0, 3);
  clock.pass(500);
  assert.deepEqual((await listed(4)).resources, before.resources);
});

test("names that are used in turn are hashed again, each when its turn has come", async (t) => {
  const { air, files, listed, manifest, clock } = await encoder(t, false);
  air(RED, 0, 3);
  await listed(3);
  files.set("s0.ts", "x".repeat(BLUE));
  files.set("index.m3u8", mediaPlaylist(["s1.ts", "s2.ts", "s0.ts"], { sequence: 1 }));
  clock.pass(500);
  await manifest();
  assert.deepEqual(sizesOf(await listed(3)), [RED, RED, BLUE]);
});

test("when a stream has ended and begins again, the next manifest is of the new broadcast", async (t) => {
  const { air, listed, manifest, clock } = await encoder(t);
  air(RED, 0, 8);
  await listed(8);
  air(RED, 0, 8, { ended: true });
  clock.pass(500);
  await assert.rejects(manifest(), /playlist-not-live/);
  air(BLUE, 0, 3);
  clock.pass(500);
  assert.ok(!sizesOf(await manifest()).includes(RED));
  assert.deepEqual(new Set(sizesOf(await listed(3))), new Set([BLUE]));
});

test("a live segment that was missing is requested again after half a second", async (t) => {
  const live = await channel(t);
  live.show(0, 2);
  live.origin.faults.set("/live/s1.ts", { status: 404, times: 1 });
  await live.lists("s0.ts");
  live.clock.pass(500);
  await live.lists("s0.ts", "s1.ts");
});

const DATED = {
  retryAfter: "Thu, 01 Jan 2015 00:00:30 GMT",
  headers: { date: "Thu, 01 Jan 2015 00:00:00 GMT" },
};

for (const [fault, waitMs] of [
  [{ retryAfter: "2" }, 2000],
  [DATED, 30_000],
  [{ retryAfter: "999999" }, 600_000],
  [{ retryAfter: "-1" }, 10_000],
] as const)
  test(`after Retry-After: ${fault.retryAfter} the origin is left alone for ${waitMs} ms`, async (t) => {
    const files = { "/a.bin": "a", "/a.m3u8": mediaPlaylist(["a.bin"]) };
    for (const path of Object.keys(files)) {
      const { origin, failure, manifest, clock } = await stage(t, { files });
      origin.faults.set(path, { ...fault, status: 503, times: 1 });
      await failure(path);
      clock.pass(waitMs - 1);
      assert.equal(await failure(path), "502 origin-failed");
      clock.pass(1);
      assert.deepEqual(pathsOf(await manifest(path)), ["a.bin"]);
    }
  });

test("a live playlist is not read before its Retry-After, whoever asks", async (t) => {
  const live = await channel(t);
  live.show(0, 1);
  await live.lists("s0.ts");
  live.origin.faults.set("/live/index.m3u8", { status: 429, retryAfter: "20", times: 1 });
  for (let ms = 0; ms < 20_000; ms += 500) {
    live.clock.pass(500);
    await live.manifest();
  }
  assert.equal(live.reads(), 2);
  live.show(0, 2);
  live.clock.pass(500);
  await live.lists("s0.ts", "s1.ts");
});
