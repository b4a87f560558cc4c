import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { casesOf, fullTest } from "../../support/full.ts";
import { versionsOf } from "../../support/older/versions.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { assertShared, complaints, exampleOf, openCdnStage } from "./support/cdn-stage.ts";
import { mediaFiles, mediaPlaylists } from "./support/player-page-media.ts";

const SHORT = { files: mediaFiles(), playlists: mediaPlaylists() };
const cdn = (name: string) =>
  JSON.stringify({
    src: `https://cdn.example/video/${name}`,
    type: name.endsWith(".mpd") ? "application/dash+xml" : "application/x-mpegURL",
  });

/** A page with the module, whose source records what it is given, and otherwise is the browser. */
const recording = (code: string) => `<video></video><video></video>
<script src="/video.js/dist/video.min.js"></script>
<script type="module">
  import { rivuletVideojs } from "/videojs.js";
  const seen = (window.seen = { requests: [], bypassed: 0 });
  const source = {
    line: undefined,
    fetch(url, init) {
      seen.requests.push({ url, range: init.headers.get("range"), ...init.playback, signal: init.signal });
      return source.respond?.(url, init) ?? fetch(url, init);
    },
    bypassed: (bytes) => (seen.bypassed += bytes),
  };
  const options = { muted: true, autoplay: true, html5: { vhs: { useNetworkInformationApi: false } } };
  const [player, other] = Array.from(document.querySelectorAll("video"), (video) => videojs(video, options));
  Object.assign(window, { player, other, source, detach: rivuletVideojs(player, source) });
  ${code}
</script>`;

interface Seen {
  readonly requests: readonly {
    url: string;
    range: string | null;
    dueInMs: number;
    playlist: string;
    live: boolean;
  }[];
  readonly bypassed: number;
}
const seen = ({ page }: Viewer) => page.evaluate("seen") as Promise<Seen>;
const until = ({ page }: Viewer, condition: string) =>
  waitFor(() => page.evaluate(condition), { seconds: 30 });
const load = (viewer: Viewer, player = "player") => until(viewer, `${player}.bufferedEnd() > 7.5`);
const nameOf = (url: string) => url.replace(/^.*\//, "");

for (const { title, folder } of versionsOf("video.js"))
  describe(title, () => {
    const isCurrent = title === "video.js";
    const is7 = title.includes(" 7.");
    const mounts = { "/video.js/": fileURLToPath(folder) };
    const openShort = async (t: TestContext, code: string) => {
      const stage = await openCdnStage(t, { mounts, ...SHORT });
      return { stage, viewer: await stage.visit(recording(code)) };
    };

    for (const playlist of isCurrent ? casesOf(["master.m3u8", "index.mpd"]) : ["master.m3u8"])
      it(`a second viewer gets segments of ${playlist} from the first, with the script tag and a CDN`, async (t) => {
        const stage = await openCdnStage(t, { mounts });
        const own = `<script>videojs(document.querySelector("video"), { preload: "auto" }).src(${cdn(playlist)})</script>`;
        const page = `<video></video>${exampleOf("Video.js", "html")}${own}`;
        assert.deepEqual(complaints(...(await assertShared(t, stage, () => stage.visit(page)))), []);
      });

    fullTest("each source names its own playlist, with byte ranges and deadlines", async (t) => {
      const { stage, viewer } = await openShort(t, `other.src(${cdn("segments.m3u8")})`);
      // Video.js 7.10 cannot play this MPD, even without Rivulet.
      for (const playlist of ["stream-ranges.m3u8", is7 ? "ranges.m3u8" : "ranges.mpd"]) {
        const loaded = `new Promise((resolve) => { player.one("loadeddata", () => resolve()); player.src(${cdn(playlist)}) })`;
        await viewer.page.evaluate(stage.local(`seen.requests = []; ${loaded}`));
        await load(viewer);
        const { requests } = await seen(viewer);
        const url = `${stage.origin.url}/assets/${playlist}`;
        assert.deepEqual(
          requests.filter((request) => request.playlist !== url || request.live || !request.range),
          [],
        );
        assert.equal(requests[0]?.dueInMs, 0);
        assert.ok(requests.some(({ dueInMs }) => dueInMs > 0));
      }
      await load(viewer, "other");
      assert.equal((await seen(viewer)).bypassed, 0, "the other player is not counted");
    });

    fullTest(
      "the page's global hook still runs, and a header that it adds keeps a segment with the player",
      async (t) => {
        // This header needs no preflight, and counts as a credential.
        const { viewer } = await openShort(
          t,
          `const hook = (options) => ({
          ...options,
          uri: options.uri + "?token=1",
          ...(options.uri.endsWith("-3.ts") && { beforeSend: (xhr) => xhr.setRequestHeader("Content-Language", "de") }),
        });
        if (videojs.Vhs.xhr.onRequest) videojs.Vhs.xhr.onRequest(hook);
        else videojs.Vhs.xhr.beforeRequest = hook;
        player.src(${cdn("stream.m3u8")});`,
        );
        await load(viewer);
        const { requests, bypassed } = await seen(viewer);
        assert.deepEqual(
          [...new Set(requests.map(({ url }) => nameOf(url)))],
          [1, 2, 4].map((number) => `stream-${number}.ts?token=1`),
        );
        assert.equal(bypassed, SHORT.files["stream-3.ts"]?.byteLength);
        assert.match(complaints(viewer).join(), /content-language/);
      },
    );

    // Older versions differ in how a source begins, and in their hooks.
    if (!isCurrent) return;

    fullTest("ABR gets Rivulet's bandwidth, whatever a segment took", async (t) => {
      const line = "source.line = { bytesPerSecond: 123_000, firstByteMs: 0 };";
      const { viewer } = await openShort(t, `${line} player.src(${cdn("stream.m3u8")});`);
      await load(viewer);
      assert.equal(await viewer.page.evaluate("player.tech(true).vhs.bandwidth"), 8 * 123_000);
    });

    fullTest("it plays on after an HTTP error, a network error and a broken body", async (t) => {
      const { viewer } = await openShort(
        t,
        `const faults = {
          "2.ts": [async () => new Response("no", { status: 503 })],
          "3.ts": [() => Promise.reject(new TypeError("offline"))],
          "4.ts": [async () => new Response(new ReadableStream({ pull: (body) => body.error(new Error("broken")) }))],
        };
        source.respond = (url) => faults[url.slice(-4)]?.shift()?.();
        player.src(${cdn("stream.m3u8")});`,
      );
      await load(viewer);
      const names = (await seen(viewer)).requests.map(({ url }) => nameOf(url));
      // The player retries the HTTP error. Its own loader takes the other two over.
      assert.deepEqual(names, ["stream-1.ts", "stream-2.ts", "stream-2.ts", "stream-3.ts", "stream-4.ts"]);
    });

    fullTest(
      "a seek, a change of source, a timeout and the player's disposal each abort the request",
      async (t) => {
        const { stage, viewer } = await openShort(
          t,
          `source.respond = (url) => (url.endsWith("-1.ts") ? undefined : new Promise(() => undefined));
        videojs.Vhs.xhr.beforeRequest = (options) =>
          ({ ...options, timeout: window.hasTimeout && options.uri.endsWith("-2.ts") ? 50 : 0 });
        window.inFlight = () =>
          seen.requests.filter(({ url, signal }) => !signal.aborted && !url.endsWith("-1.ts")).map(({ url }) => url.at(-4)).join();`,
        );
        const run = (code: string) => viewer.page.evaluate(stage.local(`void (${code})`));
        await run(`player.src(${cdn("stream.m3u8")})`);
        await until(viewer, 'inFlight() === "2" && player.currentTime() > 0');
        await run("player.currentTime(7.5)");
        await until(viewer, '["3", "4"].includes(inFlight())');
        await run(`hasTimeout = true, player.src(${cdn("stream.m3u8")})`);
        await until(viewer, 'player.tech(true).vhs?.stats?.mediaRequestsTimedout > 0 && inFlight() === ""');
        await run(`hasTimeout = false, player.src(${cdn("stream.m3u8")})`);
        await until(viewer, 'inFlight() === "2"');
        await run("player.dispose()");
        assert.equal(await viewer.page.evaluate("inFlight()"), "");
      },
    );
  });
