import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Page } from "puppeteer-core";
import type { RivuletOptions } from "#sdk/entries/index.ts";
import { bundlePage } from "../../../support/pages/bundle-page.ts";
import { openStage, type Stage, type StageOptions, type Viewer } from "../../../support/pages/stage.ts";
import type { HandedSegment } from "../../../support/video/page/hash-segments.ts";
import { waitFor } from "../../../support/wait-for.ts";
import type { HlsPlayback, ShowingOptions, ShowingReport } from "./hls-page.ts";

export interface HlsStageOptions extends Omit<StageOptions, "sizes" | "files"> {
  /** What the manifest lists at `/assets/`. */
  readonly media?: Readonly<Record<string, Uint8Array>>;
  /** Sizes of further files that it lists; the bytes are pseudo-random. */
  readonly sizes?: Readonly<Record<string, number>>;
  /** Also at `/assets/`, and not listed, as playlists are not. */
  readonly playlists?: Readonly<Record<string, string>>;
}

/** A site with videos for hls.js. */
export interface HlsStage extends Stage {
  readonly media: Readonly<Record<string, Uint8Array>>;
  /** Puts a text where the origin serves it. */
  put(path: string, text: string): void;
  /** Closes all that are open: a viewer of an earlier test would be a peer in the next. */
  closeViewers(): Promise<void>;
}

const HLS = new URL("../../../../node_modules/hls.js/", import.meta.url);

interface PlayerWindow {
  readonly playback: HlsPlayback;
  readonly showing: { report(): ShowingReport };
}

declare const window: PlayerWindow;

export async function openHlsStage(options: HlsStageOptions): Promise<HlsStage> {
  const { media = {}, sizes = {}, playlists = {}, ...rest } = options;
  const stage = await openStage({ sizes, files: media, ...rest });
  const put = (path: string, text: string) => stage.origin.files.set(path, new TextEncoder().encode(text));
  for (const [name, text] of Object.entries(playlists)) put(`/assets/${name}`, text);
  stage.origin.files.set("/hls.min.js", readFileSync(new URL("dist/hls.min.js", HLS)));
  put("/video.js", await bundlePage(new URL("hls-page.ts", import.meta.url), BUILT));
  put(
    "/video.html",
    `<!doctype html><meta charset="utf-8"><title>video</title><link rel="icon" href="data:,">
<script src="/hls.min.js"></script><script type="module" src="/video.js"></script>`,
  );
  const viewers: Viewer[] = [];
  return {
    ...stage,
    media,
    put,
    async open(...given) {
      const viewer = await stage.open(...given);
      viewers.push(viewer);
      return viewer;
    },
    async closeViewers() {
      await Promise.all(viewers.splice(0).map((viewer) => viewer.close()));
    },
  };
}

/** Rivulet and its integration are the built ones. */
const BUILT = { "#sdk/entries/index.ts": "/sdk/index.js", "#sdk/video/players/hls.ts": "/sdk/hls.js" };

export interface ViewerOptions extends Partial<RivuletOptions> {
  /** May change the page before it loads. */
  readonly prepare?: (page: Page) => Promise<void>;
}

/** A viewer with a Rivulet that has its manifest; nothing is played yet. */
export async function openViewer(
  stage: HlsStage,
  { prepare, ...options }: ViewerOptions = {},
): Promise<Viewer> {
  const viewer = await stage.open("/video.html", prepare);
  await enter(stage, viewer, options);
  return viewer;
}

/** Makes the page's Rivulet: for a page that was loaded again. */
export async function enter(stage: HlsStage, viewer: Viewer, options: Partial<RivuletOptions> = {}) {
  const given = { signal: stage.signalUrl, manifest: "/rivulet.json", ...options };
  await viewer.page.evaluate((given) => window.playback.enter(given), given);
}

/** Opens a video in a new player, at a path below `/assets/` unless it begins with a slash. */
export async function show(viewer: Viewer, playlist: string, options: ShowingOptions = {}): Promise<void> {
  const path = playlist.startsWith("/") ? playlist : `/assets/${playlist}`;
  await viewer.page.evaluate((path, options) => window.playback.start(path, options), path, options);
}

export function report(viewer: Viewer): Promise<ShowingReport> {
  return viewer.page.evaluate(() => window.showing.report());
}

/** Waits until playback is as wanted; fails with the last report after `seconds`. */
export function waitForReport(
  viewer: Viewer,
  until: (report: ShowingReport) => boolean,
  seconds = 30,
): Promise<ShowingReport> {
  return waitFor(() => report(viewer), { until, seconds, otherwise: "Not as expected" });
}

/** Plays a video to its end. */
export async function playThrough(
  viewer: Viewer,
  playlist: string,
  options: ShowingOptions = {},
): Promise<ShowingReport> {
  await show(viewer, playlist, options);
  return waitForReport(viewer, ({ ended, errors }) => ended || errors.length > 0);
}

/** Opens a video, waits until the player has all of it, and closes it again; what it loaded stays with Rivulet. */
export async function loadThrough(
  viewer: Viewer,
  playlist: string,
  { seconds, ...options }: ShowingOptions & { readonly seconds: number },
): Promise<ShowingReport> {
  await show(viewer, playlist, options);
  // Its last frame ends a little before its audio does, or after. A level is there once it plays.
  const loaded = await waitForReport(
    viewer,
    ({ bufferedTo, levels, errors }) =>
      (bufferedTo > seconds - 0.2 && levels.length > 0) || errors.length > 0,
  );
  assert.deepEqual(loaded.errors, []);
  await viewer.page.evaluate(() => window.playback.leave());
  return loaded;
}

/** It played to its end without an error, and every byte that the player received is right. */
export function assertShown(stage: HlsStage, { ended, errors, handed, position }: ShowingReport): void {
  assert.deepEqual(errors, []);
  assert.ok(ended, `stopped at ${position} s`);
  assert.ok(handed.length > 0);
  for (const one of handed) assertRightBytes(stage, one);
}

export function assertRightBytes(stage: HlsStage, { url, start, end, bytes, sha256 }: HandedSegment): void {
  const file = stage.origin.files.get(new URL(url).pathname) ?? new Uint8Array();
  const part = file.subarray(start, end || file.length);
  assert.equal(bytes, part.length, `bytes of ${url} from ${start}`);
  assert.equal(sha256, createHash("sha256").update(part).digest("hex"), `SHA-256 of ${url} from ${start}`);
}

/** The length of some of the stage's media together, bytes. */
export function mediaBytes(stage: HlsStage, names: readonly string[]): number {
  return names.reduce((sum, name) => sum + (stage.media[name]?.byteLength ?? 0), 0);
}
