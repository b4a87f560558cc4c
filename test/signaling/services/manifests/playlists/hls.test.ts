import assert from "node:assert/strict";
import { test } from "node:test";
import { bytesOf, mediaPlaylist } from "../../../../support/signaling/manifest-stage.ts";
import { readAll, readerStage } from "../../../../support/signaling/reader-stage.ts";

test("byte ranges continue from the previous one, also over a gap, and each segment has its duration and init", async (t) => {
  const { read, nameOf } = await readerStage(t);
  const text = `#EXTM3U
    #EXT-X-MEDIA-SEQUENCE:7
    #EXT-X-DEFINE:NAME="file",VALUE="a.mp4"
    #EXT-X-MAP:URI="{$file}",BYTERANGE="100"
    #EXTINF:2.0020000001,one
    #EXT-X-BYTERANGE:50@100
    {$file}
    #EXT-X-GAP
    #EXTINF:1,
    #EXT-X-BYTERANGE:10
    a.mp4
    #EXT-X-BYTERANGE:40
    #EXTINF:2,
    a.mp4
    #EXTINF:1,
    #EXT-X-BYTERANGE:many
    a.mp4
    #EXT-X-DISCONTINUITY
    #EXT-X-MAP:URI="b.mp4",BYTERANGE="20@5"
    #EXTINF:4,
    b.m4s#fragment`;
  const [reading = assert.fail()] = await read("/a.m3u8", text);
  assert.deepEqual(
    [...reading.segments].map((one) => [
      nameOf(one),
      Math.round(one.durationMs ?? 0),
      one.init && nameOf(one.init),
    ]),
    [
      ["/a.mp4 100-149", 2002, "/a.mp4 0-99"],
      ["/a.mp4 160-199", 2000, "/a.mp4 0-99"],
      ["/b.m4s", 4000, "/b.mp4 5-24"],
    ],
  );
  assert.deepEqual(reading.inits.map(nameOf), ["/a.mp4 0-99", "/b.mp4 5-24"]);
});

test("keys and segments on other origins are left out", async (t) => {
  const { read, namesOf } = await readerStage(t);
  const names = ["a.ts", "//other.example/b.ts", "\\\\other.example/c.ts", "http://other.example/d.ts"];
  assert.deepEqual(namesOf((await read("/a.m3u8", mediaPlaylist(names)))[0]), ["/a.ts"]);
  const head = '#EXT-X-KEY:METHOD=AES-128,URI="k?1"\n';
  assert.deepEqual(namesOf((await read("/a.m3u8", mediaPlaylist(["k?2", "a.ts"], { head })))[0]), ["/a.ts"]);
});

test("tracks keep their ids when URLs and measured bandwidths differ, and are fetched only when read", async (t) => {
  const { open, origin } = await readerStage(t);
  const multivariant = (session: number) => `#EXTM3U
    #EXT-X-MEDIA:TYPE=SUBTITLES,GROUP-ID="s",NAME="en",URI="${session}/s.m3u8"
    #EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID="a",NAME="en",URI="${session}/a.m3u8"
    #EXT-X-STREAM-INF:BANDWIDTH=${session}00,RESOLUTION=64x36
    ${session}/1.m3u8
    #EXT-X-STREAM-INF:BANDWIDTH=${session}50,RESOLUTION=64x36
    ${session}/2.m3u8`;
  const [one, other] = [await open("/1.m3u8", multivariant(1)), await open("/2.m3u8", multivariant(2))];
  assert.deepEqual(
    one.tracks.map(({ kind, url }) => `${kind} ${url.pathname}`),
    ["audio /1/a.m3u8", "video /1/1.m3u8", "video /1/2.m3u8", "text /1/s.m3u8"],
  );
  const ids = one.tracks.map(({ id }) => id);
  assert.deepEqual(
    other.tracks.map(({ id }) => id),
    ids,
  );
  assert.equal(new Set(ids).size, 4);
  assert.equal(origin.log.requests().length, 2);
  origin.files.set("/1/2.m3u8", bytesOf(mediaPlaylist(["a.ts"])));
  assert.deepEqual(
    (await readAll(one)).map(({ track }) => track.url.pathname),
    ["/1/2.m3u8"],
  );
});
