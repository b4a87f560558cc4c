import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import type { ShareStage } from "../../../test/support/pages/share-stage.ts";
import { metric } from "../results.ts";
import { arrived, openLink } from "./arrival.ts";
import { type BenchPage, openSide, type Side } from "./bench-page.ts";
import { makeUp, shareMade } from "./made-up-files.ts";
import type { ShareBenchOptions } from "./options.ts";
import { checkContent, endShare } from "./same-content.ts";
import { type FileShape, tinyFiles } from "./share-results.ts";

declare const window: Window & BenchPage;

const TINY_BYTES = 1600;
const WITHIN_SECONDS = 300;

interface TinyRound {
  /** From the call of `share` until there is a share URL. */
  readonly shareMs: number;
  /** From the call of `receive`, which follows, until everything is there. */
  readonly receiveMs: number;
  /** Time for the browser to read all files once, in combined blobs: the lower bound for any sender. */
  readonly readMs: number;
}

/** Many tiny files against one file of the same total size, alternating; nothing is hashed beforehand. */
export async function tinyCase(
  stage: ShareStage,
  { rounds, sizes }: ShareBenchOptions,
): Promise<Record<string, unknown>> {
  const manyFiles = tinyFiles(sizes.tinyFiles, TINY_BYTES);
  const oneFile = { path: "one.bin", sizeBytes: sizes.tinyFiles * TINY_BYTES };
  const sender = await openSide(stage);
  const receiver = await openSide(stage);
  const one: TinyRound[] = [];
  const many: TinyRound[] = [];
  try {
    for (let round = 0; round < rounds; round++) {
      one.push(await tinyRound({ stage, sender, receiver, files: [oneFile] }));
      many.push(await tinyRound({ stage, sender, receiver, files: manyFiles }));
      console.log(
        `tiny, round ${round + 1}: one file ${medianAndRange(one.at(-1))}; ${manyFiles.length} ${medianAndRange(many.at(-1))}`,
      );
    }
  } finally {
    await sender.close();
    await receiver.close();
  }
  return {
    tinyFiles: manyFiles.length,
    ...metric(
      "tinyRatio",
      many.map((round, at) => wholeMs(round) / wholeMs(one[at])),
    ),
    ...metric("tinyMs", many.map(wholeMs)),
    ...metric(
      "tinyShareMs",
      many.map(({ shareMs }) => shareMs),
    ),
    ...metric(
      "tinyReadMs",
      many.map(({ readMs }) => readMs),
    ),
    ...metric("tinyOneFileMs", one.map(wholeMs)),
  };
}

function wholeMs(round: TinyRound | undefined): number {
  return (round?.shareMs ?? 0) + (round?.receiveMs ?? 0);
}

function medianAndRange(round: TinyRound | undefined): string {
  return `${Math.round(wholeMs(round))} ms (${Math.round(round?.shareMs ?? 0)} of them until the share URL; ${Math.round(round?.readMs ?? 0)} ms to read them once)`;
}

async function tinyRound(given: {
  readonly stage: ShareStage;
  readonly sender: Side;
  readonly receiver: Side;
  readonly files: readonly FileShape[];
}): Promise<TinyRound> {
  const { stage, files } = given;
  const sender = await given.sender.openShare();
  const receiver = await given.receiver.openShare();
  await makeUp(sender, files);
  await pause(700);
  const { link, shareMs } = await shareMade(sender, stage.signalUrl);
  await openLink(receiver, link, { signal: stage.signalUrl, notes: "end" });
  const { openedAt, doneAt } = await arrived(receiver, WITHIN_SECONDS);
  await checkContent(sender, receiver, files);
  const readMs = await readAll(sender);
  await endShare(receiver);
  await endShare(sender);
  return { shareMs, receiveMs: doneAt - openedAt, readMs };
}

/** Reads a quarter of the files concurrently, as hashing does. */
function readAll(page: Page): Promise<number> {
  return page.evaluate(async () => {
    const files = (window.made ?? []).map(({ file }) => file);
    const some = Math.ceil(files.length / 4);
    const startedAt = performance.now();
    for (let at = 0; at < files.length; at += some) await new Blob(files.slice(at, at + some)).arrayBuffer();
    return performance.now() - startedAt;
  });
}
