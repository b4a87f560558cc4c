import assert from "node:assert/strict";
import { test } from "node:test";
import { parseManifest } from "#sdk/content/manifest.ts";
import { channel, names, segment } from "../../../support/signaling/channel-stage.ts";
import { mediaPlaylist, pathsOf, serve, stage } from "../../../support/signaling/manifest-stage.ts";
import { mpd, NUMBERED, period } from "../../../support/signaling/reader-stage.ts";
import { waitFor } from "../../../support/wait-for.ts";

test("all renditions of a multivariant playlist are in one stream, and their initialization sections stay", async (t) => {
  const master = [
    "#EXTM3U",
    '#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID="a",URI="audio/index.m3u8"',
    '#EXT-X-STREAM-INF:BANDWIDTH=1,AUDIO="a"',
    "low/index.m3u8",
    "#EXT-X-STREAM-INF:BANDWIDTH=2",
    "gone/index.m3u8",
    '#EXT-X-I-FRAME-STREAM-INF:BANDWIDTH=1,URI="fast.m3u8"',
  ].join("\n");
  const live = await stage(t, { options: { manifestLiveSegments: 2 } });
  const { files } = live.origin;
  const show = (from: number): void => {
    for (const folder of ["audio", "low"]) {
      const head = '#EXT-X-MAP:URI="init.mp4"\n';
      files.set(`/${folder}/index.m3u8`, Buffer.from(mediaPlaylist(names(from, from + 2), { head })));
      files.set(`/${folder}/init.mp4`, Buffer.from(`init of ${folder}`));
      for (let n = from; n < from + 2; n++) files.set(`/${folder}/s${n}.ts`, segment(n + folder.length));
    }
  };
  files.set("/master.m3u8", Buffer.from(master));
  const lists = (from: number) => async () =>
    pathsOf(await live.manifest("/master.m3u8"))
      .sort()
      .join() ===
    ["audio", "low"].flatMap((one) => [`${one}/init.mp4`, ...names(from, from + 2, `${one}/`)]).join();
  show(1);
  await waitFor(lists(1), { otherwise: "Not true that both are listed" });
  assert.equal(live.service.load().playlists, 2);
  show(2);
  live.clock.pass(4000);
  await waitFor(lists(2), { otherwise: "Not true that both have slid" });
  assert.equal(live.origin.log.requests("/master.m3u8").length, 1);
  files.set("/master.m3u8", Buffer.from(master.replace("gone/", "audio/").replace("low/", "low/./")));
  files.set("/low/index.m3u8", Buffer.from(mediaPlaylist(names(2, 4), { ended: true })));
  for (let s = 0; s < 60; s += 4) {
    live.clock.pass(4000);
    await live.manifest("/master.m3u8");
  }
  assert.equal(live.origin.log.requests("/master.m3u8").length, 2, "renditions come and go");
  assert.equal(live.service.load().playlists, 2);
});

test("a stream with many subtitles has its video and audio listed, and the log names what is left out, once", async (t) => {
  const film = await stage(t, { options: { manifestMaxRenditions: 3, manifestMaxAgeMs: 1000 } });
  const { files } = film.origin;
  const cluster = await serve(t, (_request, response) => response.end());
  const languages = ["en", "fr", "nl"];
  const subtitles = languages.map(
    (one) => `#EXT-X-MEDIA:TYPE=SUBTITLES,GROUP-ID="s",NAME="${one}",URI="${one}/index.m3u8?sig=secret"`,
  );
  const master = [
    ...["#EXTM3U", ...subtitles, '#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID="a",URI="sound/index.m3u8"'],
    ...["#EXT-X-STREAM-INF:BANDWIDTH=1", "video/index.m3u8"],
    ...["#EXT-X-STREAM-INF:BANDWIDTH=2", `${cluster}/index.m3u8`],
  ];
  files.set("/master.m3u8", Buffer.from(master.join("\n")));
  for (const folder of [...languages, "sound", "video"]) {
    files.set(`/${folder}/index.m3u8`, Buffer.from(mediaPlaylist(["s0.ts"])));
    files.set(`/${folder}/s0.ts`, segment(folder.length));
  }
  for (let time = 0; time < 2; time++) {
    const listed = pathsOf(await film.manifest("/master.m3u8"));
    assert.deepEqual(listed.sort(), ["en/s0.ts", "sound/s0.ts", "video/s0.ts"]);
    film.clock.pass(1000);
  }
  assert.equal(film.origin.log.requests("/master.m3u8").length, 2);
  const reported = film.warnings.filter((line) => line.includes("left out"));
  assert.equal(reported.length, 2);
  assert.match(
    reported[0] ?? "",
    /2 playlist.*manifestMaxRenditions.*\/fr\/index\.m3u8", ".*\/nl\/index\.m3u8"\.$/,
  );
  assert.match(reported[1] ?? "", /1 playlist.*--origins/);
  assert.ok(reported[1]?.endsWith(`: "${cluster}/index.m3u8".`));
});

test("a playlist is known by its type, too, and is not listed among files", async (t) => {
  const types = new Map([
    ["/video.php", "application/vnd.apple.mpegurl; charset=utf-8"],
    ["/dash.php", "application/dash+xml"],
    ["/a.ts", "application/x-mpegurl"],
  ]);
  const site = await serve(t, (request, response) => {
    const path = request.url?.split("?")[0] ?? "";
    response.setHeader("content-type", types.get(path) ?? "video/mp2t");
    response.end(path === "/video.php" ? mediaPlaylist(["s1.ts"]) : "bytes");
  });
  const { manifest, failure, ask } = await stage(t, { alsoAllowed: [site] });
  assert.deepEqual(pathsOf(await manifest(`${site}/video.php?id=7`)), ["s1.ts"]);
  assert.equal(await failure(`${site}/dash.php`), "502 playlist-malformed");
  const among = await ask([`${site}/video.php?id=7`, `${site}/a.ts`]);
  assert.equal(among.headers["rivulet-left-out"], "1");
  assert.deepEqual(pathsOf(parseManifest(Buffer.from(among.body).toString())), ["a.ts"]);
});

test("segments whose URLs are made of a multivariant playlist's variables are listed, each time it is read", async (t) => {
  const live = await stage(t);
  const { files } = live.origin;
  const define = '#EXT-X-DEFINE:NAME="folder",VALUE="/media/a"\n#EXT-X-STREAM-INF:BANDWIDTH=1\n';
  const head = '#EXT-X-DEFINE:IMPORT="folder"\n';
  const show = (name: string): void => {
    files.set(`/media/a/${name}`, segment(1));
    files.set("/live.m3u8", Buffer.from(mediaPlaylist([`{$folder}/${name}`], { head })));
  };
  files.set("/master.m3u8", Buffer.from(`#EXTM3U\n${define}live.m3u8\n`));
  show("1.ts");
  assert.deepEqual(pathsOf(await live.manifest("/master.m3u8")), ["media/a/1.ts"]);
  show("2.ts");
  live.clock.pass(2000);
  await waitFor(async () => pathsOf(await live.manifest("/master.m3u8")).includes("media/a/2.ts"));
});

test("keys, parts, what still grows, and what lies on origins that were not named are not listed", async (t) => {
  const live = await channel(t);
  const text = [
    "#EXTM3U\n#EXT-X-TARGETDURATION:2",
    '#EXT-X-KEY:METHOD=AES-128,URI="s7.ts"',
    ...["#EXTINF:2,", "s7.ts", "#EXTINF:2,", "s1.ts?token=1", "#EXTINF:2,", "http://other.example/s2.ts"],
    ...["#EXT-X-BYTERANGE:100@0", "#EXTINF:2,", "grows.ts", '#EXT-X-PART:DURATION=1,URI="s3.part.ts"'],
  ].join("\n");
  live.show(1, 8);
  live.origin.files.set("/live/index.m3u8", Buffer.from(text));
  await live.lists("s1.ts");
  const { headers } = live.origin.log.requests("/live/s1.ts")[0] ?? assert.fail();
  assert.equal(headers.cookie, undefined);
});

test("a VOD playlist has no manifest: the error says what to remove, and no segment is fetched", async (t) => {
  const documents: Record<string, string> = {
    "/film.m3u8": mediaPlaylist(names(0, 3), { ended: true }),
    "/film.mpd": mpd(period(NUMBERED)),
    "/film.php": mpd(period(NUMBERED)),
  };
  const requested = new Set<string>();
  const site = await serve(t, ({ url = "" }, response) => {
    requested.add(url);
    response.writeHead(200, { "content-type": "text/xml" }).end(documents[url]);
  });
  const { ask } = await stage(t, { alsoAllowed: [site] });
  for (const path of Object.keys(documents)) {
    const { status, body } = await ask([site + path]);
    assert.equal(status, 400, path);
    assert.match(Buffer.from(body).toString(), /playlist-not-live.*Remove `data-manifest`/);
  }
  assert.deepEqual([...requested], Object.keys(documents));
});

test("one address does not take all the places for live playlists, and gets another when one of its own is idle", async (t) => {
  const options = { manifestMaxPlaylists: 3, manifestMaxPlaylistsPerAddress: 1, manifestIdleMs: 5000 };
  const live = await stage(t, { options });
  const { files } = live.origin;
  for (const n of [1, 2, 3]) {
    files.set(`/${n}.m3u8`, Buffer.from(mediaPlaylist(names(0, 2, `${n}/`))));
    for (const name of names(0, 2, `${n}/`)) files.set(`/${name}`, segment(1));
  }
  const from = async (address: string, path: string) => (await live.ask([path], { address })).status;
  assert.equal(await from("192.0.2.1", "/1.m3u8"), 200);
  assert.equal(await live.failure("/2.m3u8"), "429 too-many-playlists-from-address");
  assert.equal(await from("192.0.2.2", "/2.m3u8"), 200);
  assert.equal(await from("192.0.2.1", "/2.m3u8"), 200, "it is followed for somebody else");
  live.clock.pass(5000);
  assert.equal(await from("192.0.2.1", "/3.m3u8"), 200);
});

test("the limits of streams: playlists in all, renditions, bytes of a playlist", async (t) => {
  const options = {
    manifestMaxPlaylists: 2,
    manifestMaxRenditions: 1,
    manifestMaxPlaylistBytes: 1000,
    manifestIdleMs: 5000,
  };
  const live = await stage(t, { options });
  const { files } = live.origin;
  for (const n of [0, 1, 2, 3]) {
    files.set(`/${n}.m3u8`, Buffer.from(mediaPlaylist(names(0, 2, `${n}/`))));
    for (const name of names(0, 2, `${n}/`)) files.set(`/${name}`, segment(1));
  }
  files.set("/master.m3u8", Buffer.from("#EXTM3U\n#EXT-X-STREAM-INF:\n0.m3u8\n#EXT-X-STREAM-INF:\n2.m3u8\n"));
  files.set("/long.m3u8", Buffer.from(mediaPlaylist(names(0, 99))));
  files.set("/none.m3u8", Buffer.from("<html>"));
  assert.equal(await live.failure("/long.m3u8"), "422 resource-too-large");
  assert.equal(await live.failure("/none.m3u8"), "502 playlist-malformed");
  assert.equal(await live.failure("/missing.m3u8"), "404 resource-missing");
  await live.manifest("/master.m3u8");
  assert.equal(live.service.load().playlists, 1);
  await live.manifest("/1.m3u8");
  assert.equal(await live.failure("/2.m3u8"), "503 too-many-playlists");
  live.clock.pass(5000);
  await live.manifest("/1.m3u8");
  await live.manifest("/2.m3u8");
  assert.equal(live.service.load().playlists, 2, "one that nobody asks for made room");
  assert.equal(await live.failure("/3.m3u8"), "503 too-many-playlists");
});
