import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import type { Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import { complaints, openCdnStage, watch, withoutEnding } from "./support/cdn-stage.ts";
import { endingBytes, longFiles, longPlaylists } from "./support/long-video.ts";
import { untilReceived } from "./support/peer-bytes.ts";

const ROOT = new URL("../../../", import.meta.url);
const [TAGS = ""] = /(<script src=.*\n)+/.exec(readFileSync(new URL("docs/video.md", ROOT), "utf8")) ?? [];
const TITLES = 1000;

/** The set-up of docs/video.md, for a CDN with 1,000 titles and no manifest. */
async function openCatalogue(t: TestContext, segments?: number) {
  const stage = await openCdnStage(t, { mounts: {}, files: {}, playlists: {} });
  const { origin: cdn, site } = stage;
  site.files.set(
    "/hls.min.js",
    readFileSync(fileURLToPath(new URL("node_modules/hls.js/dist/hls.min.js", ROOT))),
  );
  // Without a mapping, the service pauses a title after five late downloads, which a busy machine brings about.
  const server = await runningServer(t, { originMap: [`${cdn.url}/titles/=${cdn.url}/titles/`] });
  const media = Object.entries(longFiles(segments));
  const playlists = Object.entries(longPlaylists(segments)).map(
    ([name, text]) => [name, Buffer.from(text)] as const,
  );
  for (let title = 0; title < TITLES; title++)
    for (const [name, bytes] of [...media, ...playlists]) cdn.files.set(`/titles/${title}/${name}`, bytes);
  /** Returns the title's folder. An MP4 `free` box gives each title its own bytes. */
  const publish = (title: number) => {
    const box = Buffer.from(`\0\0\0\x0cfree${String(title).padStart(4)}`);
    for (const [name, bytes] of media) cdn.files.set(`/titles/${title}/${name}`, Buffer.concat([bytes, box]));
    return `${cdn.url}/titles/${title}`;
  };
  return {
    cdn,
    publish,
    play: ({ page }: Viewer, title: number) =>
      page.evaluate(`hls.loadSource("${publish(title)}/master.m3u8")`),
    titleBytes: media.reduce((sum, [, bytes]) => sum + bytes.byteLength, 0),
    /** The requests of the manifest service. */
    fetched: () =>
      cdn.log
        .requests()
        .filter(({ path, headers }) => path.startsWith("/titles/") && !headers["sec-fetch-mode"]),
    open: (attributes = "") =>
      stage.visit(`<video></video>${TAGS.replace('"wss://signal.example"', `"${server.url}" ${attributes}`)}
        <script>window.hls = new Hls(); hls.attachMedia(document.querySelector("video"));</script>`),
  };
}

test("one tag serves a catalogue, and the service hashes only the title that two viewers watch", async (t) => {
  const { cdn, open, play, fetched, titleBytes } = await openCatalogue(t);
  // A late engine hashes its held segments only when the second viewer comes, who outruns that on loopback.
  const first = await open('data-engine-start="eager"');
  await play(first, 742);
  await watch(first);
  await waitForStats(first, ({ originBytes }) => originBytes >= titleBytes);
  assert.deepEqual(fetched(), []);

  const second = await open();
  // On loopback a player fills its buffer before any peer can connect.
  await second.page.evaluate("hls.config.maxMaxBufferLength = 4");
  await play(second, 17);
  await waitForStats(second, ({ originBytes }) => originBytes > 0);
  await play(second, 742);
  await waitForStats(second, ({ peers }) => peers.length > 0);
  await withoutEnding(cdn, async () => {
    await second.page.evaluate("hls.config.maxMaxBufferLength = 600");
    await watch(second);
  });
  await untilReceived(second, endingBytes());
  assert.deepEqual([...new Set(fetched().map(({ path }) => path.split("/")[2]))], ["742"]);
  const segments = fetched().filter(
    ({ path, method, status }) => path.endsWith(".m4s") && method === "GET" && status === 200,
  );
  assert.equal(new Set(segments.map(({ path }) => path)).size, segments.length);
  assert.deepEqual(complaints(first, second), []);
});

test("50 changes of source leave a viewer's memory flat", async (t) => {
  const segments = 4;
  const { open, publish } = await openCatalogue(t, segments);
  const inPage = 'data-engine-worker="off"';
  const [seeder, viewer] = [await open(inPage), await open(inPage)];
  const names = Object.keys(longFiles(segments)).filter((name) => name.endsWith(".m4s"));
  const playTitles = async (from: number, to: number) => {
    for (let title = from; title < to; title++) {
      const folder = publish(title);
      await fetchTitle(seeder, folder, names);
      await loadTitle(viewer, folder, segments);
    }
    return objectBytesOf(viewer);
  };
  // The page keeps up to 16 titles.
  const before = await playTitles(0, 20);
  const after = await playTitles(20, 70);
  t.diagnostic(`objects: ${before} bytes after 20 titles, ${after} after 70`);
  assert.ok((await stats(viewer)).peerBytes > 0);
  // The store's index grows with each piece, up to the quota.
  assert.ok(after < before * 1.25, `${before} bytes grew to ${after}`);
});

/** Requests segments as a player does, which costs far less than a player. */
async function fetchTitle({ page }: Viewer, folder: string, names: readonly string[]): Promise<void> {
  const playback = JSON.stringify({ dueInMs: 0, playlist: `${folder}/master.m3u8` });
  await page.evaluate(`(async () => {
    for (const name of ${JSON.stringify(names)})
      await (await Rivulet.current.fetch("${folder}/" + name, { playback: ${playback} })).arrayBuffer();
  })()`);
}

/** Changes the player's source, and waits for the last video segment. */
async function loadTitle({ page }: Viewer, folder: string, segments: number): Promise<void> {
  await page.evaluate(`new Promise((resolve) => {
    const onLoaded = (_, { frag }) => {
      if (frag.url !== "${folder}/video-${segments}.m4s") return;
      hls.off(Hls.Events.FRAG_LOADED, onLoaded);
      resolve();
    };
    hls.on(Hls.Events.FRAG_LOADED, onLoaded);
    hls.loadSource("${folder}/master.m3u8");
  })`);
}

/** The heap without compiled code, which grows as functions get hot, and the piece cache, which `memoryBytes` limits. */
async function objectBytesOf({ page }: Viewer): Promise<number> {
  const devtools = await page.createCDPSession();
  let text = "";
  devtools.on("HeapProfiler.addHeapSnapshotChunk", ({ chunk }) => {
    text += chunk;
  });
  await devtools.send("HeapProfiler.takeHeapSnapshot");
  await devtools.detach();
  const { snapshot, nodes } = JSON.parse(text);
  const { node_fields: fields, node_types: types } = snapshot.meta;
  let bytes = 0;
  for (let at = 0; at < nodes.length; at += fields.length)
    if (/object$|array|closure|string/.test(types[0][nodes[at]]))
      bytes += nodes[at + fields.indexOf("self_size")];
  return bytes;
}
