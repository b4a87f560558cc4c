// A lone viewer's ABR in four players while 8 Mbit/s fall to 0.5, without Rivulet and with its engine running.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Browser } from "puppeteer-core";
import { startSignalingServer } from "#signaling/index.ts";
import { IN_PARALLEL, launchChromium } from "../test/support/chromium.ts";
import { startTestOrigin } from "../test/support/test-origin.ts";
import { Pace } from "../test/support/test-origin-pace.ts";
import { ABR_PLAYERS, type AbrPlayer, abrPage } from "./support/abr-pages.ts";
import { oneOf, positiveInteger, readArguments } from "./support/arguments.ts";
import { runFfmpeg } from "./support/ffmpeg.ts";
import { medianAndRange, metric, printTable } from "./support/results.ts";
import { CDN_CORS, pageOrigin } from "./support/two-origins.ts";

const DIST = join(import.meta.dirname, "../packages/sdk/dist/");
const NPM = join(import.meta.dirname, "../node_modules/");
const KBITS = [300, 1000, 2500];
const FAST = { bytesPerSecond: 1_000_000, ms: 15_000 };
const SLOW = { bytesPerSecond: 62_500, ms: 75_000 };
/** `listed`: a manifest has the segments, so the engine fetches them. */
const VARIANTS = ["plain", "listed", "unlisted"] as const;

interface Viewing {
  readonly player: AbrPlayer;
  readonly variant: (typeof VARIANTS)[number];
}

interface Measured extends Viewing {
  /** Of the last segment that was requested before the drop, and before the end. */
  readonly fastKbit: number;
  readonly slowKbit: number;
  readonly stalledS: number;
}

function encode(folder: string): void {
  runFfmpeg([
    ...["-f", "lavfi", "-i", "testsrc2=size=320x180:rate=10,noise=alls=60:allf=t", "-t", "160"],
    ...KBITS.flatMap((kbit, at) => [
      ...["-map", "0"],
      ...["b", "maxrate", "bufsize"].flatMap((limit) => [`-${limit}:v:${at}`, `${kbit}k`]),
    ]),
    ...["-pix_fmt", "yuv420p", "-c:v", "libx264", "-preset", "ultrafast", "-g", "40", "-sc_threshold", "0"],
    ...["-f", "dash", "-seg_duration", "4", "-adaptation_sets", "id=0,streams=v", "-hls_playlist", "1"],
    join(folder, "index.mpd"),
  ]);
  execFileSync(
    process.execPath,
    [join(DIST, "cli.js"), "manifest", folder, "--out", join(folder, "rivulet.json")],
    { stdio: "ignore" },
  );
}

/** Each viewer has servers of its own, and so stays alone. */
async function watch(browser: Browser, film: string, { player, variant }: Viewing): Promise<Measured> {
  const signaling = await startSignalingServer({ port: 0, logLevel: "warn" });
  const signal = `ws://127.0.0.1:${signaling.port}`;
  const pace = new Pace(20, FAST.bytesPerSecond);
  let kbit = 0;
  const origin = await startTestOrigin({
    ...CDN_CORS,
    mounts: { "/film/": film, "/dist/": DIST, "/npm/": NPM },
    paceOf: ({ url = "" }) => {
      kbit = KBITS[Number(/chunk-stream(\d)/.exec(url)?.[1])] ?? kbit;
      return url.startsWith("/film/") ? pace : undefined;
    },
  });
  const options = {
    plain: undefined,
    listed: { signal, manifest: `${origin.url}/film/rivulet.json` },
    unlisted: { signal, streamDiscovery: false },
  }[variant];
  origin.files.set("/index.html", new TextEncoder().encode(abrPage(player, origin.url, options)));
  const context = await browser.createBrowserContext();
  try {
    const page = await context.newPage();
    page.on("pageerror", (error) => console.error(`${player}, ${variant}: ${error}`));
    await page.goto(`${pageOrigin(origin)}/index.html`);
    await page.waitForFunction("window.video?.currentTime > 0", { polling: 100 });
    const behindS = async () => Number(await page.evaluate("performance.now() / 1000 - video.currentTime"));
    await pause(FAST.ms);
    const [fastKbit, before] = [kbit, await behindS()];
    pace.bytesPerSecond = SLOW.bytesPerSecond;
    await pause(SLOW.ms);
    const stalledS = Math.max(0, Math.round(10 * ((await behindS()) - before)) / 10);
    return { player, variant, fastKbit, slowKbit: kbit, stalledS };
  } finally {
    await context.close();
    await Promise.all([origin.close(), signaling.close()]);
  }
}

const { runs, players } = readArguments(() => {
  const { values } = parseArgs({ options: { runs: { type: "string" }, only: { type: "string" } } });
  return {
    runs: positiveInteger(values.runs ?? "3"),
    players: values.only?.split(",").map((name) => oneOf(name, ABR_PLAYERS)) ?? ABR_PLAYERS,
  };
}, `npm run bench -- abr [--runs N] [--only ${ABR_PLAYERS}]`);

const viewings = players.flatMap((player) => VARIANTS.map((variant) => ({ player, variant })));
const measured: Measured[] = [];
const chromium = await launchChromium({ headless: true, args: [...IN_PARALLEL] });
const film = mkdtempSync(join(tmpdir(), "rivulet-abr-"));
try {
  encode(film);
  // A second apart, so that the starts do not compete for the CPU.
  const start = (viewing: Viewing, at: number) =>
    pause(1000 * at).then(() => watch(chromium.browser, film, viewing));
  for (let run = 0; run < runs; run++) measured.push(...(await Promise.all(viewings.map(start))));
} finally {
  await chromium.close();
  rmSync(film, { recursive: true });
}

const FIELDS = ["fastKbit", "slowKbit", "stalledS"] as const;
const valuesOf = ({ player, variant }: Viewing, field: (typeof FIELDS)[number]): number[] =>
  measured.filter((one) => one.player === player && one.variant === variant).map((one) => one[field]);
printTable(
  ["Player", "kbit/s at 8 Mbit/s", "at 0.5 Mbit/s", "stalled, s"],
  viewings.map((one) => [
    `${one.player}, ${one.variant}`,
    ...FIELDS.map((field) => medianAndRange(valuesOf(one, field))),
  ]),
);
const results = viewings.map((one) => [
  `${one.player}.${one.variant}`,
  Object.assign({}, ...FIELDS.map((field) => metric(field, valuesOf(one, field)))),
]);
console.log(JSON.stringify({ bench: "abr", runs, ...Object.fromEntries(results) }));
