import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import type { Environment } from "#sdk/client/environment.ts";
import type { CheckedOptions } from "#sdk/client/options.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import type { PieceStore } from "#sdk/engine/ports.ts";
import { LiveStore } from "#sdk/platform/store/live.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { OPEN_POLICY } from "#sdk/protocol/signaling/policy.ts";
import { watchCacheLimits } from "#test/support/cache-limits.ts";
import { openVirtualSite } from "#test/support/client/virtual-site.ts";
import { TVS, useNavigator } from "#test/support/platform/user-agents.ts";
import { memoryStorage } from "../../support/client/memory-storage.ts";
import { bytesOf, liveManifestOf, manifestOf, PIECE_BYTES } from "../../support/client/sample.ts";
import { bytesIn } from "../../support/client/site.ts";
import { storeWith } from "../../support/client/store-with.ts";
import { waitFor } from "../../support/wait-for.ts";

const SEGMENTS = [11, 12, 13, 14].map((seed) => bytesOf(2 * PIECE_BYTES - 9, seed));
const NOW = { playback: { dueInMs: 0 } };
const SOON = { playback: { dueInMs: 60_000 } };
/** A stream of another name. */
const OTHER = `${"B".repeat(21)}A`;

const segment = (n: number) => SEGMENTS[n] ?? assert.fail(`There is no segment ${n}.`);

/** A site with a live stream of which the first segment was published. */
async function streaming(t: TestContext) {
  const site = await openVirtualSite(t);
  const { files } = site.origin;
  const publish = async (from: number, end: number, stream?: string) => {
    const listed = SEGMENTS.slice(from, end).map((bytes, n) => [`${from + n}.ts`, bytes] as const);
    for (const [path, bytes] of listed) files.set(`/${path}`, bytes);
    const given = { first: 2 * from, ...(stream && { stream }) };
    const manifest = await liveManifestOf(Object.fromEntries(listed), given);
    files.set("/rivulet.json", new TextEncoder().encode(formatManifest(manifest)));
  };
  await publish(0, 1);
  const visit = async (given?: Parameters<typeof site.visit>[0]) => {
    const visitor = site.visit(given);
    await visitor.rivulet.ready;
    return visitor;
  };
  return { origin: site.origin, visit, publish };
}

test("a segment that was published after the page came is served, and passed on to the next viewer", async (t) => {
  const { origin, visit, publish } = await streaming(t);
  const first = await visit();
  assert.deepEqual(await bytesIn(await first.rivulet.fetch("/0.ts", NOW)), segment(0));
  const second = await visit({ options: { patienceMs: 60_000 } });
  await Promise.all([first.first("peer-connected"), second.first("peer-connected")]);
  await publish(0, 2);
  assert.deepEqual(await bytesIn(await first.rivulet.fetch("/1.ts", SOON)), segment(1));
  assert.deepEqual(await bytesIn(await second.rivulet.fetch("/1.ts?token=2", SOON)), segment(1));
  assert.deepEqual([...first.plain, ...second.plain], []);
  assert.equal(origin.log.copies("/1.ts"), 1);
  assert.equal(second.rivulet.stats.peerBytes, segment(1).length);
  assert.deepEqual(
    second.rivulet.stats.resources.map(({ path }) => path),
    ["1.ts"],
  );
});

test("a viewer who joins later is of the same content, though the manifest has moved on", async (t) => {
  const { origin, visit, publish } = await streaming(t);
  await publish(0, 2);
  const first = await visit();
  await bytesIn(await first.rivulet.fetch("/1.ts", NOW));
  await publish(1, 3);
  const second = await visit({ options: { patienceMs: 60_000 } });
  assert.deepEqual(await bytesIn(await second.rivulet.fetch("/1.ts", SOON)), segment(1));
  assert.equal(origin.log.copies("/1.ts"), 1);
});

test("what no manifest lists in time comes from the page's own fetch, and the next one is found", async (t) => {
  const { origin, visit, publish } = await streaming(t);
  const { rivulet, plain } = await visit();
  origin.files.set("/1.ts", segment(1));
  assert.deepEqual(await bytesIn(await rivulet.fetch("/1.ts", NOW)), segment(1));
  assert.deepEqual(plain, ["/1.ts"]);
  await publish(0, 3);
  assert.deepEqual(await bytesIn(await rivulet.fetch("/2.ts", SOON)), segment(2));
  assert.deepEqual(plain, ["/1.ts"]);
});

test("a stream that begins with an unlisted advert stays with the page's live manifest", async (t) => {
  const { origin, visit, publish } = await streaming(t);
  const { rivulet, plain } = await visit();
  const playlist = `${origin.url}/session/index.m3u8`;
  await bytesIn(await rivulet.fetch("/other.txt", { playback: { dueInMs: 0, playlist } }));
  await waitFor(() => rivulet.stats.unlistedBytes);
  await publish(0, 2);
  await bytesIn(await rivulet.fetch("/1.ts", { playback: { dueInMs: 60_000, playlist } }));
  assert.deepEqual([...plain].sort(), ["/other.txt", "/session/rivulet.json"]);
});

test("a stream whose queries matter is followed too", async (t) => {
  const { visit, publish } = await streaming(t);
  const { rivulet, plain } = await visit({ options: { mediaQuery: "match" } });
  await publish(0, 2);
  assert.deepEqual(await bytesIn(await rivulet.fetch("/1.ts", SOON)), segment(1));
  assert.deepEqual(plain, []);
});

test("when the manifest is of another stream, open pages share that one, and their totals continue", async (t) => {
  const { origin, visit, publish } = await streaming(t);
  const options = { patienceMs: 60_000 };
  const [first, second] = [await visit({ options }), await visit({ options })];
  const unread = await first.rivulet.fetch("/0.ts", NOW);
  await publish(0, 2, OTHER);
  for (const { rivulet, plain } of [first, second]) {
    const recovered = new Promise((resolve) => rivulet.on("recovered", resolve));
    assert.deepEqual([await bytesIn(await rivulet.fetch("/1.ts", SOON)), plain], [segment(1), ["/1.ts"]]);
    await recovered;
  }
  assert.deepEqual(await bytesIn(unread), segment(0));
  await waitFor(() => second.rivulet.stats.peers.length > 0);
  await publish(0, 3, OTHER);
  for (const { rivulet } of [first, second])
    assert.deepEqual(await bytesIn(await rivulet.fetch("/2.ts", SOON)), segment(2));
  assert.equal(origin.log.copies("/2.ts"), 1);
  const { originBytes, peerBytes, unlistedBytes } = first.rivulet.stats;
  assert.equal(unlistedBytes, segment(1).length);
  assert.equal(originBytes + peerBytes, segment(0).length + segment(1).length + segment(2).length);
  assert.deepEqual([...first.of("problem"), ...second.of("problem")], []);
});

test("a page that has played a recording gets the next broadcast under the same names", async (t) => {
  const { origin, visit, publish } = await streaming(t);
  const recording = { ...(await manifestOf({ "0.ts": segment(3) })), isVolatile: true };
  origin.files.set("/rivulet.json", Buffer.from(formatManifest(recording)));
  origin.files.set("/0.ts", segment(3));
  const { rivulet, plain } = await visit();
  for (const _ of [1, 2]) assert.deepEqual(await bytesIn(await rivulet.fetch("/0.ts", SOON)), segment(3));
  assert.deepEqual(plain, []);
  await publish(0, 1);
  assert.deepEqual(await bytesIn(await rivulet.fetch("/0.ts", SOON)), segment(0));
});

test("a live stream is kept in memory only: what the page may keep for its next visit holds nothing of it", async (t) => {
  const { visit } = await streaming(t);
  const stores: { kind: CheckedOptions["store"]; puts: number; closed: boolean }[] = [];
  const store: Environment["store"] = async ({ store: kind, memoryBytes }) => {
    const inner = new MemoryStore({ quotaBytes: memoryBytes });
    const made = { kind, puts: 0, closed: false };
    stores.push(made);
    const put: PieceStore["put"] = (hash, bytes) => {
      made.puts++;
      return inner.put(hash, bytes);
    };
    const close = () => {
      made.closed = true;
      return inner.close();
    };
    return storeWith({ put, close }, inner);
  };
  const { rivulet } = await visit({
    options: { store: "indexeddb", memoryBytes: 64 * MIB },
    environment: { store },
  });
  assert.deepEqual(await bytesIn(await rivulet.fetch("/0.ts", NOW)), segment(0));
  assert.deepEqual(stores, [{ kind: "indexeddb", puts: 0, closed: false }]);
  await rivulet.destroy();
  assert.ok(
    stores.every(({ closed }) => closed),
    "and nothing is left open",
  );
});

test("live segments are kept for the playlist's window, or else for 30 s", async (t) => {
  const { visit, publish } = await streaming(t);
  await publish(0, 2);
  const keepFor = t.mock.method(LiveStore.prototype, "keepFor");
  const { rivulet } = await visit();
  const keptMs = async (path: string, windowMs?: number) => {
    await bytesIn(await rivulet.fetch(path, { playback: { dueInMs: 0, live: true, windowMs } }));
    return keepFor.mock.calls.at(-1)?.arguments[0];
  };
  assert.deepEqual([await keptMs("/0.ts", 12_000), await keptMs("/1.ts")], [12_000, 30_000]);
});

test("unread pieces take at most 16 MiB and live segments 96 MiB, and half of that on a TV", async (t) => {
  const { visit } = await streaming(t);
  const limits = watchCacheLimits(t);
  const limitsOfVisit = async () => {
    const { rivulet } = await visit();
    await bytesIn(await rivulet.fetch("/0.ts", NOW));
    await rivulet.destroy();
    return limits().map((bytes) => bytes / MIB);
  };
  assert.deepEqual(await limitsOfVisit(), [16, 96]);
  useNavigator(t, { userAgent: TVS.lg });
  assert.deepEqual(await limitsOfVisit(), [8, 48]);
});

test("a control visit does not wait for a manifest that lists its segment", async (t) => {
  const { origin, visit } = await streaming(t);
  const storage = memoryStorage({
    "site policy": JSON.stringify({ ...OPEN_POLICY, controlPercent: 100 }),
  });
  // While the clock stands still, a wait would never end.
  const { rivulet } = await visit({ environment: { storage, now: () => 0 } });
  origin.files.set("/1.ts", segment(1));
  assert.deepEqual(await bytesIn(await rivulet.fetch("/1.ts", SOON)), segment(1));
});
