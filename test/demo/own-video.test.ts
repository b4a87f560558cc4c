import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { isLocalRequest } from "#demo/server/local-request.ts";
import { readOptions } from "#demo/server/options.ts";
import { openOwnVideo } from "#demo/server/video/own-video.ts";
import { whyNotCopied } from "#demo/server/video/package-file.ts";
import { readTracks } from "#demo/server/video/probe.ts";
import { findSource } from "#demo/server/video/source.ts";
import { codecsIn } from "#demo/src/player/codecs.ts";
import { plant } from "#test/support/cli/run-cli.ts";

const MEDIA = "#EXTM3U\n#EXTINF:4,\n0.ts\n";
const MASTER = "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\na.m3u8\n";

/** What `ffmpeg -i` prints. */
function report(format: string, video: string): string {
  return `Input #0, ${format}, from 'x':\n  Duration: 00:01:00.00, start: 0.0, bitrate: 2500 kb/s\n  Stream #0:0: Video: ${video}\n`;
}

function whyEncoded(video: string): string | undefined {
  return whyNotCopied(readTracks(report("mov,mp4", video)) ?? assert.fail("It has no video track."));
}

test("--video sends headless viewers to the video page, unless --page names another", () => {
  assert.equal(readOptions(["--video", "a.mp4"]).page, "video");
  assert.equal(readOptions(["--page", "live", "--video", "a.mp4"]).page, "live");
});

test("of a folder's playlists the master is played, then an MPD, then a media playlist", async (t) => {
  const chosen = async (files: Record<string, string>): Promise<unknown> => {
    const source = await findSource(".", plant(t, files));
    return source.kind === "stream" && source.playlist;
  };
  assert.equal(await chosen({ "a.m3u8": MEDIA, "b.mpd": "<MPD>", "c.m3u8": MASTER }), "c.m3u8");
  assert.equal(await chosen({ "a.m3u8": MEDIA, "b.mpd": "<MPD>" }), "b.mpd");
  assert.equal(await chosen({ "a.m3u8": "", "b.m3u8": MEDIA }), "b.m3u8");
});

test("a playlist that is named is played, and needs no ffmpeg", async (t) => {
  const folder = plant(t, { "hls/a.m3u8": MEDIA, "hls/c.m3u8": MASTER });
  const video = await openOwnVideo(await findSource("hls/a.m3u8", folder), { ffmpeg: undefined, tell() {} });
  assert.deepEqual([video.folder, video.playlist], [join(folder, "hls"), "a.m3u8"]);
});

test("what cannot be played is refused in one line that names it", async (t) => {
  const folder = plant(t, { "empty/a.ts": "", "a.mp4": "", "b.m3u8": "<html>" });
  const open = async (name: string) =>
    openOwnVideo(await findSource(name, folder), { ffmpeg: undefined, tell() {} });
  await assert.rejects(open("two\nlines.mp4"), { message: /^.*two\\nlines\.mp4" does not exist\.$/ });
  await assert.rejects(open("empty"), { message: /^.*empty" has no \.m3u8 or \.mpd playlist.*$/ });
  await assert.rejects(open("b.m3u8"), { message: /^.*b\.m3u8" is not an HLS playlist.*$/ });
  await assert.rejects(open("a.mp4"), { message: /^.*a\.mp4" needs ffmpeg.*FFMPEG_PATH.*$/ });
});

test("an image, a text and an album's cover are no video", () => {
  assert.equal(readTracks(report("png_pipe", "png, rgb24(pc), 64x64")), undefined);
  assert.equal(readTracks(report("tty", "ansi, pal8, 640x400")), undefined);
  assert.equal(readTracks(report("mp3", "mjpeg, yuvj420p(pc), 64x64 (attached pic)")), undefined);
  assert.deepEqual(readTracks(report("mov,mp4", "h264 (High 10), yuv420p10le(tv), 64x64")), {
    videoCodec: "h264",
    audioCodec: undefined,
    rarePixels: "10-bit",
    isRotated: false,
    mbit: 2.5,
  });
});

test("H.264 that is not 8-bit 4:2:0 is encoded, and the reason names its bit depth or chroma", () => {
  const why = (pixels: string) => whyEncoded(`h264 (High) (avc1 / 0x31637661), ${pixels}, 64x64`);
  assert.equal(why("yuv420p(tv, bt709, progressive)") ?? why("yuvj420p"), undefined);
  assert.match(why("yuv420p10le(tv)") ?? "", /its 10-bit H\.264/);
  assert.match(why("yuv422p10le") ?? "", /its 10-bit 4:2:2 H\.264/);
  assert.match(why("yuv444p") ?? "", /its 4:4:4 H\.264/);
  assert.match(why("gbrp(pc)") ?? "", /its gbrp H\.264/);
});

test("a video that is stored rotated or mirrored is encoded, but not for another track's rotation", () => {
  const video = "h264 (High), yuv420p, 64x36\n    Metadata:\n      handler_name    : VideoHandler";
  const sideData = (name: string, degrees: string): string =>
    `\n    Side data:\n      ${name}: rotation of ${degrees} degrees`;
  // Older and newer versions of ffmpeg.
  for (const name of ["displaymatrix", "Display Matrix"])
    for (const degrees of ["90.00", "-90.00", "-180.00", "-0.00"])
      assert.match(whyEncoded(video + sideData(name, degrees)) ?? "", /rotated/);
  const second = `\n  Stream #0:1: Video: ${video}${sideData("displaymatrix", "90.00")}`;
  assert.equal(whyEncoded(video + second), undefined);
});

test("a stream with URLs outside its folder is played, with the reason why they are not shared", async (t) => {
  const told = async (files: Record<string, string>): Promise<string> => {
    const sentences: string[] = [];
    const source = await findSource(".", plant(t, files));
    await openOwnVideo(source, { ffmpeg: undefined, tell: (sentence) => sentences.push(sentence) });
    return sentences.join("\n");
  };
  const media = (url: string): string => MEDIA.replace("0.ts", url);
  assert.match(
    await told({ "a.m3u8": media("https://cdn.example/0.ts?token=secret") }),
    /^"a\.m3u8" .* "https:\/\/cdn\.example\/0\.ts"\. .* not come from peers.* make the URLs relative/,
  );
  for (const url of ["//cdn.example/0.ts", "/0.ts", "../0.ts"])
    assert.ok((await told({ "a.m3u8": media(url) })).includes(`"${url}"`), url);
  const master = MASTER.replace("a.m3u8", "h%20d/a.m3u8");
  assert.match(await told({ "m.m3u8": master, "h d/a.m3u8": media("/0.ts") }), /^"h d\/a\.m3u8"/);
  for (const element of [
    "<BaseURL>https://cdn.example/</BaseURL>",
    '<S media="https://cdn.example/$Number$"/>',
  ])
    assert.match(await told({ "a.mpd": `<MPD>${element}</MPD>` }), /cdn\.example/);

  const withKey = `${media("../0.ts")}#EXT-X-KEY:METHOD=AES-128,URI="https://keys.example/1"\na.m3u8\n`;
  assert.equal(await told({ "m.m3u8": master, "h d/a.m3u8": withKey.replaceAll("\n", "\r\n") }), "");
  assert.equal(
    await told({ "a.mpd": '<MPD xmlns="http://a.example/"><S media="$Number%05d$.m4s"/></MPD>' }),
    "",
  );
});

test("codecs are read from a master playlist, an MPD and a MIME type", () => {
  const text =
    'CODECS="hvc1.1.6.L93.B0, mp4a.40.2" <R codecs="wvtt"/> <R codecs="mp4a.40.2"/> audio/mp4;codecs=ec-3';
  assert.deepEqual(codecsIn(text), ["hvc1.1.6.L93.B0", "mp4a.40.2", "ec-3"]);
});

test("only the demo's own pages and local programs count as local", () => {
  const isLocal = (host: string, origin?: string): boolean =>
    isLocalRequest({ headers: { host, ...(origin && { origin }) } });
  assert.ok(isLocal("127.0.0.1:8080") && isLocal("127.0.0.1:8080", "http://viewer-a1.localhost:8080"));
  for (const origin of ["https://www.example", "http://localhost.example", "null"])
    assert.equal(isLocal("127.0.0.1:8080", origin), false, origin);
  assert.equal(isLocal("www.example:8080"), false);
});
