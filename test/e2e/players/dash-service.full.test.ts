import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { BrowserContext } from "puppeteer-core";
import { startSignalingServer } from "#signaling/index.ts";
import { SILENT_LOGGER } from "#signaling/monitoring/logger.ts";
import { root } from "../../../scripts/root.mjs";
import { shareChromium } from "../../support/chromium.ts";
import { broadcast, LIVE, ON_DEMAND, packageVideo } from "../../support/packagers.ts";
import { bundlePage } from "../../support/pages/bundle-page.ts";
import { type Viewer, withFixedDeadlines } from "../../support/pages/stage.ts";
import { segmentBytes, stats } from "../../support/pages/visit.ts";
import { watchedPage } from "../../support/pages/watched-page.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { type Played, type PlayerName, play, start } from "./support/player-page.ts";

const PLAYERS: Readonly<Record<PlayerName, string>> = {
  dash: "dashjs/dist/modern/umd/dash.all.min.js",
  shaka: "shaka-player/dist/shaka-player.compiled.js",
};
/** 64 s, so that what a player buffers at startup is the smaller part. */
const LOOPS = 7;

/** A site with a packager's folder and no manifest. Returns how to open a page, which names only the signaling server. */
async function openSite(
  t: TestContext,
  folder: string,
  { isMapped = false } = {},
): Promise<(player: PlayerName) => Promise<Viewer>> {
  const origin = await startTestOrigin({
    mounts: { "/assets/": folder, "/storage/": folder, "/sdk/": join(root, "packages/sdk/dist") },
  });
  const options = { port: 0, manifestStoreBytes: 0, origins: [origin.url], manifestAllowPrivate: true };
  const originMap = isMapped ? [`${origin.url}/assets/=${origin.url}/storage/`] : [];
  const server = await startSignalingServer({ ...options, originMap }, { logger: SILENT_LOGGER });
  const contexts = new Set<BrowserContext>();
  const chromium = await shareChromium(contexts);
  t.after(async () => {
    await chromium.close();
    await server.close();
    await origin.close();
  });
  return async (player) => {
    const built = { [`#sdk/video/players/${player}.ts`]: `/sdk/${player}.js` };
    const script = await bundlePage(new URL(`support/player-page-${player}.ts`, import.meta.url), built);
    const html = `<!doctype html><title>video</title><link rel="icon" href="data:,"><script src="/${player}.js"></script>
      <script src="/sdk/rivulet.js" data-signal="${server.url}" ${withFixedDeadlines()}></script>
      <script type="module" src="/${player}-page.js"></script>`;
    origin.files.set(`/${player}.js`, await readFile(join(root, "node_modules", PLAYERS[player])));
    origin.files.set(`/${player}-page.js`, Buffer.from(script));
    origin.files.set(`/${player}.html`, Buffer.from(html));
    const context = await chromium.browser.createBrowserContext();
    contexts.add(context);
    const { page, consoleLines } = await watchedPage(context);
    await page.goto(`${origin.url}/${player}.html`);
    return { page, context, console: consoleLines, close: () => context.close() };
  };
}

/** It played to its end, and was given the origin's bytes. Returns how many. */
async function assertPlayed(folder: string, { errors, ended, loads }: Played): Promise<number> {
  assert.deepEqual([errors, ended], [[], true]);
  for (const { url, range, sha256 } of loads) {
    const [, first = 0, last] = /(\d+)-(\d*)/.exec(range ?? "") ?? [];
    const file = await readFile(join(folder, url.replace(/.*\//, "")));
    const part = file.subarray(Number(first), last ? Number(last) + 1 : undefined);
    assert.equal(sha256, createHash("sha256").update(part).digest("hex"), `${url} ${range}`);
  }
  return loads.reduce((sum, { bytes }) => sum + bytes, 0);
}

type Watching = readonly [player: PlayerName, playlist: string];

async function assertShared(
  t: TestContext,
  name: keyof typeof ON_DEMAND,
  [one, other]: readonly [Watching, Watching],
) {
  const folder = await packageVideo(t, name, LOOPS);
  // Without a mapping, the service pauses a title after five late downloads. At this playback rate a busy moment is enough.
  const open = await openSite(t, folder, { isMapped: true });
  await assertPlayed(folder, await play(await open(one[0]), one[1], { rate: 16 }));
  const second = await open(other[0]);
  const bytes = await assertPlayed(folder, await play(second, other[1], { rate: 4 }));
  const found = await stats(second);
  // The video is a loop, so some pieces repeat, and come from the store after the first time.
  const saved = found.peerBytes + segmentBytes(found).storeBytes;
  const result = `${found.peerBytes} bytes from the peer; ${saved} of ${bytes} not from the origin`;
  t.diagnostic(result);
  const why = [result, JSON.stringify(found), ...second.console];
  assert.ok(found.peerBytes > bytes / 3 && saved > 0.7 * bytes, why.join("\n"));
}

for (const player of ["dash", "shaka"] as const) {
  const watching = [player, "a.mpd"] as const;
  for (const name of Object.keys(ON_DEMAND) as (keyof typeof ON_DEMAND)[])
    test(`${player}: a second viewer takes most of ${name} from the first`, (t) =>
      assertShared(t, name, [watching, watching]));

  for (const name of Object.keys(LIVE) as (keyof typeof LIVE)[])
    test(`${player}: two viewers of ${name}, live, load most segments from the origin once`, async (t) => {
      const folder = await broadcast(t, name);
      const open = await openSite(t, folder);
      const viewers = [await open(player), await open(player)];
      // While its seek range is under 1 s, Shaka may miss its initial seek and then stop buffering, also without Rivulet.
      await waitFor(async () => (await readdir(folder)).length >= 22, { seconds: 60 });
      // At the live edge itself there is no time to wait for a peer.
      for (const viewer of viewers) await start(viewer, "a.mpd", { liveDelay: 10 });
      const totals = async () => {
        const all = await Promise.all(viewers.map(stats));
        const sum = (key: "peerBytes" | "originBytes") => all.reduce((bytes, one) => bytes + one[key], 0);
        return { peer: sum("peerBytes"), origin: sum("originBytes") };
      };
      const before = await waitFor(totals, { until: ({ peer }) => peer > 0, seconds: 60 });
      // About eight segments of each track, for both viewers.
      const until = (now: typeof before) => now.peer + now.origin - before.peer - before.origin > 2_300_000;
      const after = await waitFor(totals, { until, seconds: 60 });
      const [peer, origin] = [after.peer - before.peer, after.origin - before.origin];
      t.diagnostic(`${peer} bytes from the peer, ${origin} from the origin`);
      assert.ok(peer > origin / 2, `${peer} bytes from the peer, ${origin} from the origin`);
    });
}

for (const name of Object.keys(ON_DEMAND) as (keyof typeof ON_DEMAND)[])
  if (name.endsWith("with HLS"))
    test(`a DASH viewer takes most of ${name} from an HLS viewer`, (t) =>
      assertShared(t, name, [
        ["shaka", "a.m3u8"],
        ["dash", "a.mpd"],
      ]));
