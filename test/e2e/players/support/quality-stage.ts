import assert from "node:assert/strict";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Page } from "puppeteer-core";
import type { QualityStats } from "#sdk/entries/index.ts";
import { root } from "../../../../scripts/root.ts";
import { holdResponses } from "../../../support/hold-responses.ts";
import { waitFor } from "../../../support/wait-for.ts";
import { type CdnStage, openCdnStage } from "./cdn-stage.ts";
import { longFiles, longPlaylists } from "./long-video.ts";
import { audio, video } from "./player-page-media.ts";

/** So many that no test plays to the end. */
export const SEGMENTS = 40;
export const TAG = '<script src="/rivulet.js" data-signal="wss://signal.example"></script>';
export const CDN = "https://cdn.example/video";

/** The video in two renditions, which differ only in their declared bit rate, and its tracks as single files. */
export function openQualityStage(t: TestContext): Promise<CdnStage> {
  const playlists = longPlaylists(SEGMENTS);
  const { "master.m3u8": master = "", "index.mpd": mpd = "", "long-video.m3u8": media = "" } = playlists;
  const variant = master.slice(master.indexOf("#EXT-X-STREAM-INF"));
  const [representation = ""] = /<Representation id="video".*?<\/Representation>/s.exec(mpd) ?? [];
  const higher = representation.replace('id="video"', 'id="high"').replace("490000", "1103000");
  return openCdnStage(t, {
    mounts: { "/npm/": join(root, "node_modules") },
    files: { ...longFiles(SEGMENTS), "whole.mp4": video.bytes, "audio.mp4": audio.bytes },
    playlists: {
      ...playlists,
      "master.m3u8": master + variant.replace("600000", "1200000").replace("long-video", "high-video"),
      "high-video.m3u8": media,
      "index.mpd": mpd.replace(representation, representation.replace("490000", "503000") + higher),
    },
  });
}

/** The origin responds for this file only after the returned function is called. */
export function hold({ origin }: CdnStage, name: string): () => void {
  return holdResponses(origin, `/assets/${name}`);
}

export interface Reading extends QualityStats {
  /** By the page's clock, just before and after the stats were read. */
  readonly beforeMs: number;
  readonly afterMs: number;
}

export function read(page: Page): Promise<Reading> {
  return page.evaluate(`({
    beforeMs: Math.floor(performance.now()),
    ...(window.rivulet ?? Rivulet.current).stats.quality,
    afterMs: Math.ceil(performance.now()),
  })`) as Promise<Reading>;
}

export function readUntil(page: Page, until: (reading: Reading) => boolean): Promise<Reading> {
  return waitFor(() => read(page), { until, seconds: 40 });
}

export function until(page: Page, condition: string): Promise<unknown> {
  return waitFor(() => page.evaluate(condition), { seconds: 40, otherwise: `Not true: ${condition}` });
}

/** Two readings that are at least this far apart. */
export async function readTwice(page: Page, apartMs = 300): Promise<readonly [Reading, Reading]> {
  const first = await read(page);
  return [first, await readUntil(page, ({ beforeMs }) => beforeMs > first.afterMs + apartMs)];
}

export function assertBetween(value: number | undefined, least: number, most: number): void {
  assert.ok(value !== undefined && value >= least && value <= most, `${value} is not in ${least} to ${most}`);
}
