import { setTimeout as pause } from "node:timers/promises";
import type { RivuletStats } from "#sdk/client/stats/statistics.ts";
import { SETTLE_MS } from "../internet/stage.ts";
import type { Visitor } from "../internet/visitor.ts";
import { type PageView, SiteTab, type TabStats } from "./site-tab.ts";
import type { ObservedVisit, VisitName, VisitStats } from "./visits.ts";

const FIRST_PAGE = "/";
const SECOND_PAGE = "/second.html";
/** The stay on every page but the first. What Rivulet requests in this time counts too, and it starts 2 s after `load`. */
const GLANCE_MS = 4000;

export interface Browsing {
  /** The stay on the first page, after it is done. */
  readonly readingMs: number;
  readonly debug: boolean;
  /** Bytes that have crossed the seeders' uplinks so far. */
  readonly uplinkBytes: () => number;
}

/** Reads the first page, follows its link, closes the tab, and returns to the first page in a new one. */
export async function measureVisits(visitor: Visitor, browsing: Browsing): Promise<ObservedVisit[]> {
  let earlier: TabStats | undefined;
  const observe = async (name: VisitName, tab: SiteTab): Promise<ObservedVisit> => {
    const uplinkBefore = browsing.uplinkBytes();
    const view = await (name === "second" ? tab.follow(SECOND_PAGE) : tab.visit(FIRST_PAGE));
    const uplinkBytes = browsing.uplinkBytes() - uplinkBefore;
    await stay(view, name === "first" ? browsing.readingMs : GLANCE_MS);
    const now = await tab.stats();
    const stats =
      now.stats && since(now.document === earlier?.document ? earlier.stats : undefined, now.stats);
    earlier = now;
    const { startedAt, doneAt } = view;
    return { name, startedAt, ms: doneAt - startedAt, uplinkBytes, stats, consoleLines: tab.takeConsole() };
  };
  const inNewTab = async (...names: VisitName[]): Promise<ObservedVisit[]> => {
    const tab = await SiteTab.open(visitor, browsing);
    await pause(SETTLE_MS);
    const visits: ObservedVisit[] = [];
    for (const name of names) visits.push(await observe(name, tab));
    await tab.close();
    return visits;
  };
  const visits = [...(await inNewTab("first", "second")), ...(await inNewTab("return"))];
  await pause(SETTLE_MS);
  return visits;
}

/** Browses both pages, and stays on the second. */
export async function becomeSeeder(visitor: Visitor, readingMs: number): Promise<SiteTab> {
  const tab = await SiteTab.open(visitor, { debug: false });
  await stay(await tab.visit(FIRST_PAGE), readingMs);
  await stay(await tab.follow(SECOND_PAGE), GLANCE_MS);
  return tab;
}

/** A visitor who left before a download ended would seem to have saved its bytes. */
async function stay({ complete }: PageView, atLeastMs: number): Promise<void> {
  await Promise.all([complete, pause(atLeastMs)]);
}

function since(before: RivuletStats | undefined, now: RivuletStats): VisitStats {
  return {
    originBytes: now.originBytes - (before?.originBytes ?? 0),
    peerBytes: now.peerBytes - (before?.peerBytes ?? 0),
    storeBytes: now.storeBytes - (before?.storeBytes ?? 0),
    unusedBytes: now.prefetchUnusedBytes ?? 0,
    peerShares: Object.fromEntries(
      now.resources.map(({ path, peerBytes, sizeBytes }) => [
        new URL(path, "https://site/").pathname,
        peerBytes / sizeBytes,
      ]),
    ),
  };
}
