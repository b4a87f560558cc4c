import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import {
  type AssetPage,
  openSite,
  type Site,
  type Visitor,
} from "../../../test/support/pages/page-with-assets-stage.ts";
import { medianAndRange, metric, printTable, sum } from "../results.ts";
import { HOME_LINK } from "../video-stage.ts";
import type { WholePageOptions } from "./options.ts";
import { progressiveVideo } from "./progressive-video.ts";
import { HAS_WORKER, land } from "./visits.ts";

/** Seek targets, as fractions of the duration. */
const TARGETS = [0.9, 0.1, 0.5, 0.75, 0.25, 0.95, 0.4, 0.6, 0.05, 0.85];
/** A seek without a frame by then counts as failed. */
const SEEKED_WITHIN_MS = 15_000;
/** By then the last pieces are stored and announced. */
const STORED_WITHIN_MS = 2000;

/** How one viewer's seeks went. */
interface Watched {
  /** From setting `currentTime` to `seeked`, ms. */
  readonly seekMs: readonly number[];
  /** From the navigation's start until the video could play, ms. */
  readonly canPlayMs: number;
  readonly originBytes: number;
}

/** A plain `<video src>` with one seeder: seek time ÷ that of a page without Rivulet. */
export async function videoCase(options: WholePageOptions): Promise<Record<string, unknown>> {
  const site = await openSite({ assets: [progressiveVideo()], line: HOME_LINK });
  try {
    const plain: Watched[] = [];
    const rivulet: Watched[] = [];
    let wrong = 0;
    const complete = HAS_WORKER ? await completePeer(site) : undefined;
    for (let run = 0; run < options.runs; run++) {
      const sides = [
        async () => void plain.push(await watch(site, "plain")),
        async () => {
          if (!complete) return;
          const watched = await watch(site, "unmarked", async (page) => {
            if ((await page.right()).length !== site.assets.length) wrong++;
          });
          rivulet.push(watched);
        },
      ];
      for (const side of run % 2 === 0 ? sides : sides.reverse()) await side();
    }
    await complete?.close();
    printTable(
      ["20 MB video, ten seeks", "seek, ms", "slowest, ms", "can play, ms", "from the origin, MB"],
      [
        { name: "plain", list: plain },
        { name: "Rivulet", list: rivulet },
      ].map(({ name, list }) => [
        name,
        medianAndRange(list.flatMap(({ seekMs }) => seekMs)),
        medianAndRange(list.map(({ seekMs }) => Math.max(...seekMs))),
        medianAndRange(list.map(({ canPlayMs }) => canPlayMs)),
        medianAndRange(list.map(({ originBytes }) => originBytes / 1e6)),
      ]),
    );
    /** Run by run, target by target. */
    const ratios = rivulet.flatMap(({ seekMs }, run) =>
      seekMs.map((ms, i) => ms / (plain[run]?.seekMs[i] ?? ms)),
    );
    const totals = rivulet.map(({ seekMs }, run) => sum(seekMs) / sum(plain[run]?.seekMs ?? seekMs));
    return {
      ...metric(
        "seekPlainMs",
        plain.flatMap(({ seekMs }) => seekMs),
      ),
      ...metric(
        "seekMs",
        rivulet.flatMap(({ seekMs }) => seekMs),
      ),
      ...metric("seekRatio", ratios),
      ...metric("seekTotalRatio", totals),
      ...metric(
        "canPlayRatio",
        rivulet.map(({ canPlayMs }, run) => canPlayMs / (plain[run]?.canPlayMs ?? canPlayMs)),
      ),
      ...metric(
        "videoOriginBytes",
        rivulet.map(({ originBytes }) => originBytes),
      ),
      ...(complete ? { videoWrong: wrong } : {}),
    };
  } finally {
    await site.close();
  }
}

async function completePeer(site: Site): Promise<Visitor> {
  const visitor = await site.visitor();
  await land(visitor);
  const page = await visitor.open("unmarked");
  await page.done();
  await page.right();
  await pause(STORED_WITHIN_MS);
  return visitor;
}

async function watch(
  site: Site,
  variant: "plain" | "unmarked",
  afterwards?: (page: AssetPage) => Promise<void>,
): Promise<Watched> {
  const visitor = await site.visitor();
  try {
    if (variant === "unmarked") await land(visitor);
    const page = await visitor.open(variant);
    const { completeMs } = await page.done();
    const seekMs = await seekTimes(page.page);
    const originBytes = site.assetBytes(visitor);
    console.log(
      `${variant}: can play ${completeMs.toFixed(0)} ms; seeks ${seekMs.map(Math.round).join(" ")} ms`,
    );
    await afterwards?.(page);
    return { seekMs, canPlayMs: completeMs, originBytes };
  } finally {
    await visitor.close();
  }
}

function seekTimes(page: Page): Promise<number[]> {
  return page.evaluate(
    async (targets, withinMs) => {
      const video = document.querySelector("video");
      if (!video) throw new Error("The page has no video.");
      const took: number[] = [];
      for (const target of targets) {
        const startedAt = performance.now();
        const seeked = new Promise((resolve) => video.addEventListener("seeked", resolve, { once: true }));
        video.currentTime = target * video.duration;
        await Promise.race([seeked, new Promise((resolve) => setTimeout(resolve, withinMs))]);
        took.push(performance.now() - startedAt);
        await new Promise((resolve) => setTimeout(resolve, 300));
      }
      return took;
    },
    TARGETS,
    SEEKED_WITHIN_MS,
  );
}
