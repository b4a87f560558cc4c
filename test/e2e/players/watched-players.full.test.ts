import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../scripts/root.ts";
import { program } from "../../../scripts/setup/programs.ts";
import { IN_PARALLEL, launchChromium, WITHOUT_GPU } from "../../support/chromium.ts";
import { launchFirefox } from "../../support/firefox.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import { storeFolder } from "../../support/signaling/title-stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { withhold } from "../../support/withhold.ts";
import { indexEntries } from "./support/browser-storage.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";
import { longFiles, longPlaylists } from "./support/long-video.ts";
import { offeredSwarms, scriptsOf, TRACK_OFFERS } from "./support/offered-swarms.ts";

// Firefox decodes H.264 and AAC with ffmpeg's libraries.
program("ffmpeg");

const SEGMENTS = 40;
/** The newcomer requests these while the engines start. */
const EARLY_SEGMENTS = 5;

const BROWSERS = {
  Chromium: (profile: string) =>
    launchChromium({ profile, args: [...IN_PARALLEL, ...WITHOUT_GPU], networkEnabled: false }),
  Firefox: (profile: string) => launchFirefox({}, profile),
};

for (const [name, launch] of Object.entries(BROWSERS))
  test(`${name} seeds a title from before its restart while hls.js plays another`, async (t) => {
    const stage = await openCdnStage(t, {
      mounts: { "/hls.js/": join(root, "node_modules/hls.js") },
      files: {},
      playlists: {},
    });
    const { origin: cdn } = stage;
    const folder = storeFolder(t);
    const server = await runningServer(t, { originMap: [`${cdn.url}/titles/=${folder}`] });
    const publish = (path: string, bytes: Buffer) => {
      cdn.files.set(`/titles/${path}`, bytes);
      writeFileSync(join(folder, path), bytes);
    };
    for (const title of "ab") {
      mkdirSync(join(folder, title));
      // An MP4 `free` box gives each title its own bytes.
      const box = Buffer.from(`\0\0\0\x09free${title}`);
      for (const [file, bytes] of Object.entries(longFiles(SEGMENTS)))
        publish(`${title}/${file}`, Buffer.concat([bytes, box]));
      for (const [file, text] of Object.entries(longPlaylists(SEGMENTS)))
        publish(`${title}/${file}`, Buffer.from(text));
    }
    const pageOf = (title: string, attributes: string) => `<script>${TRACK_OFFERS}</script>
      <script src="/hls.js/dist/hls.min.js"></script>
      <script src="/rivulet.js" data-signal="${server.url}" ${attributes}></script><script src="/rivulet-hls.js"></script>
      <video muted autoplay></video><script>
        window.hls = new Hls();
        hls.loadSource("${cdn.url}/titles/${title}/master.m3u8");
        hls.attachMedia(document.querySelector("video"));
      </script>`;
    const untilBuffered = ({ page }: Viewer) =>
      waitFor(
        () =>
          page.evaluate(
            `((ranges) => ranges.length > 0 && ranges.end(ranges.length - 1) > ${2 * SEGMENTS - 1})(hls.media.buffered)`,
          ),
        { seconds: 60 },
      );

    const profile = await mkdtemp(join(tmpdir(), "rivulet-profile-"));
    let browser = await launch(profile);
    t.after(async () => {
      await browser.close();
      await rm(profile, { recursive: true, force: true, maxRetries: 5 });
    });
    const first = await stage.visit(
      pageOf("a", "data-seed-watched"),
      browser.browser.defaultBrowserContext(),
    );
    await untilBuffered(first);
    const entries = await waitFor(() => indexEntries(first), {
      until: (all) => all.filter(({ key }) => /video-\d+/.test(key)).length === SEGMENTS,
    });
    await browser.close();

    browser = await launch(profile);
    const returning = await stage.visit(
      pageOf("b", "data-seed-watched"),
      browser.browser.defaultBrowserContext(),
    );
    await untilBuffered(returning);
    await waitFor(() => offeredSwarms(returning));
    assert.ok(!(await scriptsOf(returning)).includes("viewer"));

    // On loopback, a player would have the whole title before any peer can connect.
    cdn.log.reset();
    const numberOf = (path: string) => Number(/^\/titles\/a\/video-(\d+)/.exec(path)?.[1]);
    const releaseEarly = withhold(cdn, (path) => numberOf(path) === 3);
    const releaseRest = withhold(cdn, (path) => numberOf(path) > EARLY_SEGMENTS);
    const newcomer = await stage.visit(pageOf("a", ""));
    await waitForStats(newcomer, ({ peers }) => peers.length > 0).finally(releaseEarly);
    await untilBuffered(newcomer).finally(releaseRest);

    const sizeOf = (all: readonly { file: { sizeBytes: number } }[]) =>
      all.reduce((sum, { file }) => sum + file.sizeBytes, 0);
    const sentBytes = entries.reduce((sum, { key }) => sum + cdn.log.bytes(new URL(key).pathname), 0);
    t.diagnostic(`The CDN sent ${sentBytes} of the ${sizeOf(entries)} bytes that the visitor has stored.`);
    assert.ok(sentBytes <= 0.2 * sizeOf(entries));
    assert.deepEqual([(await stats(returning)).peerBytes, complaints(first, returning, newcomer)], [0, []]);
  });
