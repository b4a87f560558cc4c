import assert from "node:assert/strict";
import { test } from "node:test";
import type { CheckedOptions } from "#sdk/client/options.ts";
import { StreamNames } from "#sdk/segments/stream-names.ts";
import { Playhead } from "#sdk/video/hashes/playhead.ts";

const BASE = "https://cdn.example/live/";

function trackOf(dueInMs: number, ...paths: string[]) {
  const names = new StreamNames(`${BASE}master.m3u8`, { ignoreQuery: [], ignorePath: [] }, {
    mediaQuery: "ignore",
  } as CheckedOptions);
  const segments = paths.map((path) => ({ url: BASE + path }));
  const { segment } = new Playhead(names, () => 0).play(BASE + paths[0], undefined, { dueInMs, segments });
  return segment.isNamed ? segment.track : undefined;
}

test("a track is named at its first segment if the player gives the next one, except at the start", () => {
  assert.equal(trackOf(3500, "720p/41.ts", "720p/42.ts"), `${BASE}720p/*.ts`);
  assert.equal(trackOf(3500, "720p/41.ts"), undefined);
  assert.equal(trackOf(3500, "720p/41.ts", "adverts/1.ts"), undefined);
  assert.equal(trackOf(0, "240p/41.ts", "240p/42.ts"), undefined);
});
