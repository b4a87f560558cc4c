import assert from "node:assert/strict";
import { test } from "node:test";
import { waitFor } from "../../support/wait-for.ts";
import { complaints } from "./support/cdn-stage.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";

const SIZE = 200_000;
const DURATION_MS = 2000;

test("a viewer whose connection just carries its video is told why it uses no peers", async (t) => {
  const { visit, cdn } = await openMappedStage(t, numberedSegments(Array(4).fill(SIZE)));
  const viewer = await visit();
  const levels: string[] = [];
  viewer.page.on("console", (message) => message.text().includes("[rivulet]") && levels.push(message.type()));
  const download = (1.1 * SIZE * 1000) / DURATION_MS;
  await viewer.page.emulateNetworkConditions({ download, upload: download, latency: 0 });
  const playback = { playlist: `${cdn.url}/video/index.m3u8`, dueInMs: 1000, durationMs: DURATION_MS };
  for (const number of [0, 1, 2, 3])
    await viewer.page.evaluate(`Rivulet.current
      .fetch("${cdn.url}/video/${number}.ts", { playback: ${JSON.stringify(playback)} })
      .then((response) => response.blob())`);
  await waitFor(() => levels.length > 0, { seconds: 30 });
  assert.deepEqual(levels, ["info"]);
  assert.match(complaints(viewer).join(), /no bandwidth to spare.*docs\/video\.md#slow-connections/);
  assert.equal(await viewer.page.evaluate("Rivulet.current.role"), undefined);
});
