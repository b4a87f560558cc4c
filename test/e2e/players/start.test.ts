import assert from "node:assert/strict";
import { test } from "node:test";
import { IN_PARALLEL, launchChromium, WITHOUT_GPU } from "#test/support/chromium.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { GUIDE, hasPlayed, makeVideo, openSite } from "../advice/support/owner-site.ts";
import { extending } from "../site/support/time-limits.ts";

/** Notes the times of a visit. A page would not wait longer than 2 s for its first request, and 10 s for its first frame. */
const RECORDER = `<script>
  ${extending("ms === 2000 || ms === 10000")}
  window.at = { sockets: [] };
  WebSocket = new Proxy(WebSocket, { construct: (Class, args) => (at.sockets.push(performance.now()), new Class(...args)) });
  addEventListener("loadeddata", () => (at.frame ??= performance.now()), true);
</script>`;

const TIMES = `({ ...at, requests: performance.getEntriesByType("resource").map(({ name, startTime }) => [name, startTime]) })`;

interface Times {
  readonly sockets: readonly number[];
  readonly frame: number;
  readonly requests: readonly (readonly [string, number])[];
}

test("no socket and no further script come before a player's first request, and no engine before its first frame", async (t) => {
  const { browser, close } = await launchChromium({
    args: [...IN_PARALLEL, ...WITHOUT_GPU, "--disable-features=WebRtcHideLocalIpsWithMdns"],
  });
  const opening = openSite(t, { browser, video: makeVideo(t, 30) }, { html: RECORDER + GUIDE });
  // After the site's own hooks, which close its pages.
  const site = await opening.finally(() => t.after(close));
  await hasPlayed(await site.visit(), 0.1);

  // The page has loaded before its player knows of a segment.
  const release = holdResponses(site.cdn, "/video/index.m3u8");
  const { page } = await site.visit({ waitUntil: "domcontentloaded" });
  await waitFor(() => site.cdn.log.requests("/video/index.m3u8").length > 0);
  await page.evaluate("new Promise(requestAnimationFrame)");
  release();
  await waitFor(() => page.evaluate("Rivulet.current.stats.peers.length > 0"), { seconds: 60 });

  const { sockets, frame, requests } = (await page.evaluate(TIMES)) as Times;
  const startsOf = (pattern: RegExp) => requests.filter(([name]) => pattern.test(name)).map(([, ms]) => ms);
  const firstRequest = Math.min(...startsOf(/\.ts/));
  const scripts = startsOf(/rivulet-(?!hls).*\.js/);
  assert.ok(scripts.length >= 2 && firstRequest < frame);
  assert.deepEqual(
    [sockets.length, sockets.filter((ms) => ms < firstRequest), scripts.filter((ms) => ms < frame)],
    [1, [], []],
  );
});
