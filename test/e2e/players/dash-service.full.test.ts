import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { BrowserContext } from "puppeteer-core";
import { startSignalingServer } from "#signaling/index.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { type IsWithheld, withhold } from "#test/support/withhold.ts";
import { root } from "../../../scripts/root.ts";
import { shareChromium } from "../../support/chromium.ts";
import { broadcast, ON_DEMAND, packageVideo } from "../../support/packagers.ts";
import { bundlePage } from "../../support/pages/bundle-page.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { watchedPage } from "../../support/pages/watched-page.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { untilReceived } from "./support/peer-bytes.ts";
import { BUILDS, type Loaded, type Played, type PlayerName, play, start } from "./support/player-page.ts";

/** 32 s, so that the service can hash the last segments well before they are requested. */
const LOOPS = 3;
/** Audio segments are smaller. */
const MIN_VIDEO_BYTES = 50_000;

/** A site with a packager's folder and no manifest. Its pages name only the signaling server. */
async function openSite(t: TestContext, folder: string) {
  const origin = await startTestOrigin({
    mounts: { "/assets/": folder, "/storage/": folder, "/sdk/": join(root, "packages/sdk/dist") },
  });
  const options = { port: 0, manifestStoreBytes: 0, origins: [origin.url], manifestAllowPrivate: true };
  // Without a mapping, the service pauses a title after five late downloads, which a busy machine brings about.
  const originMap = [`${origin.url}/assets/=${origin.url}/storage/`];
  const server = await startSignalingServer({ ...options, originMap }, { logger: SILENT_LOGGER });
  const contexts = new Set<BrowserContext>();
  const chromium = await shareChromium(contexts);
  t.after(async () => {
    await chromium.close();
    await server.close();
    await origin.close();
  });
  async function open(player: PlayerName, attributes = ""): Promise<Viewer> {
    const built = { [`#sdk/video/players/${player}.ts`]: `/sdk/${player}.js` };
    const script = await bundlePage(new URL(`support/player-page-${player}.ts`, import.meta.url), built);
    const html = `<!doctype html><title>video</title><link rel="icon" href="data:,"><script src="/${player}.js"></script>
      <script src="/sdk/rivulet.js" data-signal="${server.url}" ${attributes}></script>
      <script type="module" src="/${player}-page.js"></script>`;
    origin.files.set(`/${player}.js`, await readFile(join(root, "node_modules", BUILDS[player])));
    origin.files.set(`/${player}-page.js`, Buffer.from(script));
    origin.files.set(`/${player}.html`, Buffer.from(html));
    const context = await chromium.browser.createBrowserContext();
    contexts.add(context);
    const { page, consoleLines } = await watchedPage(context);
    await page.goto(`${origin.url}/${player}.html`);
    return { page, context, console: consoleLines, close: () => context.close() };
  }
  return { origin, open };
}

/** The first and the last byte of a load. */
function rangeOf({ range }: Loaded): readonly [number, number] {
  const [, first = 0, last] = /(\d+)-(\d*)/.exec(range ?? "") ?? [];
  return [Number(first), last ? Number(last) : Number.POSITIVE_INFINITY];
}

/** The player had no error, and was given the origin's bytes. */
async function assertLoaded(folder: string, { errors, loads }: Played): Promise<void> {
  assert.deepEqual(errors, []);
  for (const load of loads) {
    const [first, last] = rangeOf(load);
    const part = (await readFile(join(folder, load.url.replace(/.*\//, "")))).subarray(first, last + 1);
    assert.equal(load.sha256, createHash("sha256").update(part).digest("hex"), `${load.url} ${load.range}`);
  }
}

const isIn =
  (loads: readonly Loaded[]): IsWithheld =>
  (path, start) =>
    loads.some((load) => {
      const [first, last] = rangeOf(load);
      return load.url.endsWith(path) && start >= first && start <= last;
    });

type Watching = readonly [player: PlayerName, playlist: string];

async function assertShared(t: TestContext, name: keyof typeof ON_DEMAND, one: Watching, other = one) {
  const folder = await packageVideo(t, name, LOOPS);
  const { origin, open } = await openSite(t, folder);
  const first = await play(await open(one[0]), one[1], { onlyLoads: true });
  await assertLoaded(folder, first);
  const segments = first.loads.filter(({ bytes }) => bytes > MIN_VIDEO_BYTES);
  assert.ok(segments.length >= 15, `${segments.length} segments`);

  withhold(origin, isIn(segments.slice(-6)));
  const release = withhold(origin, isIn(segments.slice(2, 3)));
  const second = await open(other[0]);
  const [played] = await Promise.all([
    play(second, other[1]),
    waitForStats(second, ({ peers }) => peers.length > 0, 60).finally(release),
  ]);
  await assertLoaded(folder, played);
  assert.ok(played.ended);
  await untilReceived(second);
}

/** dash.js meets numbers, a list and an index; Shaka Player times and ranges. The service's own tests have every packaging. */
const PACKAGINGS = {
  dash: ["ffmpeg's $Number$ with a duration", "ffmpeg's SegmentList of ranges", "Shaka Packager's WebM"],
  shaka: ["Shaka Packager's $Time$", "Shaka Packager's SegmentBase, with HLS"],
} as const;

for (const player of ["dash", "shaka"] as const)
  for (const name of PACKAGINGS[player])
    test(`${player}: a second viewer takes segments of ${name} from the first`, (t) =>
      assertShared(t, name, [player, "a.mpd"]));

for (const name of Object.keys(ON_DEMAND) as (keyof typeof ON_DEMAND)[])
  if (name.endsWith("with HLS"))
    test(`a DASH viewer takes segments of ${name} from an HLS viewer`, (t) =>
      assertShared(t, name, ["shaka", "a.m3u8"], ["dash", "a.mpd"]));

for (const [player, name] of [
  ["dash", "ffmpeg's $Number$ by the clock"],
  ["shaka", "Shaka Packager's $Time$"],
] as const)
  test(`${player}: a viewer of ${name}, live, takes segments from another`, async (t) => {
    const folder = await broadcast(t, name);
    const { open } = await openSite(t, folder);
    // One who does not upload leaves each segment to the other for as long as its buffer allows.
    const [seeder, viewer] = [await open(player), await open(player, 'data-upload="off"')];
    // While its seek range is under 1 s, Shaka may miss its initial seek and then stop buffering, also without Rivulet.
    await waitFor(async () => (await readdir(folder)).length >= 22, { seconds: 60 });
    for (const one of [seeder, viewer]) await start(one, "a.mpd", { liveDelay: 10 });
    await waitForStats(viewer, ({ peerBytes }) => peerBytes > 3 * MIN_VIDEO_BYTES, 120);
  });
