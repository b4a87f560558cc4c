import { setTimeout as pause } from "node:timers/promises";
import { makeAssets } from "../../../test/support/pages/page-with-assets.ts";
import { openSite, type Site, type Visitor } from "../../../test/support/pages/page-with-assets-stage.ts";
import { medianAndRange, metric, printTable } from "../results.ts";
import { HOME_LINK } from "../video-stage.ts";
import type { WholePageOptions } from "./options.ts";
import { HAS_WORKER, land } from "./visits.ts";

/** Whether the page is new to the visitor, and whether the Service Worker was already installed. */
const VISITS = ["First", "InPlace", "Again"] as const;
type Visit = (typeof VISITS)[number];

/** 100 files that take a few seconds on a home connection. */
const PAGE = { count: 100, mostBytes: 300_000 };
/** A page stays open for this time, so that late files are stored too, ms. */
const LOOK_MS = 4000;

interface Load {
  /** From the navigation's start, ms: the first image has loaded; the `load` event. */
  readonly pictureMs: number;
  readonly loadMs: number;
  /** For the page's files. */
  readonly requests: number;
}

/** A page of 100 assets without peers: what Rivulet costs a visitor who gains nothing from it. */
export async function aloneCase(options: WholePageOptions): Promise<Record<string, unknown>> {
  const site = await openSite({ assets: makeAssets(PAGE), line: HOME_LINK });
  const loads = new Map<string, Load[]>();
  const keep = (kind: string, visit: Visit, load: Load) => {
    const list = loads.get(kind + visit) ?? [];
    loads.set(kind + visit, [...list, load]);
  };
  try {
    // The first visit only warms up the browser's caches.
    await visitsOf(site, "plain", () => undefined);
    for (let turn = 0; turn < options.loads; turn++) {
      const kinds = turn % 2 === 0 ? (["plain", "unmarked"] as const) : (["unmarked", "plain"] as const);
      for (const kind of kinds) await visitsOf(site, kind, (visit, load) => keep(kind, visit, load));
    }
  } finally {
    await site.close();
  }
  const ratios = (visit: Visit, field: keyof Load) => {
    const plain = loads.get(`plain${visit}`) ?? [];
    return (loads.get(`unmarked${visit}`) ?? []).map((one, turn) => one[field] / (plain[turn]?.[field] ?? 0));
  };
  printTable(
    ["Without peers", "first image ÷ plain", "load event ÷ plain", "requests ÷ plain"],
    VISITS.map((visit) => [
      visit,
      medianAndRange(ratios(visit, "pictureMs")),
      medianAndRange(ratios(visit, "loadMs")),
      medianAndRange(ratios(visit, "requests")),
    ]),
  );
  return Object.assign(
    {},
    ...VISITS.flatMap((visit) => [
      metric(`alonePictureRatio${visit}`, ratios(visit, "pictureMs")),
      metric(`aloneLoadRatio${visit}`, ratios(visit, "loadMs")),
      metric(`aloneRequestRatio${visit}`, ratios(visit, "requests")),
    ]),
  );
}

/** One visitor who is new, one who was on another page of the site before, and that one's next visit. */
async function visitsOf(
  site: Site,
  kind: "plain" | "unmarked",
  keep: (visit: Visit, load: Load) => void,
): Promise<void> {
  const newcomer = await site.visitor();
  keep("First", await load(site, newcomer, kind));
  await newcomer.close();
  const visitor = await site.visitor();
  if (HAS_WORKER && kind === "unmarked") {
    await land(visitor);
    const landing = await visitor.open("landing");
    await pause(LOOK_MS);
    await landing.close();
  }
  keep("InPlace", await load(site, visitor, kind));
  keep("Again", await load(site, visitor, kind));
  await visitor.close();
}

async function load(site: Site, visitor: Visitor, kind: "plain" | "unmarked"): Promise<Load> {
  site.origin.log.reset();
  const { page, done, close } = await visitor.open(kind);
  await done();
  await pause(LOOK_MS);
  const requests = site.assetRequests(visitor);
  const times = await page.evaluate(() => {
    const [navigation] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
    const pictures = new Set(Array.from(document.images, ({ currentSrc }) => currentSrc));
    const loaded = (performance.getEntriesByType("resource") as PerformanceResourceTiming[])
      .filter(({ name }) => pictures.has(name))
      .map(({ responseEnd }) => responseEnd);
    return { pictureMs: Math.min(...loaded), loadMs: navigation?.loadEventEnd ?? 0 };
  });
  await close();
  return { ...times, requests };
}
