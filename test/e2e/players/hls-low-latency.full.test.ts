import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { waitFor } from "../../support/wait-for.ts";
import { type HlsStage, openHlsStage } from "./support/hls-stage.ts";
import { mediaFiles } from "./support/player-page-media.ts";

/** At the live edge: three segments are finished, of the fourth one there is a part. */
const PLAYLIST = `#EXTM3U
#EXT-X-VERSION:9
#EXT-X-TARGETDURATION:2
#EXT-X-SERVER-CONTROL:PART-HOLD-BACK=4
#EXT-X-PART-INF:PART-TARGET=2
#EXT-X-MAP:URI="video-head.mp4"
${[1, 2, 3].map((number) => `${part(number)}#EXTINF:2,\nvideo-${number}.m4s\n`).join("")}${part(4)}`;

function part(number: number): string {
  return `#EXT-X-PART:DURATION=2,INDEPENDENT=YES,URI="part-${number}.m4s"\n`;
}

describe("low-latency HLS with hls.js", () => {
  let stage: HlsStage;
  before(async () => {
    const media = mediaFiles();
    stage = await openHlsStage({ media, playlists: { "edge.m3u8": PLAYLIST } });
    for (const number of [1, 2, 3, 4])
      stage.origin.files.set(`/assets/part-${number}.m4s`, media[`video-${number}.m4s`] ?? new Uint8Array());
  });
  after(() => stage.close());

  it("passes parts to Rivulet, which leaves them to the origin while no manifest is loaded", async () => {
    // Until the visitor has agreed, whatever needs the manifest waits.
    const attributes = `data-signal="${stage.signalUrl}" data-manifest="/rivulet.json" data-consent="required"`;
    stage.put(
      "/edge.html",
      `<!doctype html><meta charset="utf-8"><title>edge</title><link rel="icon" href="data:,">
<script src="/hls.min.js"></script>
<script src="/sdk/rivulet.js" ${attributes}></script>
<script src="/sdk/rivulet-hls.js"></script>
<video muted></video>
<script>
  const video = document.querySelector("video");
  const throughRivulet = [];
  const { current } = Rivulet;
  const fetchThrough = current.fetch.bind(current);
  current.fetch = (url, init) => {
    throughRivulet.push(url);
    return fetchThrough(url, init);
  };
  const hls = new Hls({ lowLatencyMode: true });
  hls.loadSource("/assets/edge.m3u8");
  hls.attachMedia(video);
</script>`,
    );
    const viewer = await stage.open("/edge.html");
    const look = () =>
      viewer.page.evaluate(() => {
        const { buffered } = document.querySelector("video") ?? document.createElement("video");
        return buffered.length > 0 ? buffered.end(buffered.length - 1) : 0;
      });
    await waitFor(look, { until: (end) => end > 7.8, seconds: 20, otherwise: "Not all is there" });
    const asked = stage.origin.log.requests().map(({ path }) => path.replace("/assets/", ""));
    assert.deepEqual(
      asked.filter((path) => /m4s$/.test(path)),
      ["part-3.m4s", "part-4.m4s"],
    );
    assert.ok(!asked.includes("/rivulet.json"));
    const through = (await viewer.page.evaluate("throughRivulet")) as string[];
    assert.deepEqual(
      through,
      ["video-head.mp4", "part-3.m4s", "part-4.m4s"].map((name) => `${stage.origin.url}/assets/${name}`),
    );
  });
});
