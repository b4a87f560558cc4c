import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createCipheriv, createHash } from "node:crypto";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import type { Browser } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { buildManifest } from "#sdk/cli/manifest-builder.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { launchChromium, WITHOUT_GPU } from "../../support/chromium.ts";
import { watchedPage } from "../../support/pages/watched-page.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { clickLink, connected, DownloadFolder, saveTo } from "./support/downloads.ts";
import { withoutTimeLimits } from "./support/time-limits.ts";
import { controlled, text } from "./support/worker-page.ts";

const dist = join(import.meta.dirname, "../../../packages/sdk/dist/");
const SIZE_MIB = 1024;
const QUOTA_BYTES = (SIZE_MIB / 4) * MIB;
const SECONDS = 600;

/** Writes a file of which no two pieces are equal. Returns its SHA-256, hex. */
async function writeNoise(path: string, mebibytes: number, seed: number): Promise<string> {
  const cipher = createCipheriv("aes-128-ctr", Buffer.alloc(16, seed), Buffer.alloc(16));
  const hash = createHash("sha256");
  const zeros = Buffer.alloc(MIB);
  function* blocks() {
    for (let i = 0; i < mebibytes; i++) {
      const block = cipher.update(zeros);
      hash.update(block);
      yield block;
    }
  }
  await writeFile(path, blocks());
  return hash.digest("hex");
}

/** The resident memory of all of a browser's processes, MiB. */
async function residentMib(browser: Browser): Promise<number> {
  const session = await browser.target().createCDPSession();
  const { processInfo } = await session.send("SystemInfo.getProcessInfo");
  await session.detach();
  const { stdout } = await promisify(execFile)("ps", [
    "-o",
    "rss=",
    "-p",
    processInfo.map(({ id }) => id).join(),
  ]);
  return Math.round(stdout.split("\n").reduce((sum, kib) => sum + Number(kib), 0) / 1024);
}

test("a download of four times the store's quota takes flat memory, outlives its page, and evicts no other file", async (t) => {
  const root = await mkdtemp(join(tmpdir(), "rivulet-large-"));
  t.after(() => rm(root, { recursive: true }));
  const hash = await writeNoise(join(root, "large.zip"), SIZE_MIB, 1);
  await writeNoise(join(root, "small.zip"), 4, 2);
  const server = await startSignalingServer({ port: 0, logLevel: "warn" });
  t.after(() => server.close());
  const origin = await startTestOrigin({ root: dist, mounts: { "/files/": root } });
  t.after(() => origin.close());
  // On disk, so that it is not older than its files.
  await writeFile(join(root, "rivulet.json"), (await buildManifest({ directory: root })).text);
  const tag = `<script src="/rivulet.js" data-signal="${server.url}" data-manifest="/files/rivulet.json" data-worker="/rivulet-sw.js" data-quota-bytes="${QUOTA_BYTES}"></script>`;
  origin.files.set("/page.html", text(`<!doctype html>${tag}`));

  // Each has a browser's default context, as others keep IndexedDB in memory.
  const visit = async (script: string) => {
    const chromium = await launchChromium({ args: WITHOUT_GPU, networkEnabled: false });
    t.after(() => chromium.close());
    const { page } = await watchedPage(chromium.browser.defaultBrowserContext(), withoutTimeLimits);
    await page.goto(`${origin.url}/page.html`);
    await controlled(page);
    await page.evaluate(
      `Rivulet.current.fetch(${script}).then((response) => response.blob()).then(() => true)`,
    );
    return page;
  };
  const page = await visit(`"/files/small.zip"`);
  await visit(`"/files/large.zip", { headers: { range: "bytes=0-${16 * MIB - 1}" } }`);
  await connected(page);
  const folder = await DownloadFolder.create(t);
  await saveTo(page, folder);

  const before = await residentMib(page.browser());
  const samples: number[] = [];
  await clickLink(page, 'data-rivulet href="/files/large.zip" download');
  for (let eighths = 1; eighths < 8; eighths++) {
    await folder.started((eighths * SIZE_MIB * MIB) / 8, SECONDS);
    samples.push(await residentMib(page.browser()));
    if (eighths !== 6) continue;
    assert.equal(await page.$eval("a", (link) => link.dataset.rivuletState), "loading");
    await page.goto("about:blank");
  }
  assert.equal(await folder.saved("large.zip", SECONDS), hash);
  t.diagnostic(
    `${before} MiB before, then ${samples.join(", ")}; ${origin.log.copies("/files/large.zip")} copies`,
  );
  const [first = 0] = samples;
  assert.ok(Math.max(...samples) - first < SIZE_MIB / 5, "memory grows with the download");
  assert.ok(Math.max(...samples) - before < SIZE_MIB / 2, "the download takes too much memory");

  origin.log.reset();
  await page.goto(`${origin.url}/page.html`);
  await controlled(page);
  await page.evaluate(
    `Rivulet.current.fetch("/files/small.zip").then((response) => response.blob()).then(() => true)`,
  );
  assert.ok(origin.log.bytes("/files/small.zip") <= 1);
});
