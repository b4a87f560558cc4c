import { setTimeout as pause } from "node:timers/promises";
import type { ShareStage } from "../../../test/support/pages/share-stage.ts";
import { THIRD_PARTY } from "../../../test/support/third-party/packages.ts";
import { serveWebTorrent } from "../../../test/support/third-party/webtorrent-page.ts";
import { waitFor } from "../../../test/support/wait-for.ts";
import { bareTransfer, WARM_UP_BYTES } from "../bare-channel.ts";
import { metric } from "../results.ts";
import { type Cost, costSummary, countCost, describeCost } from "../transfer-cost.ts";
import { inTurn } from "../turns.ts";
import { arrived, openLink } from "./arrival.ts";
import { openSide, type Side } from "./bench-page.ts";
import { fileChannelTransfer } from "./file-channel.ts";
import { makeUp, shareMade, untilHashed } from "./made-up-files.ts";
import type { ShareBenchOptions } from "./options.ts";
import { checkContent, endShare } from "./same-content.ts";
import { warmRate } from "./share-results.ts";
import { openMagnet, seedMade, torrentMs, torrentPage } from "./torrent-crowd.ts";

const WITHIN_SECONDS = 600;
/** Pages that have just been opened keep the browser busy for a while. */
const SETTLE_MS = 700;

const KINDS = ["bare", "file", "share", "webtorrent"] as const;

interface PairRound {
  /** After the warm-up; WebTorrent's from opening the magnet link. */
  readonly bytesPerSecond: number;
  /** Of a share and of WebTorrent: from opening the URL to the last byte. */
  readonly wholeMs?: number;
  readonly cost: Cost;
}

interface PairGiven {
  readonly stage: ShareStage;
  readonly sender: Side;
  readonly receiver: Side;
  /** Without the warm-up. */
  readonly bytes: number;
}

/**
 * One share against a bare data channel, against one that only reads, hashes and writes, and against WebTorrent, with the
 * same number of bytes, alternating.
 */
export async function pairCase(
  stage: ShareStage,
  { rounds, sizes }: ShareBenchOptions,
): Promise<Record<string, unknown>> {
  serveWebTorrent(stage.origin, new URL("webtorrent/", THIRD_PARTY));
  const bytes = sizes.pairBytes;
  const given = { stage, bytes, sender: await openSide(stage), receiver: await openSide(stage) };
  const runs = { bare: bareRound, file: fileRound, share: sharedRound, webtorrent: torrentRound };
  const results: Record<(typeof KINDS)[number], PairRound[]> = {
    bare: [],
    file: [],
    share: [],
    webtorrent: [],
  };
  try {
    for (let round = 0; round < rounds; round++) {
      for (const kind of inTurn(KINDS, round)) {
        const result = await runs[kind](given);
        results[kind].push(result);
        const rate = toMb(result.bytesPerSecond).toFixed(1);
        console.log(`pair, round ${round + 1}, ${kind}: ${rate} MB/s, ${describeCost(result.cost)}`);
      }
    }
  } finally {
    await given.sender.close();
    await given.receiver.close();
  }
  const ratesOf = (kind: keyof typeof results) => results[kind].map(({ bytesPerSecond }) => bytesPerSecond);
  const over = (rates: readonly number[], kind: keyof typeof results) =>
    rates.map((rate, round) => rate / (ratesOf(kind)[round] ?? 0));
  const wholeMs = results.share.map((round) => round.wholeMs ?? Number.NaN);
  const wholeRates = wholeMs.map((ms) => ((bytes + WARM_UP_BYTES) * 1000) / ms);
  const summary = {
    pairBytes: bytes,
    ...metric("pairGoodputRatio", over(ratesOf("share"), "bare")),
    ...metric("pairFileChannelRatio", over(ratesOf("share"), "file")),
    ...metric("pairWholeRatio", over(wholeRates, "bare")),
    ...metric("pairWebtorrentRatio", over(wholeRates, "webtorrent")),
    ...metric("pairWholeMs", wholeMs),
    ...metric(
      "pairWebtorrentMs",
      results.webtorrent.flatMap((round) => round.wholeMs ?? []),
    ),
  };
  const names = {
    bare: "pairBare",
    file: "pairFileChannel",
    share: "pairShare",
    webtorrent: "pairWebtorrent",
  };
  for (const kind of KINDS) {
    const costs = results[kind].map(({ cost }) => cost);
    Object.assign(
      summary,
      metric(`${names[kind]}MbPerSecond`, ratesOf(kind).map(toMb)),
      costSummary(names[kind], costs),
    );
  }
  return summary;
}

/** Starts counting the CPU time of both ends; the returned function stops. */
function counting({ sender, receiver, bytes }: PairGiven): () => Cost {
  const counted = countCost(sender.chromium.browser, receiver.chromium.browser);
  return () => counted(bytes + WARM_UP_BYTES);
}

async function bareRound(given: PairGiven): Promise<PairRound> {
  const { sender, receiver, bytes } = given;
  const pages = { sender: await sender.openShare(), receiver: await receiver.openShare() };
  await pause(SETTLE_MS);
  const counted = counting(given);
  const elapsedMs = await bareTransfer({ ...pages, bytes });
  const cost = counted();
  await pages.sender.close();
  await pages.receiver.close();
  return { bytesPerSecond: (bytes * 1000) / elapsedMs, cost };
}

async function fileRound(given: PairGiven): Promise<PairRound> {
  const { sender, receiver, bytes } = given;
  const pages = { sender: await sender.openShare(), receiver: await receiver.openShare() };
  await makeUp(pages.sender, [{ path: "video.bin", sizeBytes: bytes + WARM_UP_BYTES }]);
  await pause(SETTLE_MS);
  const counted = counting(given);
  const elapsedMs = await fileChannelTransfer(pages);
  const cost = counted();
  await pages.sender.close();
  await pages.receiver.close();
  return { bytesPerSecond: (bytes * 1000) / elapsedMs, cost };
}

async function torrentRound(given: PairGiven): Promise<PairRound> {
  const { stage } = given;
  const sizeBytes = given.bytes + WARM_UP_BYTES;
  const sender = await torrentPage(stage, given.sender.chromium.browser.defaultBrowserContext());
  const receiver = await torrentPage(stage, given.receiver.chromium.browser.defaultBrowserContext());
  const magnet = await seedMade(sender, { path: "video.bin", sizeBytes }, `${stage.signalUrl}/announce`);
  await pause(SETTLE_MS);
  const counted = counting(given);
  await openMagnet(receiver, magnet);
  const wholeMs = await waitFor(() => torrentMs(receiver), { until: Boolean, seconds: WITHIN_SECONDS });
  const cost = counted();
  await sender.close();
  await receiver.close();
  return { bytesPerSecond: (sizeBytes * 1000) / Number(wholeMs), wholeMs: Number(wholeMs), cost };
}

async function sharedRound(given: PairGiven): Promise<PairRound> {
  const { stage, bytes } = given;
  const files = [{ path: "video.bin", sizeBytes: bytes + WARM_UP_BYTES }];
  const sender = await given.sender.openShare();
  const receiver = await given.receiver.openShare();
  await makeUp(sender, files);
  const { link } = await shareMade(sender, stage.signalUrl);
  await untilHashed(sender);
  await pause(SETTLE_MS);
  const counted = counting(given);
  await openLink(receiver, link, { signal: stage.signalUrl });
  const arrival = await arrived(receiver, WITHIN_SECONDS);
  const cost = counted();
  await checkContent(sender, receiver, files);
  await endShare(receiver);
  await endShare(sender);
  return {
    bytesPerSecond: warmRate({ ...arrival, totalBytes: bytes + WARM_UP_BYTES }),
    wholeMs: arrival.doneAt - arrival.openedAt,
    cost,
  };
}

function toMb(bytes: number): number {
  return bytes / 1_000_000;
}
