// The offload of four hls.js viewers of a real MediaMTX and nginx-rtmp, with hashes from the manifest service.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Page } from "puppeteer-core";
import { startSignalingServer } from "#signaling/index.ts";
import { root } from "../scripts/root.ts";
import { broadcast, MEDIAMTX, NGINX_RTMP } from "../test/e2e/players/support/live-servers.ts";
import { IN_PARALLEL, launchChromium } from "../test/support/chromium.ts";
import { stats } from "../test/support/pages/visit.ts";
import { watchedPage } from "../test/support/pages/watched-page.ts";
import { httpUrl } from "../test/support/signaling/running-server.ts";
import { startTestOrigin } from "../test/support/test-origin.ts";
import { positiveInteger, readArguments, someOf } from "./support/arguments.ts";
import { startLoggingProxy } from "./support/logging-proxy.ts";
import { mean, printTable, rounded, sum } from "./support/results.ts";

const VIEWERS = 4;
/** The clip also lasts while the server and the viewers start, so that no segment is repeated. */
const START_SECONDS = 60;
const CASES = {
  // Its hold-back of 0.5 s leaves no time to wait for a peer, so the player has a target latency.
  mediamtx: { server: MEDIAMTX, seconds: 45, config: { liveSyncDuration: 2 } },
  nginxRtmp: { server: NGINX_RTMP, seconds: 90, config: {} },
};
type Name = keyof typeof CASES;

const options = readArguments(() => {
  const { values } = parseArgs({ options: { only: { type: "string" }, seconds: { type: "string" } } });
  return {
    names: someOf(values.only, Object.keys(CASES) as Name[]),
    seconds: values.seconds === undefined ? undefined : positiveInteger(values.seconds),
  };
}, "Options:\n  --only NAME,…  mediamtx or nginxRtmp (both)\n  --seconds N    how long the viewers watch (45 and 90)");

/** Four real-time players nearly fill two cores, so they are not painted. */
function pageOf(playlist: string, signal: string, config: object): string {
  return `<!doctype html><link rel="icon" href="data:,"><video muted hidden oncanplay="this.play()"></video>
<script src="/hls.js/dist/hls.min.js"></script>
<script src="/rivulet.js" data-signal="${signal}"></script>
<script src="/rivulet-hls.js"></script>
<script>
  const hls = new Hls(${JSON.stringify(config)});
  let stalls = 0;
  hls.on(Hls.Events.ERROR, (_, { details }) => { stalls += details === "bufferStalledError"; });
  let loaded = 0;
  hls.on(Hls.Events.FRAG_LOADED, () => { loaded++; });
  hls.loadSource("${playlist}");
  hls.attachMedia(document.querySelector("video"));
</script>`;
}

async function measure(name: Name, after: (stop: () => Promise<unknown>) => void) {
  const { server, config } = CASES[name];
  const seconds = options.seconds ?? CASES[name].seconds;
  const direct = new URL((await broadcast({ after }, server, seconds + START_SECONDS)).playlist);
  const cdn = await startLoggingProxy(direct.origin);
  after(() => cdn.close());
  const playlist = cdn.url + direct.pathname;
  const signaling = await startSignalingServer({
    port: 0,
    logLevel: "warn",
    origins: [new URL(playlist).origin],
    manifestAllowPrivate: true,
    manifestStoreBytes: 0,
  });
  after(() => signaling.close());
  const site = await startTestOrigin({
    root: join(root, "packages/sdk/dist"),
    mounts: { "/hls.js/": join(root, "node_modules/hls.js") },
    files: new Map([["/page.html", Buffer.from(pageOf(playlist, signaling.url, config))]]),
  });
  after(() => site.close());
  const chromium = await launchChromium({ args: IN_PARALLEL, networkEnabled: false });
  after(() => chromium.close());

  const pages: Page[] = [];
  for (let n = 0; n < VIEWERS; n++) {
    const { page } = await watchedPage(await chromium.browser.createBrowserContext());
    await page.goto(`${site.url}/page.html`);
    pages.push(page);
  }
  await sleep(seconds * 1000);

  const ofEach = (code: string) => Promise.all(pages.map((page) => page.evaluate(code) as Promise<number>));
  const requests = cdn.paths.filter((path) => !path.endsWith(".m3u8")).length;
  const loaded = sum(await ofEach("loaded"));
  const all = await Promise.all(pages.map((page) => stats({ page })));
  const peerBytes = sum(all.map((one) => one.peerBytes));
  const originBytes = sum(all.map((one) => one.originBytes));
  const metrics = await (await fetch(httpUrl(signaling, "/metrics"))).text();
  const hashedBytes = Number(/^rivulet_manifest_origin_bytes_total (.*)/m.exec(metrics)?.[1]);
  return {
    peerShare: rounded(peerBytes / (peerBytes + originBytes)),
    requestRatio: rounded(requests / loaded),
    hashedPerPeerByte: rounded(hashedBytes / peerBytes),
    stalls: sum(await ofEach("stalls")),
    latencyMs: Math.round(1000 * mean(await ofEach("hls.latency"))),
  };
}

const results: Record<string, Awaited<ReturnType<typeof measure>>> = {};
for (const name of options.names) {
  const stops: (() => Promise<unknown>)[] = [];
  try {
    results[name] = await measure(name, (stop) => stops.push(stop));
  } finally {
    for (const stop of stops.reverse()) await stop();
  }
}
printTable(
  ["server", "from peers", "requests ÷ segments", "hashed ÷ from peers", "stalls", "latency, ms"],
  Object.entries(results).map(([name, figures]) => [name, ...Object.values(figures)]),
);
console.log(JSON.stringify(results));
