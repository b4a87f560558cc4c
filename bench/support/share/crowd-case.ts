import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import { median } from "../../../test/support/median.ts";
import type { SharePage, ShareStage } from "../../../test/support/pages/share-stage.ts";
import { THIRD_PARTY } from "../../../test/support/third-party/packages.ts";
import { serveWebTorrent } from "../../../test/support/third-party/webtorrent-page.ts";
import { metric, rounded } from "../results.ts";
import { arrived, openLink } from "./arrival.ts";
import { makeUp, shareMade, untilHashed, uploadedBytes } from "./made-up-files.ts";
import type { ShareBenchOptions } from "./options.ts";
import { checkContent } from "./same-content.ts";
import {
  openMagnet,
  seedMade,
  torrentDownloaded,
  torrentMs,
  torrentPage,
  torrentUploaded,
} from "./torrent-crowd.ts";

const WITHIN_SECONDS = 300;
/** Chunks that were cancelled too late still arrive, and the sender has counted them. */
const SETTLE_MS = 500;

/** Copies that left the first peer, and how long the slowest of the others took, ms. */
interface CrowdRound {
  readonly copies: number;
  readonly slowestMs: number;
  /** Receivers that did not get everything in time. */
  readonly unfinished: number;
}

interface CrowdGiven {
  readonly stage: ShareStage;
  readonly size: number;
  readonly bytes: number;
  readonly torrentWithinMs: number;
}

/** One peer has a file and several request it simultaneously: a share and WebTorrent, alternating. */
export async function crowdCase(
  stage: ShareStage,
  { rounds, crowds, sizes, torrentWithinMs }: ShareBenchOptions,
): Promise<Record<string, unknown>> {
  serveWebTorrent(stage.origin, new URL("webtorrent/", THIRD_PARTY));
  const summary: Record<string, unknown> = { crowdBytes: sizes.crowdBytes };
  for (const size of crowds) {
    const given = { stage, size, bytes: sizes.crowdBytes, torrentWithinMs };
    const shares: CrowdRound[] = [];
    const torrents: CrowdRound[] = [];
    for (let round = 0; round < rounds; round++) {
      shares.push(await shareRound(given));
      torrents.push(await torrentRound(given));
      console.log(
        `1 to ${size}: share ${medianAndRange(shares.at(-1))}; WebTorrent ${medianAndRange(torrents.at(-1))}`,
      );
    }
    const copiesOf = (all: readonly CrowdRound[]) => all.map(({ copies }) => copies);
    const timesOf = (all: readonly CrowdRound[]) => all.map(({ slowestMs }) => slowestMs);
    Object.assign(summary, {
      ...metric(`crowdCopies${size}`, copiesOf(shares)),
      ...metric(
        `crowdTimeRatio${size}`,
        shares.map(({ slowestMs }, round) => slowestMs / (torrents[round]?.slowestMs ?? 0)),
      ),
      [`crowdSlowestMs${size}`]: rounded(median(timesOf(shares))),
      [`webtorrentSlowestMs${size}`]: rounded(median(timesOf(torrents))),
      ...metric(`webtorrentCopies${size}`, copiesOf(torrents)),
      // Unfinished ones count with the time limit, so the real ratio of times is lower still.
      [`webtorrentUnfinished${size}`]: torrents.reduce((sum, { unfinished }) => sum + unfinished, 0),
    });
  }
  return summary;
}

async function shareRound({ stage, size, bytes }: CrowdGiven): Promise<CrowdRound> {
  const files = [{ path: "video.bin", sizeBytes: bytes }];
  const pages: SharePage[] = [];
  for (let at = 0; at <= size; at++) pages.push(await stage.open());
  const [sender, ...receivers] = pages.map(({ page }) => page);
  if (!sender) throw new Error("There is no sender.");
  await makeUp(sender, files);
  const { link } = await shareMade(sender, stage.signalUrl);
  await untilHashed(sender);
  await pause(SETTLE_MS);
  await Promise.all(receivers.map((page) => openLink(page, link, { signal: stage.signalUrl })));
  const arrivals = await Promise.all(receivers.map((page) => arrived(page, WITHIN_SECONDS)));
  await pause(SETTLE_MS);
  const copies = (await uploadedBytes(sender)) / bytes;
  for (const receiver of receivers) await checkContent(sender, receiver, files);
  for (const page of pages) await page.close();
  return {
    copies,
    slowestMs: Math.max(...arrivals.map(({ openedAt, doneAt }) => doneAt - openedAt)),
    unfinished: 0,
  };
}

async function torrentRound({ stage, size, bytes, torrentWithinMs }: CrowdGiven): Promise<CrowdRound> {
  const pages: Page[] = [];
  for (let at = 0; at <= size; at++)
    pages.push(await torrentPage(stage, await stage.browser.createBrowserContext()));
  const [seeder, ...leechers] = pages;
  if (!seeder) throw new Error("There is no seeder.");
  const magnet = await seedMade(
    seeder,
    { path: "video.bin", sizeBytes: bytes },
    `${stage.signalUrl}/announce`,
  );
  await pause(SETTLE_MS);
  await Promise.all(leechers.map((page) => openMagnet(page, magnet)));
  const deadline = Date.now() + torrentWithinMs;
  let times = await Promise.all(leechers.map(torrentMs));
  while (times.includes(undefined) && Date.now() < deadline) {
    await pause(100);
    times = await Promise.all(leechers.map(torrentMs));
  }
  await pause(SETTLE_MS);
  const unfinished = times.filter((ms) => ms === undefined).length;
  if (unfinished > 0) {
    const got = (await Promise.all(leechers.map(torrentDownloaded))).map((part) => (part / bytes).toFixed(2));
    console.log(
      `WebTorrent did not finish in ${torrentWithinMs} ms; its leechers' progress: ${got.join(" ")}`,
    );
  }
  const copies = (await torrentUploaded(seeder)) / bytes;
  for (const page of pages) await page.browserContext().close();
  return { copies, slowestMs: Math.max(...times.map((ms) => ms ?? torrentWithinMs)), unfinished };
}

function medianAndRange(round: CrowdRound | undefined): string {
  const { copies = 0, slowestMs = 0, unfinished = 0 } = round ?? {};
  const late = unfinished > 0 ? `, ${unfinished} did not finish` : "";
  return `${copies.toFixed(2)} copies, slowest ${Math.round(slowestMs)} ms${late}`;
}
