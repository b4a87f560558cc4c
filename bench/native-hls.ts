// Origin requests per segment when two viewers use Chromium's own HLS player, on demand and live.
import { parseArgs } from "node:util";
import { startHlsChannel } from "../test/e2e/players/support/hls-live-channel.ts";
import { SEGMENT_SECONDS } from "../test/e2e/players/support/hls-segments.ts";
import { openNativeStage, SEGMENTS } from "../test/e2e/site/support/native-hls.ts";
import { positiveInteger, readArguments } from "./support/arguments.ts";
import { medianAndRange, metric, printTable } from "./support/results.ts";

const USAGE = "npm run bench -- native-hls [ROUNDS]: three rounds, unless another number is given.";
/** Live requests count between these positions, s. */
const [LIVE_FROM, LIVE_TO] = [6, 26];

const rounds = readArguments(
  () => positiveInteger(parseArgs({ allowPositionals: true }).positionals[0] ?? "3"),
  USAGE,
);
const stage = await openNativeStage();
const { cdn } = stage;
const open = async (page: string) => (await stage.open(page)).ready();

/** Of viewers, not of the manifest service. */
function requestsPerSegment(): number {
  const paths = cdn.log
    .requests()
    .filter(({ path, headers }) => path.endsWith(".ts") && /Chrome/.test(`${headers["user-agent"]}`))
    .map(({ path }) => path);
  return paths.length / new Set(paths).size;
}

async function vod(): Promise<number> {
  const { url } = await stage.publish(cdn);
  const page = stage.page({});
  cdn.log.reset();
  for (const rate of [4, 1]) {
    const viewer = await open(page);
    await viewer.play(url("master.m3u8"), rate);
    await viewer.reaches(SEGMENTS * SEGMENT_SECONDS - 1, "buffer");
  }
  return requestsPerSegment();
}

async function live(round: number): Promise<number> {
  const channel = await startHlsChannel({ origin: cdn, folder: `/live-${round}`, manifestDelayMs: 0 });
  try {
    // Chromium may join two versions of a cached playlist, also without Rivulet.
    cdn.faults.set(channel.playlist, { headers: { "cache-control": "no-store" } });
    const page = stage.page({ manifest: cdn.url + channel.manifest });
    const viewers = [await open(page), await open(page)];
    for (const viewer of viewers) await viewer.play(cdn.url + channel.playlist, 1);
    for (const viewer of viewers) await viewer.reaches(LIVE_FROM);
    cdn.log.reset();
    for (const viewer of viewers) await viewer.reaches(LIVE_TO);
    return requestsPerSegment();
  } finally {
    await channel.stop();
  }
}

const copies = { vod: [] as number[], live: [] as number[] };
try {
  for (let round = 0; round < rounds; round++) {
    copies.vod.push(await vod());
    await stage.closeViewers();
    copies.live.push(await live(round));
    await stage.closeViewers();
  }
} finally {
  await stage.close();
}

printTable(
  ["Stream", "copies"],
  Object.entries(copies).map(([name, values]) => [name, medianAndRange(values)]),
);
console.log(JSON.stringify({ ...metric("vodCopies", copies.vod), ...metric("liveCopies", copies.live) }));
