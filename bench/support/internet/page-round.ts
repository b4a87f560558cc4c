import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { encodePng } from "#demo/assets/png.ts";
import { readFile } from "../read-file.ts";
import { sum } from "../results.ts";
import { scriptTag } from "./site.ts";
import { type InternetStage, type Measurements, PAGE_HEAD, SETTLE_MS } from "./stage.ts";
import type { Tab } from "./visitor.ts";

const IMAGES = 12;
/** 300 kB of noise. */
const IMAGE_SIZE = { width: 400, height: 250 };
const DOWNLOAD_BYTES = 20_000_000;
const IMAGES_WITHIN_MS = 120_000;
const MOST_HOLDERS = 2;
const PARTS = ["images", "download"] as const;

type Part = (typeof PARTS)[number];

/**
 * Visitors come one after the other, and stay. Each loads the images and then the download, first without Rivulet and then with
 * it. Names end in the number of seeders, which are the earlier visitors.
 */
export async function pageRound(stage: InternetStage): Promise<Measurements> {
  const { site } = stage;
  const folder = site.newFolder();
  const images = Array.from({ length: IMAGES }, (_, index) => `${folder}/${index}.png`);
  const download = `${folder}/download.bin`;
  const paths = { images, download: [download] };
  const imageBytes = images.map((path) => {
    const png = encodePng(IMAGE_SIZE, randomBytes(3 * IMAGE_SIZE.width * IMAGE_SIZE.height));
    site.publish(path, png);
    return png.byteLength;
  });
  const bytes = { images: sum(imageBytes), download: DOWNLOAD_BYTES };
  site.publish(download, randomBytes(DOWNLOAD_BYTES));
  await site.publishManifest(folder);
  const tag = scriptTag(`${folder}/rivulet.json`, 'data-worker="/rivulet-sw.js" async');
  site.publish(`${folder}/plain.html`, PAGE_HEAD + gallery(images, "src"));
  site.publish(`${folder}/rivulet.html`, PAGE_HEAD + tag + gallery(images, "data-rivulet"));

  const measured: Record<string, number> = {};
  const tabs: Tab[] = [];
  for (let holders = 0; holders <= MOST_HOLDERS; holders++) {
    const visitor = await stage.visitor(holders);
    const sent = (part: Part): number => site.sentBytes({ paths: paths[part], address: visitor.address });
    const plainTab = await visitor.newTab();
    const plainMs = await load(plainTab, `${folder}/plain.html`, download);
    await plainTab.close();
    const tab = await visitor.newTab();
    tabs.push(tab);
    const before = { images: sent("images"), download: sent("download") };
    const ms = await load(tab, `${folder}/rivulet.html`, download);
    await pause(SETTLE_MS);
    for (const part of PARTS) {
      measured[`${part}PlainMs${holders}`] = Math.round(plainMs[part]);
      measured[`${part}Ms${holders}`] = Math.round(ms[part]);
      measured[`${part}TimeRatio${holders}`] = ms[part] / plainMs[part];
      measured[`${part}Offload${holders}`] = 1 - (sent(part) - before[part]) / bytes[part];
    }
  }
  for (const tab of tabs) await tab.close();
  return measured;
}

function gallery(images: readonly string[], attribute: string): string {
  const onLoad = "this.dataset.loadedMs = performance.now()";
  return images
    .map((path) => `<img ${attribute}="${path}" width="80" height="50" onload="${onLoad}">`)
    .join("");
}

/** From navigation to the last image, and from the download's request to its last byte, ms. */
async function load(tab: Tab, path: string, download: string): Promise<Record<Part, number>> {
  const { page } = tab;
  await pause(SETTLE_MS);
  await tab.visit(path);
  await page.waitForFunction(() => !document.querySelector("img:not([data-loaded-ms])"), {
    polling: 100,
    timeout: IMAGES_WITHIN_MS,
  });
  const loadedMs = await page.$$eval("img", (all) => all.map(({ dataset }) => Number(dataset.loadedMs)));
  const { elapsedMs, bytes } = await readFile(page, download);
  if (bytes !== DOWNLOAD_BYTES) throw new Error(`The page got ${bytes} bytes of ${DOWNLOAD_BYTES}.`);
  return { images: Math.max(...loadedMs), download: elapsedMs };
}
