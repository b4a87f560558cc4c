import assert from "node:assert/strict";
import { test } from "node:test";
import { EarlierTracks } from "#sdk/video/hashes/earlier-tracks.ts";

const CDN = "https://cdn.example/";

function taken(stored: readonly string[], name: string): string[] {
  const tracks = new EarlierTracks(stored.map((path) => ({ key: CDN + path })));
  return tracks.take(CDN + name).map(({ key }) => key.slice(CDN.length));
}

for (const name of [
  "Rp/N.m4s",
  "Rp_N.ts",
  "seg-N-vR-a1.ts",
  "N/R.m4s",
  "get?n=N&height=R",
  "R.mp4?rivulet-bytes=N0-N9",
])
  test(`segments named ${name} are told apart by rendition`, () => {
    const pathOf = (height: number, number: number) =>
      name.replace("R", `${height}`).replaceAll("N", `${number}`);
    const rendition = (height: number) => [1, 2, 3, 4].map((number) => pathOf(height, number));
    const stored = [...rendition(720), ...rendition(1080), pathOf(2160, 1)];
    const track = (height: number) =>
      name
        .replace("R", `${height}`)
        .replace(/\?rivulet.*/, "")
        .replace("N", "*");
    assert.deepEqual(taken(stored, track(720)), rendition(720));
    assert.deepEqual(taken(stored, track(360)), []);
  });

test("a segment whose name has no order stands only for itself", () => {
  assert.deepEqual(taken(["a8f3.ts", "c21e.ts"], "a8f3.ts"), ["a8f3.ts"]);
});
