import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";
import { openStreamSite, SEGMENT_BYTES } from "#test/support/client/stream-site.ts";
import { storeFolder } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const FILM = "/film/index.m3u8";
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);

for (const [how, [first, second]] of Object.entries({
  "watch the same": [
    [0, 12],
    [0, 12],
  ],
  "watch different parts": [
    [0, 6],
    [6, 12],
  ],
  "overlap a little": [
    [0, 7],
    [5, 12],
  ],
  "leave early": [
    [0, 12],
    [0, 2],
  ],
  "are left early": [
    [0, 2],
    [0, 12],
  ],
} as const))
  test(`two viewers who ${how} cost the origin at most 1.1 times as much as without Rivulet`, async (t) => {
    const { film, viewer, copies } = await openStreamSite(t, {});
    const segments = film("/film", 12);
    const [ann, bob] = [segments.slice(...first), segments.slice(...second)];
    await viewer().load(FILM, ann);
    await viewer().follow(FILM, bob);
    const [withUs, without] = [sum(copies(segments)), ann.length + bob.length];
    assert.ok(withUs <= 1.1 * without, `${withUs} segments against ${without}`);
  });

test("with a mapped folder, each further viewer costs the origin its first segment", async (t) => {
  const folder = storeFolder(t);
  const { film, viewer, copies } = await openStreamSite(t, (origin) => ({
    origins: [],
    manifestAllowPrivate: false,
    originMap: [`${origin}/film/=${folder}`],
  }));
  const segments = film("/film");
  for (const { path, bytes } of segments) writeFileSync(join(folder, basename(path)), bytes);
  await viewer().load(FILM, segments);
  for (let n = 0; n < 3; n++) await viewer().follow(FILM, segments);
  assert.deepEqual(copies(segments), [4, 1, 1, 1, 1, 1, 1, 1]);
});

test("a reload takes all but its first segment from the store, unless the origin has other bytes by then", async (t) => {
  const { film, viewer, copies } = await openStreamSite(t, {});
  const segments = film("/film");
  const store = Object.assign(new MemoryStore({ quotaBytes: 64 * MIB }), { close() {} });
  const storage = memoryStorage();
  const visit = async (played: typeof segments) => {
    const { rivulet, load, play, serviceRequests } = viewer({}, { store: async () => store, storage });
    await load(FILM, played.slice(0, 1));
    await play(FILM, played.slice(1));
    await waitFor(() => store.pieces.size >= 2 * segments.length);
    const { storeBytes } = rivulet.stats;
    await rivulet.destroy();
    assert.deepEqual(serviceRequests(), []);
    return storeBytes / SEGMENT_BYTES;
  };
  assert.deepEqual([await visit(segments), await visit(segments)], [0, 7]);
  assert.deepEqual(copies(segments), [2, 1, 1, 1, 1, 1, 1, 1]);
  assert.doesNotMatch(storage.read("segments") ?? assert.fail(), /film|seg-/);
  assert.equal(await visit(film("/film")), 0);
});
