import assert from "node:assert/strict";
import { test } from "node:test";
import { PlayedTitles } from "#sdk/page/tabs/played-titles.ts";

test("a new engine hears of the first and the latest segment of each track, for the last eight titles", () => {
  const titles = new PlayedTitles();
  const play = (title: number, name: string) =>
    titles.add(`https://cdn.example/${title}/${name}`, { dueInMs: 0, playlist: String(title) });
  for (let title = 0; title < 9; title++) play(title, "v720-1.m4s");
  for (const name of ["v720-2.m4s?token=1", "v480-3.m4s", "audio/1.m4s", "audio/2.m4s", "audio/3.m4s"])
    play(8, name);
  const kept: string[] = [];
  titles.sendTo({ seedTrack: (url: string) => kept.push(new URL(url).pathname) } as never);
  assert.deepEqual(kept, [
    ...[1, 2, 3, 4, 5, 6, 7, 8].map((title) => `/${title}/v720-1.m4s`),
    "/8/v720-2.m4s",
    "/8/v480-3.m4s",
    "/8/audio/1.m4s",
    "/8/audio/3.m4s",
  ]);
});
