import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { bundlePage } from "../../../support/pages/bundle-page.ts";
import { openStage, type Stage, type StageOptions, type Viewer } from "../../../support/pages/stage.ts";
import { mediaFiles, mediaPlaylists } from "./player-page-media.ts";

export type PlayerName = "shaka" | "dash";

/** What a page without a bundler loads of each player's package. */
export const BUILDS: Readonly<Record<PlayerName, string>> = {
  shaka: "shaka-player/dist/shaka-player.compiled.js",
  dash: "dashjs/dist/modern/umd/dash.all.min.js",
};

/** A video's stage, and its files as they are at the origin. */
export interface PlayerStage extends Stage {
  readonly media: Readonly<Record<string, Uint8Array>>;
}

/** What a player was given by one request for a segment. */
export interface Loaded {
  readonly url: string;
  readonly range: string | null;
  readonly bytes: number;
  readonly sha256: string;
}

/** How a video was played. */
export interface Played {
  readonly ended: boolean;
  readonly currentTime: number;
  readonly duration: number;
  readonly errors: readonly string[];
  readonly loads: readonly Loaded[];
}

export interface PlayOptions {
  /** False: as if the page had no Rivulet. */
  readonly withRivulet?: boolean;
  /** The video is not played once it is loaded. */
  readonly onlyLoads?: boolean;
  /** How far behind the live edge, seconds. */
  readonly liveDelay?: number;
}

/** What the pages leave on their `window` for the tests. */
export interface PlaybackApi {
  /** Loads a video in a new player, and plays it to its end, or to an error. */
  play(playlist: string, options: PlayOptions): Promise<Played>;
  /** Makes a new player, which loads while it is paused. */
  start(playlist: string, options: PlayOptions): Promise<void>;
  seek(seconds: number): Promise<void>;
  /** Detaches and destroys the player that was started. */
  stop(): Promise<void>;
}

declare const window: { readonly playback: PlaybackApi };

export async function openPlayerStage(
  player: PlayerName,
  options: Omit<StageOptions, "sizes" | "files"> = {},
): Promise<PlayerStage> {
  const media = mediaFiles();
  const stage = await openStage({ sizes: {}, files: media, ...options });
  const put = (path: string, text: string) => stage.origin.files.set(path, new TextEncoder().encode(text));
  // Not in the manifest, as a stream's own are not.
  for (const [name, text] of Object.entries(mediaPlaylists())) put(`/assets/${name}`, text);
  stage.origin.files.set(
    "/player.js",
    readFileSync(new URL(`../../../../node_modules/${BUILDS[player]}`, import.meta.url)),
  );
  // The integration itself is the built one.
  const built = { [`#sdk/video/players/${player}.ts`]: `/sdk/${player}.js` };
  put("/video.js", await bundlePage(new URL(`player-page-${player}.ts`, import.meta.url), built));
  put("/video.html", playerPage(stage.signalUrl));
  return { ...stage, media };
}

function playerPage(signalUrl: string): string {
  return `<!doctype html><meta charset="utf-8"><title>video</title><link rel="icon" href="data:,">
<script src="/player.js"></script>
<script src="/sdk/rivulet.js" data-signal="${signalUrl}" data-manifest="/rivulet.json"></script>
<script type="module" src="/video.js"></script>`;
}

export function openPlayer(stage: Stage): Promise<Viewer> {
  return stage.open("/video.html");
}

export function play(viewer: Viewer, playlist: string, options: PlayOptions = {}): Promise<Played> {
  return viewer.page.evaluate(
    (playlist, options) => window.playback.play(`/assets/${playlist}`, options),
    playlist,
    options,
  );
}

/** Starts a video, without waiting for more than its first bytes. */
export function start(viewer: Viewer, playlist: string, options: PlayOptions = {}): Promise<void> {
  return viewer.page.evaluate(
    (playlist, options) => window.playback.start(`/assets/${playlist}`, options),
    playlist,
    options,
  );
}

export function seek(viewer: Viewer, seconds: number): Promise<void> {
  return viewer.page.evaluate((seconds) => window.playback.seek(seconds), seconds);
}

export function stop(viewer: Viewer): Promise<void> {
  return viewer.page.evaluate(() => window.playback.stop());
}

/** It played to its end, and every byte that the player was given is the origin's. */
export function assertPlayed(stage: PlayerStage, played: Played): void {
  assert.deepEqual(played.errors, []);
  assert.ok(played.ended, `stopped at ${played.currentTime} of ${played.duration} s`);
  assert.ok(played.loads.length > 0);
  for (const { url, range, bytes, sha256 } of played.loads) {
    assert.match(url, new RegExp(`^${stage.origin.url}/assets/`));
    const [, start = "0", end] = /bytes=(\d+)-(\d+)/.exec(range ?? "") ?? [];
    const file = stage.media[url.replace(/^.*\//, "")] ?? new Uint8Array();
    const part = file.slice(Number(start), end === undefined ? file.length : Number(end) + 1);
    assert.equal(bytes, part.length, `bytes of ${url} ${range}`);
    assert.equal(sha256, createHash("sha256").update(part).digest("hex"), `SHA-256 of ${url} ${range}`);
  }
}

/** What left the origin of the video itself, bytes: not of its playlists, whatever was asked for. */
export function mediaBytesSent(stage: PlayerStage): number {
  return Object.keys(stage.media).reduce((sum, name) => sum + stage.origin.log.bytes(`/assets/${name}`), 0);
}
