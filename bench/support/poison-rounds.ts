import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import { fallSilentAfter, flipBits } from "../../test/support/pages/misbehaving-peer.ts";
import type { Engine } from "../../test/support/video/engines.ts";
import type { PlayerReport } from "../../test/support/video/page/player-watch.ts";
import { isUnderWay, type VideoViewer } from "../../test/support/video/viewer.ts";
import { sum } from "./results.ts";
import type { VideoSite } from "./video-site.ts";
import type { VideoStage } from "./video-stage.ts";
import { wrongBytes } from "./wrong-bytes.ts";

/** What happened to the honest viewers. */
export interface PoisonRound {
  readonly wrongBytes: number;
  readonly handedBytes: number;
  readonly stalls: number;
  readonly stallMs: number;
  /** Viewers that did not reach the end of the video. */
  readonly hung: number;
  readonly fromPeersBytes: number;
  /** From the servers' return until every viewer is connected to all others, ms; null when it never was. */
  readonly remeshMs: number | null;
  /** The same for each viewer: two from before the outage, one that joined during it, and one after. */
  readonly meshedMs: readonly (number | null)[];
}

export interface PoisonOptions {
  readonly stage: VideoStage;
  readonly site: VideoSite;
  readonly engine: Engine;
}

/** A minute more than the video lasts. */
const GRACE_MS = 60_000;
const HONEST = 2;
/** In the middle of a piece and of a segment. */
const MESSAGES_BEFORE_SILENCE = 5;
const OUTAGE_MS = 10_000;
const REMESH_WITHIN_MS = 60_000;

let rounds = 0;

export function flippedBits(options: PoisonOptions): Promise<PoisonRound> {
  return withBadPeer(options, flipBits);
}

export function silence(options: PoisonOptions): Promise<PoisonRound> {
  return withBadPeer(options, (page) => fallSilentAfter(page, MESSAGES_BEFORE_SILENCE));
}

/** The bad peer comes first, so that the others request from it. */
async function withBadPeer(
  options: PoisonOptions,
  misbehave: (page: Page) => Promise<void>,
): Promise<PoisonRound> {
  const visit = opener(options);
  const viewers: VideoViewer[] = [];
  try {
    const bad = await visit(misbehave);
    viewers.push(bad);
    await bad.until(isUnderWay, GRACE_MS);
    await pause(2000);
    const honest = await Promise.all(Array.from({ length: HONEST }, () => visit()));
    viewers.push(...honest);
    return await watchToTheEnd(options.site, honest, []);
  } finally {
    for (const viewer of viewers) await viewer.close().catch(() => undefined);
  }
}

/** Two viewers watch, a third joins during the signaling outage, and a fourth after it. */
export async function outage(options: PoisonOptions): Promise<PoisonRound> {
  const { stage, site } = options;
  const visit = opener(options);
  const viewers: VideoViewer[] = [];
  try {
    viewers.push(await visit(), await visit());
    for (const viewer of viewers) await viewer.until(isUnderWay, GRACE_MS);
    await pause(2000);
    await stage.stopSignaling();
    const cutAt = performance.now();
    viewers.push(await visit());
    await pause(cutAt + OUTAGE_MS - performance.now());
    await stage.restoreSignaling();
    const backAt = performance.now();
    viewers.push(await visit());
    const others = viewers.length - 1;
    const meshedMs = await Promise.all(
      viewers.map(async (viewer) => {
        const isMeshed = ({ traffic }: PlayerReport) => (traffic?.peers ?? 0) >= others;
        const { inTime } = await viewer.until(isMeshed, REMESH_WITHIN_MS);
        return inTime ? Math.round(performance.now() - backAt) : null;
      }),
    );
    return await watchToTheEnd(site, viewers, meshedMs);
  } finally {
    await stage.restoreSignaling();
    for (const viewer of viewers) await viewer.close().catch(() => undefined);
  }
}

function opener({ stage, site, engine }: PoisonOptions) {
  const swarm = `poison-${++rounds}`;
  const { playlist, manifest } = site;
  return (prepare?: (page: Page) => Promise<void>) =>
    stage.open({
      engine,
      playlist,
      manifest,
      swarm,
      hash: true,
      ...(prepare === undefined ? {} : { prepare }),
    });
}

async function watchToTheEnd(
  site: VideoSite,
  viewers: readonly VideoViewer[],
  meshedMs: readonly (number | null)[],
): Promise<PoisonRound> {
  const outcomes = await Promise.all(
    viewers.map((viewer) =>
      viewer
        .until(({ bufferedToEnd }) => bufferedToEnd, site.seconds * 1000 + GRACE_MS)
        .catch(() => undefined),
    ),
  );
  // The last segment's hash is under way.
  await pause(300);
  const answers = await Promise.all(viewers.map((viewer) => viewer.report().catch(() => undefined)));
  const reports: PlayerReport[] = answers.filter((report) => report !== undefined);
  const { handed, wrong } = wrongBytes(site, reports);
  return {
    wrongBytes: wrong,
    handedBytes: handed,
    stalls: sum(reports.map(({ stalls }) => stalls)),
    stallMs: sum(reports.map(({ stallMs }) => stallMs)),
    hung: outcomes.filter((outcome) => !outcome?.inTime).length,
    fromPeersBytes: sum(reports.map(({ traffic }) => traffic?.peerBytes ?? 0)),
    remeshMs: latest(meshedMs),
    meshedMs,
  };
}

function latest(times: readonly (number | null)[]): number | null {
  const known = times.filter((ms) => ms !== null);
  return times.length > 0 && known.length === times.length ? Math.max(...known) : null;
}
