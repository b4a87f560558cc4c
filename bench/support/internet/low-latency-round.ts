import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { LowLatencyChannel, PART_MS } from "../../../test/support/low-latency-channel.ts";
import { startManifestWatcher } from "../manifest-watcher.ts";
import { openMedia } from "../media-library.ts";
import { sum } from "../results.ts";
import { PACKAGER_PORT, SITE_URL } from "./site.ts";
import type { InternetStage, Measurements } from "./stage.ts";
import { conclude, VIDEO, VIEWERS, watch } from "./video-rounds.ts";

/** ffmpeg writes no LL-HLS. Its segments of half a second are the parts, and eight of them in a row are a segment. */
const PARTS = { ...VIDEO, name: "low-latency", segments: 240, segmentSeconds: PART_MS / 1000 };
const PARTS_PER_SEGMENT = 8;
const HOLD_BACK_SECONDS = 5;
const STAGGER_MS = 2000;
const COUNTED_SEGMENTS = 12;
/** By then the last counted part has been played. */
const TRAILING_PARTS = 12;

/** Viewers watch LL-HLS at its live edge; only segments begun after all have joined count, as parts or as a whole. */
export async function lowLatencyRound(
  stage: InternetStage,
  player: "rivulet" | "mapped" | "plain",
  { isEager = false } = {},
): Promise<Measurements> {
  const folder = stage.site.newFolder(player === "mapped");
  const directory = join(stage.site.root, folder);
  const { files, segments } = await openMedia(PARTS);
  const parts = (segments.get("main") ?? []).flatMap((name) => files.get(name) ?? []);
  for (let index = 0; index < VIEWERS; index++) await stage.visitor(index);
  const channel = new LowLatencyChannel({
    folder: directory,
    init: files.get("main/init.mp4") ?? new Uint8Array(),
    parts,
    partsPerSegment: PARTS_PER_SEGMENT,
    holdBackSeconds: HOLD_BACK_SECONDS,
  });
  const packager = createServer(async ({ url = "" }, response) => {
    await channel.available(new URL(url, SITE_URL));
    response.end(channel.playlist());
  });
  await once(packager.listen(PACKAGER_PORT, "127.0.0.1"), "listening");
  const watcher = player === "rivulet" ? await startManifestWatcher(directory) : undefined;
  const stream = {
    folder,
    player,
    manifest: `${folder}/rivulet.json`,
    playlist: `${folder}/index.m3u8`,
    attributes: isEager ? 'data-engine-start="eager"' : "",
  };
  // A browser's first video starts slowly, and a slow start stays as latency.
  for (const tab of await watch(stage, { ...stream, player: "plain" }, 0)) {
    await tab.page.waitForFunction(() => window.bench?.report().firstFrameMs, { polling: 200 });
    await tab.close();
  }
  const tabs = await watch(stage, stream, STAGGER_MS);

  const first = Math.ceil(channel.count / PARTS_PER_SEGMENT) + 1;
  const [from, to] = [first * PARTS_PER_SEGMENT, (first + COUNTED_SEGMENTS) * PARTS_PER_SEGMENT];
  await channel.until(from);
  const fromMs = Date.now();
  await channel.until(to);
  const toMs = Date.now();
  if (!(await channel.until(to + TRAILING_PARTS)))
    throw new Error("The viewers joined so late that the stream ended. Run this on an idle machine.");
  const reports = await Promise.all(tabs.map(({ page }) => page.evaluate(() => window.bench.report())));
  const countedParts = parts
    .slice(from, to)
    .map(({ byteLength }, at) => ({ path: `${folder}/${channel.partName(from + at)}`, bytes: byteLength }));
  // Their bytes are those of the parts.
  const wholeSegments = Array.from({ length: COUNTED_SEGMENTS }, (_, at) => ({
    path: `${folder}/${channel.segmentName(first + at)}`,
    bytes: 0,
  }));
  const measured = await conclude(stage, tabs, [...countedParts, ...wholeSegments]);
  channel.stop();
  await watcher?.stop();
  await once(packager.close(), "close");

  const responses = stage.site.responses().filter(({ startedAt }) => startedAt >= fromMs && startedAt < toMs);
  const perPart = (isCounted: (path: string) => boolean) =>
    responses.filter(({ path }) => isCounted(path)).length / countedParts.length;
  return {
    ...measured,
    latencyMs: Math.round(sum(reports.map(({ latencyMs }) => latencyMs ?? 0)) / VIEWERS),
    ...(watcher && {
      chainRequestsPerPart: perPart((path) => path.startsWith(`${stream.manifest}.chain/`)),
      manifestRequestsPerPart: perPart((path) => path === stream.manifest),
    }),
  };
}
