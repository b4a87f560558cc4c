import { readFileSync } from "node:fs";
import { cpus } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { bundlePage } from "../../../test/support/pages/bundle-page.ts";
import { cpuTimes } from "../cpu-watch.ts";
import { openMedia } from "../media-library.ts";
import type { Frame } from "./options.ts";
import { HLS } from "./player-page.ts";
import { publishVideo } from "./published-video.ts";
import { scriptTag } from "./site.ts";
import { type InternetStage, type Measurements, PAGE_HEAD } from "./stage.ts";
import { VIEWERS } from "./video-rounds.ts";
import { Visitor } from "./visitor.ts";

const ALONE_MS = 8000;
const STAGGER_MS = 3000;
const MEASURED_MS = 30_000;

/** A device with one core plays HD video, while viewers on the other cores download it without decoding. */
export async function weakRound(
  { site, network }: InternetStage,
  player: "mapped" | "plain",
  frame: Frame,
): Promise<Measurements> {
  const media = await openMedia({
    name: "weak",
    segments: 11,
    segmentSeconds: 4,
    container: "ts",
    renditions: [{ name: "main", ...frame, videoBitsPerSecond: 5_000_000 }],
  });
  const { stream } = await publishVideo(site, "mapped", { media, segments: undefined, playlist: "media" });
  site.publish("/hls.min.js", readFileSync(HLS));
  site.publish("/weak-player.js", await bundlePage(new URL("page/weak-player.ts", import.meta.url), {}));

  const open = async (isDevice: boolean) => {
    const tag = scriptTag(undefined, isDevice ? "" : 'data-upload="off"');
    const path = `${stream.folder}-${isDevice ? "device" : "other"}.html`;
    site.publish(
      path,
      `${PAGE_HEAD}<video muted ${isDevice ? "autoplay" : ""} width="640" data-playlist="${site.cdnUrl}${stream.playlist}"></video>
      <script src="/hls.min.js"></script>${player === "plain" ? "" : `${tag}<script src="/rivulet-hls.js"></script>`}
      <script type="module" src="/weak-player.js"></script>`,
    );
    const visitor = await Visitor.launch(network.addHome(), site, isDevice ? "0" : `1-${cpus().length - 1}`);
    const tab = await visitor.newTab();
    return { visitor, page: tab.page, visit: () => tab.visit(path) };
  };
  const device = await open(true);
  const others = [];
  while (others.length < VIEWERS) others.push(await open(false));
  const read = async () => ({
    ...(await device.page.evaluate(() => window.weakTotals())),
    ...cpuTimes(cpus().slice(0, 1)),
  });

  await device.visit();
  await pause(ALONE_MS);
  const before = await read();
  await Promise.all([
    pause(MEASURED_MS),
    ...others.map(({ visit }, index) => pause(index * STAGGER_MS).then(visit)),
  ]);
  const after = await read();
  for (const { visitor } of [device, ...others]) await visitor.close();
  const change = (name: keyof typeof after) => after[name] - before[name];
  return {
    stalls: change("stalls"),
    droppedPercent: (100 * change("droppedFrames")) / change("frames"),
    coreBusy: 1 - change("idleMs") / change("totalMs"),
    uploadedMB: change("uploadedBytes") / 1e6,
  };
}
