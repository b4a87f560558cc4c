import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import { median } from "../../../test/support/median.ts";
import type { BrowserName } from "../browsers.ts";
import { doneMs, fetching, fetchScript } from "./fetching-page.ts";
import { launchFirefoxVisitor } from "./firefox-visitor.ts";
import type { Home, LinkRates } from "./network.ts";
import { PreparedPage } from "./prepared-page.ts";
import { BYTES_OF, fieldsOf, isAsFast, type ReturnCell } from "./return-cells.ts";
import type { Site } from "./site.ts";
import { type InternetStage, type Measurements, SETTLE_MS } from "./stage.ts";
import { type ProfileVisitor, Visitor } from "./visitor.ts";

const RETURNS = 5;
const MAX_FILLS = 4;
/** Firefox's limit for an entry of its HTTP cache. Chromium's lies between the same two sizes of this round. */
const CACHEABLE_BYTES = 50 * 2 ** 20;
const LIFTED: LinkRates = { downMbit: 400, upMbit: 400 };
/** A visitor stays for long enough that the browser can write the file at this rate. */
const WRITTEN_BYTES_PER_MS = 100_000;

const LAUNCHERS: Readonly<Record<BrowserName, (home: Home, site: Site) => Promise<ProfileVisitor>>> = {
  chromium: Visitor.launch,
  firefox: launchFirefoxVisitor,
};

/** In each cell, a visitor returns to a page whose file came from a peer, and another to the same page without Rivulet. */
export async function returnRound(stage: InternetStage, cells: readonly ReturnCell[]): Promise<Measurements> {
  const measured: Measurements[] = [];
  for (const cell of cells) measured.push(fieldsOf(cell, await measureCell(stage, cell)));
  return Object.assign({}, ...measured);
}

async function measureCell(stage: InternetStage, { browser, size }: ReturnCell): Promise<Measurements> {
  const sizeBytes = BYTES_OF[size];
  const isCacheable = sizeBytes <= CACHEABLE_BYTES;
  const build = { bodyOf: fetching(sizeBytes), name: "game.data", bytes: randomBytes(sizeBytes) };
  const site = await PreparedPage.publish(stage, build);
  const launch = () => LAUNCHERS[browser](stage.network.addHome(), stage.site);
  const [plain, rivulet, holder] = await Promise.all([launch(), launch(), stage.visitor(1)]);
  const visit = (visitor: ProfileVisitor, name: "plain" | "rivulet") =>
    inNewTab(visitor, sizeBytes, async (page) => {
      if (name === "rivulet") await visitor.stopServiceWorkers(page);
      await pause(SETTLE_MS);
      await page.goto(site.urlOf(name));
      return Math.round(await doneMs(page));
    });

  await withLiftedLinks(stage, [plain.home, rivulet.home, holder.home], async () => {
    const fill = (fetch: string) =>
      inNewTab(rivulet, sizeBytes, (page) => fillStore(page, site, sizeBytes, fetch));
    if (isCacheable) {
      await Promise.all([site.addHolders(1), visit(plain, "plain")]);
      await fill("fetch");
    } else {
      // From the origin, before there is a peer: that would take minutes, and the HTTP cache keeps nothing anyway.
      await fill("Rivulet.current.fetch");
      await site.addHolders(1);
    }
  });
  console.log(`  ${browser}, ${size}: the store has the file`);
  const [plainBefore, filledBytes] = [site.sentBytes(plain.home), site.sentBytes(rivulet.home)];

  const plainTimes: number[] = [];
  const rivuletTimes: number[] = [];
  if (!isCacheable) plainTimes.push(await withLiftedLinks(stage, [plain.home], () => visit(plain, "plain")));
  while (rivuletTimes.length < RETURNS) {
    if (isCacheable) plainTimes.push(await visit(plain, "plain"));
    rivuletTimes.push(await visit(rivulet, "rivulet"));
  }
  await Promise.all([plain.close(), rivulet.close(), site.close()]);

  const [plainMs, rivuletMs] = [median(plainTimes), median(rivuletTimes)];
  const asFast = isAsFast(rivuletMs, plainMs);
  const times = `plain ${plainTimes.join(" ")} ms, Rivulet ${rivuletTimes.join(" ")} ms`;
  console.log(`  ${browser}, ${size}: ${times}${asFast ? "" : ": NOT AS FAST"}`);
  return {
    plainMs,
    rivuletMs,
    asFast: Number(asFast),
    plainOriginMB: (site.sentBytes(plain.home) - plainBefore) / 1e6,
    rivuletOriginMB: (site.sentBytes(rivulet.home) - filledBytes) / 1e6,
    fillOriginMB: filledBytes / 1e6,
  };
}

/** Puts the file into the store, and not into the HTTP cache. `fetch`: the page's function that loads it. */
async function fillStore(page: Page, site: PreparedPage, sizeBytes: number, fetch: string): Promise<void> {
  await page.goto(site.urlOf("patient"));
  await page.waitForFunction("window.Rivulet?.current");
  if (!(await page.evaluate("Rivulet.controlled"))) throw new Error("No Service Worker controls the page.");
  // The store leaves out pieces that come faster than the disk takes them.
  for (let attempt = 0; attempt < MAX_FILLS; attempt++) {
    await page.evaluate(`window.doneMs = 0; ${fetchScript(site.fileUrl, sizeBytes, fetch)}`);
    await doneMs(page);
    await pause(3 * SETTLE_MS + sizeBytes / WRITTEN_BYTES_PER_MS);
    if (await page.evaluate(`navigator.storage.estimate().then(({ usage }) => usage >= ${sizeBytes})`))
      return;
  }
  throw new Error("The store does not keep the file.");
}

async function inNewTab<Seen>(
  visitor: ProfileVisitor,
  sizeBytes: number,
  use: (page: Page) => Promise<Seen>,
): Promise<Seen> {
  const page = await visitor.newProfileTab();
  const seen = await use(page);
  await pause(sizeBytes / WRITTEN_BYTES_PER_MS);
  await page.close();
  return seen;
}

async function withLiftedLinks<Result>(
  { network, world }: InternetStage,
  homes: readonly Home[],
  run: () => Promise<Result>,
): Promise<Result> {
  const setRates = (rates: LinkRates) => Promise.all(homes.map((home) => network.setRates(home, rates)));
  await setRates(LIFTED);
  const result = await run();
  await setRates(world);
  return result;
}
