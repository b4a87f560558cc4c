import { readFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import { median } from "../../../test/support/median.ts";
import { launchChromium87 } from "../../../test/support/old-chromium/chromium-87.ts";
import type { OldChromium } from "../../../test/support/old-chromium/launch.ts";
import { bundlePage } from "../../../test/support/pages/bundle-page.ts";
import { watchedPage } from "../../../test/support/pages/watched-page.ts";
import { TVS } from "../../../test/support/platform/user-agents.ts";
import { browserMemory, folderBytes } from "../browser-processes.ts";
import { liveChannel } from "../live-channel.ts";
import { openMedia } from "../media-library.ts";
import { sum } from "../results.ts";
import { HLS } from "./player-page.ts";
import { SITE_URL, scriptTag } from "./site.ts";
import { type InternetStage, type Measurements, PAGE_HEAD, SETTLE_MS } from "./stage.ts";
import { assertPlayed, LIVE } from "./video-rounds.ts";
import { Visitor } from "./visitor.ts";

/** The two that only download need more than the first one's uplink leaves, so the TV has to upload. */
const PEERS = ["desktop", "phone", "phone"];
const SEGMENT_SECONDS = 4;
/** Cheap to decode, but above the size from which Rivulet watches the CPU. */
const RENDITION = { name: "main", width: 1024, height: 576, videoBitsPerSecond: 4_000_000 };
/** For the first playlist, and for the time in which the viewers join. */
const EXTRA_SEGMENTS = LIVE.windowSegments + 10;
/** Such a video is not drawn, and limits no sharing. One that touches the viewport's edge still intersects it. */
const OFFSCREEN = "position: fixed; top: 200%";
const MEMORY_SAMPLES = 10;
/** Buffers and caches fill during the first samples. */
const FILLING_SAMPLES = 2;

interface MemorySample {
  /** After a garbage collection. */
  readonly heapMB: number;
  readonly rendererMB: number;
  /** Just before it. */
  readonly uncollectedMB: number;
}

/** A TV with a slow main thread joins three others who watch a live stream. */
export async function tvRound(
  { site, network }: InternetStage,
  player: "mapped" | "plain",
  throttle: number,
  durationMs = 300_000,
): Promise<Measurements> {
  const media = await openMedia({
    name: "tv",
    segments: Math.ceil(durationMs / 1000 / SEGMENT_SECONDS) + EXTRA_SEGMENTS,
    segmentSeconds: SEGMENT_SECONDS,
    container: "fmp4",
    isNoise: true,
    renditions: [RENDITION],
  });
  const folder = site.newFolder(true);
  const tags = (attributes: string) =>
    player === "plain" ? "" : `${scriptTag(undefined, attributes)}<script src="/rivulet-hls.js"></script>`;
  const html = (style: string, attributes = "") =>
    `${PAGE_HEAD}<video muted autoplay style="${style}" data-playlist="${site.cdnUrl}${folder}/index.m3u8"></video>
    <script src="/hls.min.js"></script>${tags(attributes)}<script type="module" src="/tv-player.js"></script>`;
  site.publish("/hls.min.js", readFileSync(HLS));
  site.publish("/tv-player.js", await bundlePage(new URL("page/tv-player.ts", import.meta.url), {}));
  site.publish(`${folder}-tv.html`, html("width: 320px"));
  site.publish(`${folder}-desktop.html`, html(OFFSCREEN));
  site.publish(`${folder}-phone.html`, html(OFFSCREEN, 'data-upload="off"'));

  const peers = [];
  for (const kind of PEERS) {
    const visitor = await Visitor.launch(network.addHome(), site, `1-${cpus().length - 1}`);
    peers.push({ visitor, tab: await visitor.newTab(), path: `${folder}-${kind}.html` });
  }
  const home = network.addHome();
  const tv = await launchChromium87({
    prefix: ["ip", "netns", "exec", home.namespace],
    userAgent: TVS.lg,
    networkEnabled: false,
    args: ["--no-proxy-server", `--ignore-certificate-errors-spki-list=${site.keyHash}`],
  });
  const { page, consoleLines } = await watchedPage(tv.browser.defaultBrowserContext());
  const { windowSegments, staggerMs } = LIVE;
  const channel = await liveChannel({ media, folder: join(site.root, folder), windowSegments });
  await channel.start();
  for (const { tab, path } of peers) await Promise.all([tab.visit(path), pause(staggerMs)]);

  await page.emulateCPUThrottling(throttle);
  await page.goto(`${SITE_URL}${folder}-tv.html`);
  const joinedAt = channel.published.length;
  const memory = await sampleMemory(tv, durationMs);
  const report = await page.evaluate(() => ({ ...window.tvReport(), openMs: performance.now() }));
  const { TaskDuration: busySeconds = 0 } = await page.metrics();
  // The last two may still be on their way.
  const shared = channel.published.slice(joinedAt, -2);
  if (channel.published.length === media.recipe.segments)
    throw new Error("The viewers joined so late that the stream ended. Run this on an idle machine.");
  const disk = {
    storageMB: folderBytes(join(tv.profile, "storage")) / 1e6,
    httpCacheMB: folderBytes(join(tv.profile, "cache")) / 1e6,
  };
  const said = new Set(consoleLines);
  await Promise.all([channel.stop(), ...peers.map(({ visitor }) => visitor.close())]);
  await pause(SETTLE_MS);
  const slowdown = await measureSlowdown(page);
  await tv.close();
  for (const line of said) console.log(`  console of the TV: ${line}`);
  for (const name of ["heapMB", "rendererMB"] as const)
    console.log(`  ${name} over time: ${memory.map((sample) => sample[name].toFixed(1)).join(" ")}`);
  assertPlayed([report]);

  const paths = shared.map(({ name }) => `${folder}/${name}`);
  const streamBytes = sum(shared.map(({ bytes }) => bytes.byteLength));
  const filled = memory.slice(FILLING_SAMPLES - 1);
  const perMinute = (values: readonly number[]) => (slope(values) * MEMORY_SAMPLES * 60_000) / durationMs;
  return {
    slowdown,
    streamMbit: (8 * streamBytes) / shared.length / SEGMENT_SECONDS / 1e6,
    stalls: report.stalls,
    stallMs: Math.round(report.stallMs),
    droppedPercent: (100 * report.droppedFrames) / report.frames,
    firstFrameMs: Math.round(report.firstFrameMs ?? 0),
    offload: 1 - site.sentBytes({ paths, address: home.address }) / streamBytes,
    audienceOffload: 1 - site.sentBytes({ paths }) / streamBytes / (PEERS.length + 1),
    uploadedMB: report.uploadedBytes / 1e6,
    limitedShare: report.limitedMs / report.openMs,
    threadBusy: (1000 * busySeconds) / report.openMs,
    longTasks: report.longTasksMs.length,
    longestTaskMs: Math.round(Math.max(0, ...report.longTasksMs)),
    heapMB: median(filled.map(({ heapMB }) => heapMB)),
    heapMBPerMinute: perMinute(filled.map(({ heapMB }) => heapMB)),
    rendererMB: median(filled.map(({ rendererMB }) => rendererMB)),
    rendererMBPerMinute: perMinute(filled.map(({ rendererMB }) => rendererMB)),
    rendererPeakMB: Math.max(...memory.map(({ uncollectedMB }) => uncollectedMB)),
    ...disk,
  };
}

/** Takes `durationMs`. Array buffers and the video's buffer are outside the heap, but in the renderer's memory. */
async function sampleMemory(tv: OldChromium, durationMs: number): Promise<MemorySample[]> {
  const startedAt = performance.now();
  const rendererMB = () => browserMemory(tv.pid).renderer / 1e6;
  const samples: MemorySample[] = [];
  while (samples.length < MEMORY_SAMPLES) {
    await pause(
      Math.max(0, startedAt + ((samples.length + 1) * durationMs) / MEMORY_SAMPLES - performance.now()),
    );
    const uncollectedMB = rendererMB();
    await tv.send("HeapProfiler.collectGarbage");
    const { usedSize } = await tv.send<{ usedSize: number }>("Runtime.getHeapUsage");
    samples.push({ heapMB: usedSize / 1e6, rendererMB: rendererMB(), uncollectedMB });
  }
  return samples;
}

/** Times a loop with the throttle, and ends the throttle to time it without. */
async function measureSlowdown(page: Page): Promise<number> {
  const timesMs = () =>
    page.evaluate(() =>
      Array.from({ length: 15 }, () => {
        const startedAt = performance.now();
        for (let turn = 0; turn < 2e6; turn++) Math.random();
        return performance.now() - startedAt;
      }),
    );
  const throttledMs = median(await timesMs());
  await page.emulateCPUThrottling(null);
  return throttledMs / median(await timesMs());
}

/** Of the least-squares line, per sample. */
function slope(values: readonly number[]): number {
  const offsets = values.map((_, index) => index - (values.length - 1) / 2);
  return (
    sum(values.map((value, index) => value * (offsets[index] ?? 0))) / sum(offsets.map((one) => one ** 2))
  );
}
