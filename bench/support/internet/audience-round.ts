import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { liveChannel } from "../live-channel.ts";
import { type Media, openMedia } from "../media-library.ts";
import {
  type AudienceViewer,
  audienceResults,
  latencyResults,
  type PublishedSegment,
  tracedResults,
} from "./audience-results.ts";
import type { Audience, Seat } from "./audiences.ts";
import { fadeWifi } from "./fading-wifi.ts";
import { type Library, type Player, publishPlayerPage } from "./player-page.ts";
import { followTrace } from "./recorded-link.ts";
import { type InternetStage, type Measurements, SETTLE_MS } from "./stage.ts";
import { LIVE } from "./video-rounds.ts";
import type { Tab, Visitor } from "./visitor.ts";

/** The stream outlasts the audience by this, besides its first window. */
const SPARE_SECONDS = 20;
/** The streams of all shorter rounds are this long, so that they are encoded once. */
const LEAST_STREAM_SECONDS = 180;
/** From the start of the stream to the first arrival. */
const LEAD_MS = 2500;

/** An audience watches a live stream with ABR. Everything counts, from each viewer's first request on. */
export async function audienceRound(
  stage: InternetStage,
  player: Player,
  audience: Audience,
  library: Library = "hls",
): Promise<Measurements> {
  const { site, network, world } = stage;
  const folder = site.newFolder(player === "mapped");
  const media = await openStream(audience);
  const stream = { folder, player, library, playlist: `${folder}/master.m3u8` };
  site.publish(stream.playlist, media.files.get("master.m3u8") ?? "");

  const places = [];
  for (const [index, seat] of audience.seats.entries()) {
    const visitor = await stage.visitor(index);
    const wifi = {
      home: visitor.home,
      rates: { downMbit: world.downMbit, upMbit: seat.upMbit },
      seed: index + 1,
    };
    await network.setRates(wifi.home, wifi.rates);
    const path = await publishPlayerPage(site, stream, seat);
    places.push({ seat, visitor, wifi, path, firstTab: await visitor.newTab() });
  }
  const channels = await Promise.all(
    media.recipe.renditions.map(({ name }) =>
      liveChannel({
        media,
        rendition: name,
        folder: join(site.root, folder, name),
        windowSegments: LIVE.windowSegments,
      }),
    ),
  );
  const liftLimit =
    audience.egressMbit === undefined ? undefined : await network.limitEgress(audience.egressMbit);
  await Promise.all(channels.map((channel) => channel.start()));
  const { segmentSeconds } = audience;
  // A channel starts with a whole window.
  const startedAt = Date.now() - 1000 * LIVE.windowSegments * segmentSeconds;
  await pause(LEAD_MS);

  const ended = new AbortController();
  const fades = audience.hasFadingWifi ? places.map(({ wifi }) => fadeWifi(network, wifi, ended.signal)) : [];
  const traces = places.map(
    ({ seat: { trace, arrivalMs }, wifi: { home } }) =>
      trace && followTrace(network, { home, trace, startMs: arrivalMs }, ended.signal),
  );
  const bySeat = await Promise.all(places.map(watchInTurn));
  ended.abort();
  await Promise.all([...fades, ...traces, ...channels.map((channel) => channel.stop()), liftLimit?.()]);
  for (const { wifi } of places) await network.setRates(wifi.home, world);
  await pause(SETTLE_MS);

  const segments = segmentsOf(media, folder);
  const filter = { paths: [...segments.keys()] };
  const sent = { bytes: site.sentBytes(filter), requests: site.requestCount(filter) };
  const onTraces = bySeat.filter((_, index) => audience.seats[index]?.trace).flat();
  return {
    ...audienceResults(bySeat.flat(), segments, sent),
    ...latencyResults(bySeat.flat(), { startedAt, segmentSeconds }),
    ...tracedResults(onTraces, segments),
  };
}

function openStream({ kbits, segmentSeconds, durationMs }: Audience): Promise<Media> {
  const needed = durationMs / 1000 + SPARE_SECONDS + LIVE.windowSegments * segmentSeconds;
  return openMedia({
    name: "audience",
    segments: Math.ceil(Math.max(LEAST_STREAM_SECONDS, needed) / segmentSeconds),
    segmentSeconds,
    container: "ts",
    isNoise: true,
    renditions: kbits.map((kbit) => ({
      name: String(kbit),
      // The smaller frames cannot fill a higher bit rate.
      ...(kbit > 2500 ? { width: 480, height: 270 } : { width: 320, height: 180 }),
      videoBitsPerSecond: kbit * 1000,
    })),
  });
}

function segmentsOf({ recipe, segments, files }: Media, folder: string): Map<string, PublishedSegment> {
  return new Map(
    recipe.renditions.flatMap(({ name, videoBitsPerSecond }) =>
      (segments.get(name) ?? []).map((file): [string, PublishedSegment] => [
        `${folder}/${file}`,
        { bytes: files.get(file)?.byteLength ?? 0, kbit: videoBitsPerSecond / 1000 },
      ]),
    ),
  );
}

/** Each of a seat's viewers has a new tab, with an empty cache and store. */
async function watchInTurn(given: {
  readonly seat: Seat;
  readonly visitor: Visitor;
  readonly path: string;
  readonly firstTab: Tab;
}): Promise<AudienceViewer[]> {
  const { seat, visitor, path, firstTab } = given;
  const startedAt = performance.now();
  const viewers: AudienceViewer[] = [];
  await pause(seat.arrivalMs);
  for (const departureMs of seat.departuresMs) {
    const tab = viewers.length === 0 ? firstTab : await visitor.newTab();
    await tab.visit(path);
    await pause(Math.max(0, startedAt + departureMs - performance.now()));
    viewers.push(
      await tab.page.evaluate(() => ({
        ...window.bench.report(),
        loadedPaths: window.loadedPaths,
        playedPaths: window.playedPaths,
        playheads: window.playheads,
      })),
    );
    await tab.close();
  }
  return viewers;
}
