import assert from "node:assert/strict";
import { test } from "node:test";
import { isOfTrack, TrackNames } from "#sdk/content/track-names.ts";

const CDN = "https://cdn1.example:8443";

/** The names of the last segments, after three of each track were played in turn. */
function namesOf(...patterns: string[]): (string | undefined)[] {
  const tracks = new TrackNames();
  const urls = (number: string) => patterns.map((pattern) => CDN + pattern.replace("*", number));
  for (const url of ["1", "2", "3"].flatMap(urls)) tracks.played(url);
  return urls("3").map((url) => tracks.nameOf(url)?.slice(CDN.length));
}

test("a track is named by the number that advances, wherever that is", () => {
  for (const patterns of [
    ["/12/720p/seg-*.m4s"],
    ["/12/seg-*-v1-a1.ts"],
    ["/12/seg_*_720p.ts"],
    ["/12/*/segment.m4s"],
    ["/12/segment.php?n=*&title=4"],
    ["/12/chunk-stream0-*.m4s", "/12/chunk-stream1-*.m4s"],
    ["/12/seg-*-f1.m4s", "/12/seg-*-f2.m4s"],
  ])
    assert.deepEqual(namesOf(...patterns), patterns);
});

test("a repeated URL, and names without an order, are no track", () => {
  const tracks = new TrackNames();
  const urls = ["/12/init.mp4", "/12/init.mp4", "/12/a3f9.ts", "/12/77c0.ts"].map((path) => CDN + path);
  for (const url of urls) tracks.played(url);
  assert.deepEqual(
    urls.flatMap((url) => tracks.nameOf(url) ?? []),
    [],
  );
});

test("LL-HLS parts that are numbered within each segment have one track, with both numbers left out", () => {
  const names = ["seg12.3.m4s", "v1_seg12_part10.mp4?v=2", "video1_part123.mp4", "part7.m4s", "12/3.m4s"];
  assert.deepEqual(
    names.map((name) =>
      new TrackNames().played(`${CDN}/live/${name}`, { isPart: true })?.replace(`${CDN}/live/`, ""),
    ),
    ["seg*.*.m4s", "v1_seg*_part*.mp4?v=2", undefined, undefined, undefined],
  );
});

test("a time and a counter that both advance are one track, and a switch of renditions is none", () => {
  const nameAfter = (...paths: string[]) => {
    const tracks = new TrackNames();
    for (const path of paths) tracks.played(CDN + path);
    return tracks.nameOf(CDN + paths.at(-1))?.slice(CDN.length);
  };
  const twice = [0, 1, 2].flatMap((n) => [1, 2].map((id) => `/l_${id}_${1798930000 + 2 * n}_001${n}.m4s`));
  assert.equal(nameAfter(...twice), "/l_2_*_*.m4s");
  assert.equal(nameAfter("/v1/6.ts", "/v1/7.ts", "/v2/8.ts"), undefined);
  assert.equal(nameAfter("/v1/6.ts", "/v1/7.ts", "/v2/8.ts", "/v2/9.ts"), "/v2/*.ts");
});

test("a track's name stands for any number in the place of each star, and for nothing else", () => {
  const urls = ["v1/7.ts", "v1/0123.ts", "v2/7.ts", "v1/7a.ts", "v1/.ts", "v1/7.ts?v=2"];
  assert.deepEqual(
    urls.filter((url) => isOfTrack("v1/*.ts", url)),
    ["v1/7.ts", "v1/0123.ts"],
  );
});
