import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { holdResponses } from "#test/support/hold-responses.ts";
import { stats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { WORKER_APPS, type WorkerApp } from "#test/support/worker-apps/packages.ts";
import { HEAD, openPreparedSite } from "./support/first-visit.ts";
import { WAITING_LINES } from "./support/waiting-lines.ts";

/** The origin alone would take this long for the large file. */
const SLOW_SECONDS = 120;

async function openSite(t: TestContext, app: WorkerApp, hasCdn: boolean) {
  const pageOf = (lines: string) =>
    `${HEAD}<script src="/${app.script}"></script><script type="module">${lines}${app.code(hasCdn ? "CDN" : "")}</script>`;
  const files = { ...app.files(), "index.html": pageOf(WAITING_LINES), "hasty.html": pageOf("") };
  const site = await openPreparedSite(t, files, { hasCdn });
  const run = async (path: string): Promise<Page> => {
    const page = await site.visit(path);
    assert.equal(
      await waitFor(() => page.evaluate("window.result"), { seconds: 2 * SLOW_SECONDS }),
      app.result,
    );
    return page;
  };
  return { ...site, run };
}

for (const [name, hasCdn] of [
  ["DuckDB-Wasm", true],
  ["tesseract.js", true],
  ["esbuild-wasm", false],
] as const)
  test(`${name} gets its large file on ${hasCdn ? "a CDN host" : "the page's host"} from a peer, if it waits for the Service Worker`, async (t) => {
    const app = WORKER_APPS[name];
    const site = await openSite(t, app, hasCdn);
    const path = `/${app.large}`;
    const countsOf = async (page: Page) =>
      (await stats({ page })).resources.filter((one) => one.path.startsWith(app.large));

    const first = await site.run("/index.html");
    const sizeBytes = site.origin.log.bytes(path);
    const counted = await waitFor(() => countsOf(first), {
      until: (all) => all.some((one) => one.originBytes >= one.sizeBytes),
    });
    assert.equal(counted?.length, 1, "The file is counted in one form.");

    site.slowDown([path], SLOW_SECONDS);
    const second = await site.run("/index.html");
    await waitFor(async () => (await countsOf(second)).some(({ peerBytes }) => peerBytes > 0));
    assert.ok(site.origin.log.bytes(path) < sizeBytes);
    assert.deepEqual(site.complaints(), []);
  });

test("a visitor with a peer is told of a Web Worker that does not wait, although its request to the CDN is not seen", async (t) => {
  const site = await openSite(t, WORKER_APPS["esbuild-wasm"], true);
  await site.run("/hasty.html");
  // A starved page could start its Web Worker after the Service Worker, which is then in time.
  site.origin.log.reset();
  const release = holdResponses(site.pageHost, "/rivulet-sw.js");
  const requested = waitFor(() => site.origin.log.requests("/esbuild.wasm").length > 0, { seconds: 60 });
  const [second] = await Promise.all([site.run("/hasty.html"), requested.finally(release)]);
  assert.match(
    `${await waitFor(() => site.consoleOf(second).find((line) => line.startsWith("[rivulet]")))}`,
    /\(worker-too-early\).*probably loads esbuild\.wasm.*Rivulet\.controlled/,
  );
});
