import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import { openStreamSite } from "#test/support/client/stream-site.ts";
import { casesOf } from "#test/support/full.ts";
import { storeFolder } from "#test/support/signaling/title-stage.ts";

const FILM = "/film/index.m3u8";
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);

for (const [how, [first, second]] of casesOf(
  Object.entries({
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
  } as const),
  2,
))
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
