import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Page } from "puppeteer-core";
import { constantRate, MEDIA_CACHE, runFfmpeg } from "../ffmpeg.ts";
import { mean } from "../results.ts";
import { numberIn, PreparedPage } from "./prepared-page.ts";
import type { InternetStage, Measurements } from "./stage.ts";

const FILM = { seconds: 90, bitsPerSecond: 5_000_000 };
const SEEKS = [61, 35];
const VIDEO = 'document.querySelector("video")';

/** An MP4 in HD with autoplay: its first frame and its seeks. A marked player also plays beside one earlier visitor. */
export async function filmStartRound(stage: InternetStage): Promise<Measurements> {
  const [unmarked, site] = [await publishFilm(stage, "src"), await publishFilm(stage, "data-rivulet")];
  const look = async (page: Page) => {
    const firstFrameMs = await numberIn(page, "window.firstFrameMs");
    const seeksMs: number[] = [];
    for (const seconds of SEEKS) {
      await pause(3000);
      seeksMs.push(Number(await page.evaluate(`seek(${seconds})`)));
    }
    return { firstFrameMs, seekMs: mean(seeksMs) };
  };
  const plain = await unmarked.visit("plain", look);
  const alone = await unmarked.visit("rivulet", look);
  const marked = await site.visit("rivulet", look);
  await site.addHolders(1);
  const peer = await site.visit("rivulet", look);
  await site.close();
  const figures = Object.entries({ plain, alone, marked, peer }).flatMap(([name, { seen, originBytes }]) => [
    [`${name}FirstFrameMs`, Math.round(seen.firstFrameMs)],
    [`${name}SeekMs`, Math.round(seen.seekMs)],
    [`${name}OriginMB`, originBytes / 1e6],
  ]);
  return Object.fromEntries(figures);
}

/** The same MP4 in a marked player, watched to its end beside one earlier visitor. */
export async function filmRound(stage: InternetStage): Promise<Measurements> {
  const site = await publishFilm(stage, "data-rivulet");
  await site.addHolders(1);
  const { seen, originBytes } = await site.visit("rivulet", async (page) => {
    await numberIn(page, `${VIDEO}.ended`);
    return Number(await page.evaluate("stalls"));
  });
  await site.close();
  return { offload: 1 - originBytes / film().byteLength, stalls: seen };
}

function publishFilm(stage: InternetStage, attribute: "src" | "data-rivulet"): Promise<PreparedPage> {
  const bodyOf = (url: string) => `<body><video ${attribute}="${url}" autoplay muted></video><script>
    const video = ${VIDEO};
    window.stalls = 0;
    video.onplaying = () => (window.firstFrameMs ??= performance.now());
    video.onwaiting = () => window.firstFrameMs && stalls++;
    window.seek = (seconds) => new Promise((resolve) => {
      const since = performance.now();
      video.oncanplay = () => resolve(performance.now() - since);
      video.currentTime = seconds;
    });
  </script>`;
  return PreparedPage.publish(stage, { bodyOf, name: "film.mp4", bytes: film() });
}

function film(): Buffer {
  const file = fileURLToPath(new URL("first-visit.mp4", MEDIA_CACHE));
  if (!existsSync(file)) {
    mkdirSync(MEDIA_CACHE, { recursive: true });
    const source = ["-f", "lavfi", "-i", `testsrc2=size=1280x720:rate=25:duration=${FILM.seconds}`];
    runFfmpeg([
      ...source,
      ...constantRate(FILM.bitsPerSecond, 50),
      "-movflags",
      "+faststart",
      `${file}.part.mp4`,
    ]);
    renameSync(`${file}.part.mp4`, file);
  }
  return readFileSync(file);
}
