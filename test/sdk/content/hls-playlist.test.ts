import assert from "node:assert/strict";
import { test } from "node:test";
import { readHlsPlaylist } from "#sdk/content/hls-playlist.ts";
import { fc } from "#test/support/fast-check.ts";

const NOTHING = {
  segments: [],
  inits: [],
  parts: [],
  unfinished: [],
  keys: [],
  playlists: [],
  targetDurationMs: undefined,
  isEnded: false,
  isVod: false,
  nextSequence: 0,
  variables: new Map(),
};

test("segments and initialization sections are read from a media playlist", () => {
  const text = [
    "#EXTM3U",
    "#EXT-X-VERSION:7",
    '#EXT-X-MAP:URI="init.mp4"',
    "#EXTINF:4.0,a title, with a comma",
    "#EXT-X-PROGRAM-DATE-TIME:2024-01-01T00:00:00Z",
    "one.m4s?token=a:b",
    "",
    "#EXT-X-DISCONTINUITY",
    "#EXTINF: 4.0",
    '#EXT-X-MAP:SOMETHING="x",URI="other/init.mp4"',
    "# a comment",
    "two.m4s",
  ];
  const [, ...rest] = text;
  const head = '#EXTM3U url-tvg="https://tv.example/guide.xml"';
  for (const written of [
    text.join("\n"),
    text.join(" \r\n"),
    text.join("\r"),
    ["\uFEFF#EXTM3U", ...rest].join("\n"),
    [head, ...rest].join("\n"),
  ]) {
    assert.deepEqual(readHlsPlaylist(`${written}\n`), {
      ...NOTHING,
      segments: ["one.m4s?token=a:b", "two.m4s"],
      nextSequence: 2,
      inits: ["init.mp4", "other/init.mp4"],
    });
  }
});

test("a text that is not a playlist, or only the beginning of its first line, is not read", () => {
  for (const text of ["", "\n#EXTM3U", "#EXTM3", "<MPD>", "#EXTM3UX\n#EXTINF:1,\na.ts"]) {
    assert.equal(readHlsPlaylist(text), undefined, text);
  }
  assert.deepEqual(readHlsPlaylist("#EXTM3U"), NOTHING);
});

test("a playlist in a multivariant one is not a segment", () => {
  const text =
    '#EXTM3U\n#EXT-X-MEDIA:TYPE=AUDIO,URI="audio.m3u8"\n#EXT-X-STREAM-INF:BANDWIDTH=1\nvideo.m3u8\n';
  const playlists = ["audio.m3u8", "video.m3u8"];
  assert.deepEqual(readHlsPlaylist(text), { ...NOTHING, playlists });
});

test("the playlists that playback needs come before those of further languages and subtitles", () => {
  const audio = (name: string, more = "") =>
    `#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID="a",NAME="x,TYPE=SUBTITLES"${more},URI="${name}"`;
  const text = [
    '#EXTM3U\n#EXT-X-MEDIA:TYPE=SUBTITLES,GROUP-ID="s",NAME="en",DEFAULT=YES,URI="en.m3u8"',
    ...[audio("fr.m3u8"), audio("de.m3u8"), audio("en-sound.m3u8", ",DEFAULT=YES")],
    '#EXT-X-MEDIA:TYPE=CLOSED-CAPTIONS,GROUP-ID="c",INSTREAM-ID="CC1"',
    ...["#EXT-X-STREAM-INF:BANDWIDTH=1", "low.m3u8", "#EXT-X-STREAM-INF:BANDWIDTH=2", "high.m3u8"],
  ].join("\n");
  assert.deepEqual(readHlsPlaylist(text)?.playlists, [
    ...["fr.m3u8", "en-sound.m3u8", "low.m3u8", "high.m3u8"],
    ...["de.m3u8", "en.m3u8"],
  ]);
});

test("I-frame playlists are omitted", () => {
  const text = '#EXTM3U\n#EXT-X-I-FRAME-STREAM-INF:BANDWIDTH=1,URI="fast.m3u8"\n';
  assert.deepEqual(readHlsPlaylist(text), NOTHING);
});

test("the target duration is read, with or without a fraction", () => {
  const cases = {
    "6": 6000,
    " 6": 6000,
    "2.5": 2500,
    "0": undefined,
    "-1": undefined,
    x: undefined,
    "1e9": undefined,
  };
  for (const [text, targetDurationMs] of Object.entries(cases)) {
    const playlist = `#EXTM3U\n#EXT-X-TARGETDURATION:${text}\n`;
    assert.deepEqual(readHlsPlaylist(playlist), { ...NOTHING, targetDurationMs }, text);
  }
});

test("keys, complete parts and files that may still grow are told apart from segments", () => {
  const text = [
    "#EXTM3U",
    '#EXT-X-KEY:METHOD=AES-128,URI="k/1.bin",IV=0x1',
    '#EXT-X-KEY:METHOD=AES-128, KEYFORMAT="a,b=c", URI = "k/3.bin"',
    "#EXT-X-KEY:METHOD=NONE",
    '#EXT-X-SESSION-KEY:METHOD=AES-128,URI="2.bin"',
    "#EXTINF:4,",
    "a.mp4",
    '#EXT-X-PART:DURATION=1,URI="b.1.mp4",INDEPENDENT=YES',
    '#EXT-X-PART:DURATION=1,URI="b.mp4",BYTERANGE="100@200"',
    '#EXT-X-PART:DURATION=1,URI="b.gap.mp4",GAP=YES',
    '#EXT-X-PRELOAD-HINT:TYPE=PART,URI="b.2.mp4"',
    '#EXT-X-PART:DURATION=1,URI="cut-off.mp4"',
  ].join("\n");
  assert.deepEqual(readHlsPlaylist(text), {
    ...NOTHING,
    segments: ["a.mp4"],
    nextSequence: 1,
    inits: [],
    parts: ["b.1.mp4"],
    unfinished: ["b.mp4", "b.2.mp4", "cut-off.mp4"],
    keys: ["k/1.bin", "k/3.bin", "2.bin"],
  });
});

test("a file that is listed by byte ranges is complete once the playlist has ended", () => {
  const text = [
    "#EXTM3U",
    '#EXT-X-MAP:URI="video.mp4",BYTERANGE="700@0"',
    "#EXT-X-BYTERANGE:1000@700",
    "#EXTINF:4,",
    "video.mp4",
    "#EXTINF:4,",
    "#EXT-X-BYTERANGE:1000",
    "video.mp4",
    "",
  ].join("\n");
  const videos = ["video.mp4", "video.mp4", "video.mp4"];
  assert.deepEqual(readHlsPlaylist(text), { ...NOTHING, unfinished: videos, nextSequence: 2 });
  assert.deepEqual(readHlsPlaylist(`${text}#EXT-X-ENDLIST\n`), {
    ...NOTHING,
    segments: videos,
    nextSequence: 2,
    isEnded: true,
  });
});

test("variables of the playlist, of its URL, and of the multivariant playlist are replaced", () => {
  const text = [
    '#EXTM3U\n#EXT-X-DEFINE:NAME="path",VALUE="/media/a-1/"',
    '#EXT-X-DEFINE:IMPORT="auth"\n#EXT-X-DEFINE:QUERYPARAM="token"\n#EXT-X-DEFINE:IMPORT="nowhere"',
    '#EXT-X-KEY:METHOD=AES-128,URI="{$path}one.key"',
    "#EXTINF:6,\n{$path}1.mp4?{$auth}&t={$token}\n#EXTINF:6,\n{$nowhere}/{$none}2.mp4",
  ].join("\n");
  const context = {
    url: new URL("https://a.example/b.m3u8?token=x%2By"),
    variables: new Map([["auth", "u=1"]]),
  };
  const { segments, keys } = readHlsPlaylist(text, context) ?? assert.fail();
  assert.deepEqual(segments, ["/media/a-1/1.mp4?u=1&t=x+y", "{$nowhere}/{$none}2.mp4"]);
  assert.deepEqual(keys, ["/media/a-1/one.key"]);
});

test("variables that contain each other do not fill the memory", () => {
  const define = (name: number) => {
    const value = name === 0 ? "x".repeat(100) : `{$v${name - 1}}`.repeat(10);
    return `#EXT-X-DEFINE:NAME="v${name}",VALUE="${value}"`;
  };
  const lines = Array.from({ length: 12 }, (_, name) => define(name));
  const { segments } = readHlsPlaylist(`#EXTM3U\n${lines.join("\n")}\n#EXTINF:1,\n{$v11}\n`) ?? assert.fail();
  assert.ok((segments[0]?.length ?? 0) < 5_000_000);
});

test("a segment that is marked as a gap is left out", () => {
  const gaps =
    "#EXTINF:4,\n#EXT-X-GAP\n1.ts\n#EXT-X-GAP\n#EXTINF:4,\n#EXT-X-BYTERANGE:9@0\n2.ts\n#EXTINF:4,\n3.ts\n";
  assert.deepEqual(readHlsPlaylist(`#EXTM3U\n${gaps}`), { ...NOTHING, segments: ["3.ts"], nextSequence: 3 });
});

test("a media sequence number can have 64 bits, and still advances", () => {
  const next = (first: string) =>
    readHlsPlaylist(`#EXTM3U\n#EXT-X-MEDIA-SEQUENCE:${first}\n#EXTINF:4,\n1.ts\n`)?.nextSequence;
  assert.equal(next("1798930000123456"), 1798930000123457);
  assert.equal(next("18446744073709551614"), 744073709551615);
});

test("no text makes the reader throw", async () => {
  const line = fc.constantFrom(
    ...["#EXTM3U", "#EXTINF:", "#EXTINF", "#EXT-X-MAP:URI=", '#EXT-X-KEY:URI="', "a.ts", "#", ":", "", "\r"],
  );
  await fc.assert(
    fc.property(fc.array(fc.oneof(line, fc.string())), (lines) => {
      const names = readHlsPlaylist(["#EXTM3U", ...lines].join("\n"));
      return Object.values(names ?? {}).every((said) => !Array.isArray(said) || !said.includes(""));
    }),
  );
});
