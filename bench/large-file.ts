// Time to the first frame, and to the first frame after a seek, in a file of 1.1 GiB at 4 Mbit/s, ÷ that without Rivulet.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Page } from "puppeteer-core";
import { startSignalingServer } from "#signaling/index.ts";
import { IN_PARALLEL, launchChromium } from "../test/support/chromium.ts";
import { median } from "../test/support/median.ts";
import { startTestOrigin } from "../test/support/test-origin.ts";
import { positiveInteger, readArguments, someOf } from "./support/arguments.ts";
import { FILM_SECONDS, largeFiles } from "./support/large-files.ts";
import { medianAndRange, printTable, rounded } from "./support/results.ts";
import { inTurn } from "./support/turns.ts";
import { CDN_CORS, pageOrigin } from "./support/two-origins.ts";

const LINK = { bytesPerSecond: 500_000, latencyMs: 40 };
const UNLIMITED = { bytesPerSecond: undefined, latencyMs: 0 };
/** Far beyond what a player has buffered by its first frame. */
const SEEK_TO_SECONDS = 0.7 * FILM_SECONDS;
/** Each file's video is within this many bytes of its start, and its index there or within its last piece. */
const SEEDED = ["bytes=0-12582911", "bytes=-1048576"];

const CASES = {
  ranges: { source: "ranges.m3u8", file: "ranges.m4s" },
  front: { source: "front.mp4", file: "front.mp4" },
  back: { source: "back.mp4", file: "back.mp4" },
};
type Case = keyof typeof CASES;
const ENGINES = ["plain", "rivulet"] as const;
const AUDIENCES = ["alone", "peer"] as const;

const { runs, cases, audiences } = readArguments(() => {
  const options = { cases: { type: "string" }, audiences: { type: "string" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  return {
    runs: positiveInteger(positionals[0] ?? "3"),
    cases: someOf(values.cases, Object.keys(CASES) as Case[]),
    audiences: someOf(values.audiences, AUDIENCES),
  };
}, "npm run bench -- large-file [RUNS] [--cases ranges,front,back] [--audiences alone,peer]");

const path = (relative: string) => join(import.meta.dirname, relative);
const dist = path("../packages/sdk/dist/");
const server = await startSignalingServer({ port: 0, logLevel: "warn" });
const origin = await startTestOrigin({
  ...CDN_CORS,
  mounts: { "/sdk/": dist, "/hls/": path("../node_modules/hls.js/dist/"), "/video/": await largeFiles() },
});
const chromium = await launchChromium({ args: IN_PARALLEL });

function servePage(name: string, scripts: string): void {
  const html = `<!doctype html><script src="/hls/hls.min.js"></script>${scripts}<video muted></video>`;
  origin.files.set(`/${name}.html`, new TextEncoder().encode(html));
}
servePage("plain", "");
servePage(
  "rivulet",
  `<script src="/sdk/rivulet.js" data-signal="${server.url}" data-manifest="${origin.url}/video/rivulet.json" data-worker="/rivulet-sw.js"></script>
  <script src="/sdk/rivulet-hls.js"></script>`,
);
origin.files.set("/rivulet-sw.js", await readFile(`${dist}rivulet-sw.js`));

/** A page of a new browser profile, with all its scripts running. */
async function open(engine: (typeof ENGINES)[number], site = origin.url): Promise<Page> {
  Object.assign(origin.pace, UNLIMITED);
  const page = await (await chromium.browser.createBrowserContext()).newPage();
  await page.goto(`${site}/${engine}.html`);
  if (engine === "plain") return page;
  await page.evaluate("Rivulet.current.ready");
  await page.waitForFunction("navigator.serviceWorker.controller");
  return page;
}

/** The time from `action`, which has `video` in scope, until a frame at or after `seconds` is shown, ms. */
function frameAfter(page: Page, action: string, seconds: number): Promise<number> {
  return page.evaluate(`new Promise((resolve, reject) => {
    const video = document.querySelector("video");
    const since = performance.now();
    const onFrame = (_, { mediaTime }) =>
      mediaTime >= ${seconds} ? resolve(performance.now() - since) : video.requestVideoFrameCallback(onFrame);
    video.requestVideoFrameCallback(onFrame);
    video.onerror = () => reject(new Error(video.error.message));
    ${action};
  })`) as Promise<number>;
}

async function measure(engine: (typeof ENGINES)[number], name: Case, hasPeer: boolean) {
  // The Service Worker leaves a cross-origin MP4 to the network.
  const page = await open(engine, name === "ranges" ? pageOrigin(origin) : origin.url);
  if (hasPeer && engine === "rivulet") await page.waitForFunction("Rivulet.current.stats.peers.length > 0");
  Object.assign(origin.pace, LINK);
  const url = `"${origin.url}/video/${CASES[name].source}"`;
  const load =
    name === "ranges"
      ? `const hls = new Hls(); hls.loadSource(${url}); hls.attachMedia(video)`
      : `video.src = ${url}`;
  origin.log.reset();
  const firstFrameMs = await frameAfter(page, `${load}; video.autoplay = true`, 0);
  const startBytes = origin.log.bytes(`/video/${CASES[name].file}`);
  const seekMs = await frameAfter(page, `video.currentTime = ${SEEK_TO_SECONDS}`, SEEK_TO_SECONDS - 1);
  await page.browserContext().close();
  console.log(`${engine} ${name}: ${firstFrameMs.toFixed(0)} ms, after ${startBytes} bytes from the origin`);
  return { firstFrameMs, seekMs };
}

async function seed(): Promise<void> {
  const page = await open("rivulet");
  for (const name of cases)
    for (const range of SEEDED)
      await page.evaluate(
        `Rivulet.current.fetch("${origin.url}/video/${CASES[name].file}", { headers: { range: "${range}" }, playback: { dueInMs: 60000 } })
          .then((response) => response.arrayBuffer()).then(() => undefined)`,
      );
}

const rows: (string | number)[][] = [];
const summary: Record<string, unknown> = { bench: "large-file", runs, link: LINK };
try {
  for (const audience of audiences) {
    if (audience === "peer") await seed();
    for (const name of cases) {
      const measured: Record<string, Awaited<ReturnType<typeof measure>>[]> = { plain: [], rivulet: [] };
      for (let run = 0; run < runs; run++)
        for (const engine of inTurn(ENGINES, run))
          measured[engine]?.push(await measure(engine, name, audience === "peer"));
      for (const kind of ["firstFrameMs", "seekMs"] as const) {
        const [plain = [], rivulet = []] = ENGINES.map((engine) =>
          measured[engine]?.map((one) => one[kind] / 1000),
        );
        const ratio = rounded(median(rivulet) / median(plain));
        rows.push([
          `${name}, ${audience}, ${kind === "seekMs" ? "seek" : "start"}`,
          medianAndRange(plain),
          medianAndRange(rivulet),
          ratio,
        ]);
        summary[`${name}.${audience}.${kind.replace("Ms", "Ratio")}`] = ratio;
      }
    }
  }
} finally {
  await chromium.close();
  await Promise.all([origin.close(), server.close()]);
}
printTable(["First frame", "plain, s", "Rivulet, s", "÷ plain"], rows);
console.log(JSON.stringify(summary));
