import assert from "node:assert/strict";
import { test } from "node:test";
import { segmentUrl } from "#sdk/client/media/byte-ranges.ts";
import { PlayedTrack } from "#sdk/client/media/playing.ts";
import { readWatchList } from "#sdk/client/media/watch-list.ts";
import type { CheckedOptions } from "#sdk/client/options.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { streamSwarmId } from "#sdk/content/stream-swarms.ts";
import { PageSwarms } from "#sdk/page/presence/page-swarms.ts";
import { sha256 } from "#sdk/platform/crypto.ts";
import { StreamNames } from "#sdk/segments/stream-names.ts";
import { Playhead } from "#sdk/video/hashes/playhead.ts";
import type { Access } from "#sdk/video/watched/access.ts";
import { TitleRecorder } from "#sdk/video/watched/recorder.ts";
import { mainTracks } from "#sdk/video/watched/stored-tracks.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";

const BASE = "https://cdn1.example/42/";
const PLAYLIST = `${BASE}master.m3u8`;
const SERVICE = { origins: ["https://cdn1.example"], ignoreQuery: [], ignorePath: [] };
const pad = (n: number) => `${n}`.padStart(5, "0");

/** By packager: the path of the nth segment, and its track's name. */
const PACKAGERS: Record<string, readonly [(n: number) => string, string, ("part" | "range")?]> = {
  "ffmpeg, HLS": [(n) => `720p/index${n}.ts`, "720p/index*.ts"],
  "ffmpeg, DASH": [(n) => `chunk-stream1-${pad(n)}.m4s`, "chunk-stream1-*.m4s"],
  "nginx-vod-module": [(n) => `seg-${n}-v1-a1.ts`, "seg-*-v1-a1.ts"],
  Wowza: [(n) => `media_b2500000_${n}.ts`, "media_b2500000_*.ts"],
  "Unified Origin": [(n) => `film-video=2500000-${n * 2400}.dash`, "film-video=2500000-*.dash"],
  "a folder for each segment": [(n) => `${n}/720p.m4s`, "*/720p.m4s"],
  "a time and a counter": [(n) => `l_1_${1798930000 + 2 * n}_${pad(n)}.m4s`, "l_1_*_*.m4s"],
  "Shaka Packager, one file": [() => "720p.mp4", "720p.mp4", "range"],
  "Apple, LL-HLS": [(n) => `filePart${n >> 2}.${n % 4}.mp4`, "filePart*.*.mp4", "part"],
  "OvenMediaEngine, LL-HLS": [
    (n) => `part_0_${n >> 2}_${n % 4}_video_llhls.m4s`,
    "part_0_*_*_video_llhls.m4s",
    "part",
  ],
};

for (const [packager, [pathOf, name, kind]] of Object.entries(PACKAGERS))
  test(`${packager}: a page with an engine, one without and a watched title meet in one swarm`, async () => {
    const options = { signal: "" };
    const playback = { dueInMs: 0, playlist: PLAYLIST, partMs: kind === "part" ? 500 : undefined };
    const playhead = new Playhead(new StreamNames(PLAYLIST, SERVICE, options as CheckedOptions), () => 0);
    const viewer = new PlayedTrack(Geometry.growing());
    const joined: string[] = [];
    const waiting = new PageSwarms(options, (swarm) => joined.push(swarm));
    const storage = memoryStorage();
    const access = { hasPrefixes: true } as Access;
    const recorder = new TitleRecorder({
      storage,
      access,
      playlist: PLAYLIST,
      title: PLAYLIST,
      mayList: () => true,
    });
    let [track, playing]: unknown[] = [];
    for (let n = 7; n < 12; n++) {
      const url = BASE + pathOf(n);
      const range = kind === "range" ? { start: 1000 * n, end: 1000 * (n + 1) } : undefined;
      ({ track } = playhead.play(url, range, playback).segment);
      playing = viewer.loaded(segmentUrl(url, range), 1000, 0);
      await waiting.played(url, { playback, headers: range ? { range: "bytes=0-1" } : {} }, SERVICE);
      await recorder.add({ url, range, canonical: url, sizeBytes: 1000, loadedAt: Date.now() });
    }
    assert.deepEqual([track, joined.at(-1)], [BASE + name, await streamSwarmId(BASE + name, sha256)]);
    // Only a live stream has parts.
    if (kind === "part") return;
    const [offered] = mainTracks(PLAYLIST, readWatchList(storage)[0]?.[2]?.tracks ?? []);
    assert.deepEqual([offered?.name, offered?.playing], [track, playing]);
  });
