import assert from "node:assert/strict";
import { mkdtempDisposable, readdir, readFile, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { accountOf } from "#demo/server/origin-account.ts";
import { renderPages } from "#demo/server/pages.ts";
import { pacePerViewer } from "#demo/server/viewer-bandwidth.ts";
import { RequestLog } from "../support/test-origin-log.ts";

const publicDir = join(import.meta.dirname, "../../demo/public/");
const mediaDir = join(publicDir, "media");
const PAGES = [
  "index.html",
  "gallery.html",
  "video.html",
  "live.html",
  "share.html",
  "together.html",
  "network.html",
  "device.html",
];
const MIB = 1024 * 1024;

function send(log: RequestLog, path: string, sizeBytes: number, bytes: number): void {
  const request = { method: "GET", path, range: undefined, headers: {}, status: 200, sizeBytes, bytes: 0 };
  const entry = { ...request, finished: true, closed: true };
  log.add(entry);
  log.sent(entry, bytes);
}

test("copies count how often the same bytes left the origin; unrequested bytes do not count", () => {
  const log = new RequestLog();
  send(log, "/media/clip/540p/a.m4s", 100, 100);
  send(log, "/media/clip/540p/a.m4s", 100, 50);
  send(log, "/media/clip/240p/a.m4s", 40, 10);
  assert.deepEqual(accountOf(log, "/media/clip/"), { sentBytes: 160, copies: 160 / 110 });
});

test("playlists, manifests and other folders are no content", () => {
  const log = new RequestLog();
  for (const path of ["/live/index.m3u8", "/live/rivulet.json", "/generated/a.png"])
    send(log, path, 100, 100);
  send(log, "/live/segment-1.ts", 70, 70);
  assert.deepEqual(accountOf(log, "/live/"), { sentBytes: 70, copies: 1 });
  assert.deepEqual(accountOf(new RequestLog(), "/live/"), { sentBytes: 0, copies: 0 });
});

test("a program's error output is text on the page, never markup", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "rivulet-pages-"));
  for (const name of PAGES)
    await writeFile(join(directory.path, name), "<p>{{no-clock}}</p>{{signal}}{{clock}}");
  const clock = { kind: "none", why: '<script>alert("1")</script> & $&' } as const;
  const pages = await renderPages(`${directory.path}/`, {
    signalUrl: "ws://x",
    statusUrl: "http://x/status",
    videoUrl: "http://x/media/clip/",
    liveUrl: "/live/",
    patience: 3,
    originMbit: 20,
    clock,
  });
  const text = new TextDecoder().decode(pages.get("/live.html"));
  assert.equal(text, "<p>&lt;script&gt;alert(&quot;1&quot;)&lt;/script&gt; &amp; $&amp;</p>ws://xnone");
});

test("every page has the navigation, and has nothing inline that its CSP forbids", async () => {
  const facts = {
    signalUrl: "ws://127.0.0.1:1",
    statusUrl: "http://127.0.0.1:1/status#token=a",
    videoUrl: "http://x/media/clip/",
    liveUrl: "/live/",
    patience: 3,
    originMbit: 20,
    clock: { kind: "burnt-in" },
  } as const;
  for (const [path, bytes] of await renderPages(publicDir, facts)) {
    if (!path.endsWith(".html")) continue;
    const text = new TextDecoder().decode(bytes);
    const [header = ""] = /<header class="site-head">.*?<\/header>/s.exec(text) ?? [];
    for (const page of PAGES.map((name) => `/${name}`.replace("index.html", "")))
      assert.ok(header.includes(`href="${page}"`), `${path} has no link to ${page}`);
    assert.ok(header.includes(`href="${facts.statusUrl}"`), `${path} has no link to the status page`);
    assert.doesNotMatch(text, /<script(?![^>]* src=)|<style|\sstyle=|\son[a-z]+=/, path);
    assert.doesNotMatch(text, /\{\{/, `${path} has a placeholder left`);
  }
});

test("the pages name the origin's bandwidth, and the gallery sets a patience only when one is given", async () => {
  const render = async (path: string, patience?: number): Promise<string> => {
    const facts = {
      signalUrl: "ws://x",
      statusUrl: "http://x/status",
      videoUrl: "http://x/media/clip/",
      liveUrl: "/live/",
      patience,
      originMbit: 35,
      clock: { kind: "burnt-in" },
    } as const;
    return new TextDecoder().decode((await renderPages(publicDir, facts)).get(path));
  };
  for (const path of ["/index.html", "/gallery.html", "/video.html", "/live.html"])
    assert.match(await render(path), /35&nbsp;Mbit\/s/, path);
  assert.doesNotMatch(await render("/gallery.html"), /data-patience-ms|Requests wait/);
  assert.match(await render("/gallery.html", 3), /Requests wait up to 3\ss for peers/);
  assert.match(await render("/gallery.html", 0), / data-patience-ms="0" /);
});

test("a viewer's requests share one bandwidth, and each viewer has its own", () => {
  const paceOf = pacePerViewer(20);
  const first = paceOf({ headers: { host: "localhost:8080" } });
  assert.equal(first.bytesPerSecond, 2_500_000);
  assert.notEqual(paceOf({ headers: { host: "viewer-2.localhost:8080" } }), first);
  assert.equal(paceOf({ headers: { host: "localhost:8080" } }), first);
  assert.equal(paceOf({ headers: { host: "127.0.0.1:8080", origin: "http://localhost:8080" } }), first);
});

test("the share page is told where the signaling server is", async () => {
  const facts = {
    signalUrl: "ws://127.0.0.1:1/",
    statusUrl: "http://127.0.0.1:1/status",
    videoUrl: "http://x/media/clip/",
    liveUrl: "/live/",
    patience: 3,
    originMbit: 20,
    clock: { kind: "burnt-in" },
  } as const;
  const pages = await renderPages(publicDir, facts);
  assert.deepEqual(JSON.parse(new TextDecoder().decode(pages.get("/share.json"))), {
    signal: facts.signalUrl,
  });
});

test("the clip has three renditions of the same nine segments of four seconds", async () => {
  const master = await readFile(join(mediaDir, "clip/index.m3u8"), "utf8");
  const listed = [...master.matchAll(/RESOLUTION=\d+x(\d+).*\n(\S+)/g)].map(([, height, uri]) => [
    height,
    uri,
  ]);
  const heights = ["240", "360", "540"];
  assert.deepEqual(
    listed,
    heights.map((height) => [height, `${height}p/index.m3u8`]),
  );
  for (const height of heights) {
    const playlist = await readFile(join(mediaDir, `clip/${height}p/index.m3u8`), "utf8");
    assert.equal(playlist.match(/^#EXTINF:4\.000000,\nsegment-0\d\.m4s$/gm)?.length, 9);
    const files = await readdir(join(mediaDir, `clip/${height}p`));
    assert.equal(files.length, 9 + 2, `${height}p: nine segments, their header and the playlist`);
  }
});

test("the media in the repository stay below 6 MiB", async () => {
  const entries = await readdir(mediaDir, { recursive: true });
  const sizes = await Promise.all(entries.map((name) => stat(join(mediaDir, name))));
  const bytes = sizes.reduce((sum, entry) => sum + (entry.isFile() ? entry.size : 0), 0);
  assert.ok(bytes > MIB && bytes < 6 * MIB, `${bytes} bytes`);
});
