import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { brotliCompressSync, constants } from "node:zlib";
import { program } from "../../../scripts/setup/programs.ts";
import { watchCpu } from "../cpu-watch.ts";
import { doneMs, fetching } from "./fetching-page.ts";
import { PreparedPage } from "./prepared-page.ts";
import type { InternetStage, Measurements } from "./stage.ts";
import { Visitor } from "./visitor.ts";

const BUNDLE_BYTES = 100_000_000;
const BUNDLE_HOLDERS = 3;

interface BundleOptions {
  /** Of `rivulet prepare --set`. */
  readonly settings?: readonly string[];
  /** The file is machine code, stored in Brotli, and sent with a Content-Encoding. */
  readonly isCompressed?: boolean;
  /** The visitor has one core, which another program keeps busy. */
  readonly isBusy?: boolean;
}

/** A page fetches 100 MB as it opens, while three earlier visitors have the file. */
export async function bundleRound(
  stage: InternetStage,
  { settings, isCompressed, isBusy }: BundleOptions = {},
): Promise<Measurements> {
  const name = isCompressed ? "game.data.br" : "game.data";
  const bytes = isCompressed ? compressedCode() : randomBytes(BUNDLE_BYTES);
  const site = await PreparedPage.publish(stage, { bodyOf: fetching(BUNDLE_BYTES), name, bytes }, settings);
  await site.addHolders(BUNDLE_HOLDERS, isCompressed ? "/.decoded" : "");
  const device = isBusy ? await busyDevice(stage) : undefined;
  const plain = await site.visit("plain", doneMs, device?.visitor);
  const uploadedBefore = await site.uploadedBytes();
  // Of this visit only: Brotli and the holders' downloads fill the cores before it.
  const cpuUse = watchCpu();
  const shared = await site.visit("rivulet", doneMs, device?.visitor);
  const cpu = cpuUse();
  await device?.close();
  const uploadedBytes = (await site.uploadedBytes()) - uploadedBefore;
  await site.close();
  return {
    plainMs: Math.round(plain.seen),
    rivuletMs: Math.round(shared.seen),
    timeRatio: shared.seen / plain.seen,
    offload: 1 - shared.originBytes / plain.originBytes,
    uploadedPerSavedByte: uploadedBytes / Math.max(1, plain.originBytes - shared.originBytes),
    ...cpu,
  };
}

async function busyDevice({
  network,
  site,
}: InternetStage): Promise<{ visitor: Visitor; close(): Promise<void> }> {
  const visitor = await Visitor.launch(network.addHome(), site, "0");
  const loop = spawn("taskset", ["-c", "0", "sh", "-c", "while :; do :; done"]);
  return {
    visitor,
    close: () => {
      loop.kill();
      return visitor.close();
    },
  };
}

let compressed: Buffer | undefined;

/** The start of Chromium's own executable. */
function compressedCode(): Buffer {
  const code = () => readFileSync(program("chromium-headless-shell")).subarray(0, BUNDLE_BYTES);
  compressed ??= brotliCompressSync(code(), { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } });
  return compressed;
}
