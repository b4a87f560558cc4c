import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import { browserMemory, browserSeconds, folderBytes } from "../browser-processes.ts";
import { openMedia } from "../media-library.ts";
import type { MediaRecipe } from "../media-recipes.ts";
import { sum } from "../results.ts";
import type { VideoSegment } from "../video-site.ts";
import type { LinkRates } from "./network.ts";
import { type Player, publishPlayerPage } from "./player-page.ts";
import { publishVideo } from "./published-video.ts";
import { bytesFromPeers, cpuPerMb } from "./savings.ts";
import { SITE_URL } from "./site.ts";
import { type InternetStage, type Measurements, SETTLE_MS } from "./stage.ts";
import { assertPlayed } from "./video-rounds.ts";
import { type Tab, Visitor } from "./visitor.ts";

const VIDEO: MediaRecipe = {
  name: "visitor",
  segments: 22,
  segmentSeconds: 4,
  container: "fmp4",
  isNoise: true,
  renditions: [{ name: "main", width: 320, height: 180, videoBitsPerSecond: 2_000_000 }],
};
/** 128 MB, of which a lone page stores all but the start. */
const LONG_VIDEO: MediaRecipe = {
  ...VIDEO,
  segments: 64,
  renditions: [{ name: "main", width: 480, height: 270, videoBitsPerSecond: 4_000_000 }],
};
const BUFFERED_WITHIN_MS = 90_000;
const AFTER_FIRST_FRAME_MS = 2000;
const PLAYBACK = { durationMs: 60_000, sampleMs: 5000, staggerMs: 2000 };

export interface Device {
  /** Chromium slows the page's main thread by this factor, and not its workers. */
  readonly slowdown: number;
  /** Default: those of the network profile. */
  readonly rates?: LinkRates;
}

export const DESKTOP: Device = { slowdown: 1 };
export const PHONE: Device = { slowdown: 4, rates: { downMbit: 10, upMbit: 5 } };

interface Variant {
  /** The start of its fields' names. */
  readonly name: string;
  readonly player: Player;
  readonly hasPeer: boolean;
  readonly video?: MediaRecipe;
}

const PLAIN: Variant = { name: "plain", player: "plain", hasPeer: false };
const ALONE: Variant = { name: "alone", player: "mapped", hasPeer: false };
const PEER: Variant = { name: "peer", player: "mapped", hasPeer: true };
const P2PML: Variant = { name: "p2pml", player: "p2pml", hasPeer: true };

/** The first seconds of a video, for each variant in turn. */
export async function startRound(stage: InternetStage, { slowdown, rates }: Device): Promise<Measurements> {
  const measured: Measurements[] = [];
  let plainMs = 0;
  for (const variant of [PLAIN, ALONE, PEER, P2PML]) {
    const { path, visitor, page, seeder } = await prepareVisit(stage, variant, 0);
    if (rates) await stage.network.setRates(visitor.home, rates);
    await page.emulateCPUThrottling(slowdown);
    await pause(SETTLE_MS);
    await page.goto(SITE_URL + path, { waitUntil: "domcontentloaded" });
    await page.waitForFunction(
      (afterMs) => performance.now() > (window.bench.report().firstFrameMs ?? Infinity) + afterMs,
      { polling: 100 },
      AFTER_FIRST_FRAME_MS,
    );
    const { TaskDuration: mainThreadSeconds = 0 } = await page.metrics();
    const firstFrameMs = (await page.evaluate(() => window.bench.report())).firstFrameMs ?? 0;
    plainMs ||= firstFrameMs;
    await Promise.all([visitor.close(), seeder?.close()]);
    measured.push(
      named(variant, {
        FirstFrameMs: Math.round(firstFrameMs),
        ...(variant !== PLAIN && { FirstFrameRatio: firstFrameMs / plainMs }),
        MainThreadMs: Math.round(1000 * mainThreadSeconds),
        ScriptKB: scriptKb(stage, visitor),
      }),
    );
  }
  return Object.assign({}, ...measured);
}

/** A minute of playback. The variants run side by side, so that a change in the machine's speed affects all. */
export async function playbackRound(stage: InternetStage): Promise<Measurements> {
  const visits: Visit[] = [];
  for (const [index, variant] of [PEER, P2PML, PLAIN].entries())
    visits.push(await prepareVisit(stage, variant, index));
  const measured = await Promise.all(
    visits.map(async (visit, index) => {
      await pause(SETTLE_MS + index * PLAYBACK.staggerMs);
      return named(visit.variant, await play(stage, visit));
    }),
  );
  const all: Measurements = Object.assign({}, ...measured);
  return { ...all, ...cpuPerMb(all) };
}

/** A lone viewer loads a long video to its end, as fast as the link allows. */
export async function longVideoRound(stage: InternetStage): Promise<Measurements> {
  const measured: Measurements[] = [];
  for (const variant of [PLAIN, ALONE, { ...P2PML, hasPeer: false }]) {
    const { path, visitor, page } = await prepareVisit(stage, { ...variant, video: LONG_VIDEO }, 0);
    await page.goto(SITE_URL + path);
    await bufferToEnd(page);
    await pause(3 * SETTLE_MS);
    const ProfileMB = folderBytes(visitor.profile) / 1e6;
    await visitor.close();
    measured.push(named(variant, { ProfileMB, ScriptKB: scriptKb(stage, visitor) }));
  }
  return Object.assign({}, ...measured);
}

function scriptKb({ site }: InternetStage, visitor: Visitor): number {
  const scripts = site
    .responses()
    .filter(({ address, path }) => address === visitor.address && path.endsWith(".js"));
  return sum(scripts.map(({ bodyBytes }) => bodyBytes)) / 1000;
}

interface Visit {
  readonly variant: Variant;
  /** Of the player's page. */
  readonly path: string;
  readonly segments: readonly VideoSegment[];
  /** With a new profile, and an empty tab. */
  readonly visitor: Visitor;
  readonly page: Page;
  /** The browser in the peers' home, and its viewer who has buffered the whole video. */
  readonly neighbour: Visitor | undefined;
  readonly seeder: Tab | undefined;
}

/** `homeIndex`: the peers' home. */
async function prepareVisit(stage: InternetStage, variant: Variant, homeIndex: number): Promise<Visit> {
  const { site, network } = stage;
  const { player, hasPeer, video = VIDEO } = variant;
  const { stream, segments } = await publishVideo(site, player, {
    media: await openMedia(video),
    segments: undefined,
    playlist: "master",
  });
  const path = await publishPlayerPage(site, stream);
  const neighbour = hasPeer ? await stage.visitor(homeIndex) : undefined;
  const seeder = neighbour && (await openSeeder(neighbour, path));
  const visitor = await Visitor.launch(network.addHome(), site);
  return { variant, path, segments, visitor, page: await visitor.newProfileTab(), neighbour, seeder };
}

async function openSeeder(neighbour: Visitor, path: string): Promise<Tab> {
  const tab = await neighbour.newTab();
  await tab.visit(path);
  await bufferToEnd(tab.page);
  return tab;
}

/** Follows the end of the buffer, which players keep short. At a higher speed, Rivulet would find no bandwidth to spare. */
async function bufferToEnd(page: Page): Promise<void> {
  await page.waitForFunction(
    () => {
      const video = document.querySelector("video");
      const { bufferedToEnd, bufferedSeconds } = window.bench.report();
      if (video && bufferedSeconds > 2) video.currentTime += bufferedSeconds - 1;
      if (bufferedToEnd) video?.pause();
      return bufferedToEnd;
    },
    { polling: 200, timeout: BUFFERED_WITHIN_MS },
  );
}

/** The visitor downloads from the seeder. Halfway through, a new viewer replaces that one, and downloads from the visitor. */
async function play({ site, network }: InternetStage, visit: Visit): Promise<Measurements> {
  const { visitor, page, path, segments, neighbour, seeder } = visit;
  const startedAt = Date.now();
  const { durationMs, sampleMs } = PLAYBACK;
  const idleSeconds = browserSeconds(visitor.pid);
  let peakBytes = 0;
  const sampler = setInterval(() => {
    peakBytes = Math.max(peakBytes, sum(Object.values(browserMemory(visitor.pid))));
  }, sampleMs);
  const replaceSeeder = async (): Promise<Tab | undefined> => {
    await pause(durationMs / 2);
    await seeder?.close();
    const newcomer = await neighbour?.newTab();
    await newcomer?.visit(path);
    return newcomer;
  };
  const [newcomer] = await Promise.all([replaceSeeder(), page.goto(SITE_URL + path), pause(durationMs)]);
  clearInterval(sampler);
  const cpuSeconds = browserSeconds(visitor.pid) - idleSeconds;
  const report = await page.evaluate(() => window.bench.report());
  const [loaded = [], loadedByNewcomer = []] = await Promise.all(
    [page, newcomer?.page].map((each) => each?.evaluate(() => window.loadedPaths)),
  );
  const profileBytes = folderBytes(visitor.profile);
  await Promise.all([visitor.close(), newcomer?.close()]);
  assertPlayed([report]);
  await pause(SETTLE_MS);
  // The seeder, who has the newcomer's address, has loaded all before the start.
  const responses = site.responses().filter((response) => response.startedAt >= startedAt);
  const megabytesFromPeers = (paths: readonly string[], { address }: Visitor): number =>
    bytesFromPeers(
      paths,
      segments,
      responses.filter((response) => response.address === address),
    ) / 1e6;
  return {
    CpuS: cpuSeconds,
    PeakMemoryMB: peakBytes / 1e6,
    ProfileMB: profileBytes / 1e6,
    OriginMB: site.sentBytes({ paths: segments.map((each) => each.path), address: visitor.address }) / 1e6,
    ...(neighbour && {
      FromPeersMB: megabytesFromPeers(loaded, visitor),
      ToPeersMB: megabytesFromPeers(loadedByNewcomer, neighbour),
    }),
    UplinkMB: network.uplinkBytes([visitor.home]) / 1e6,
    Stalls: report.stalls,
  };
}

function named({ name }: Variant, measured: Measurements): Measurements {
  return Object.fromEntries(Object.entries(measured).map(([field, value]) => [name + field, value]));
}
