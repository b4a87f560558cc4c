// npm run build [-- --quiet]: packages/*/dist and the demo's scripts. `--quiet` prints nothing but errors.
// Otherwise it prints their sizes; test/bundles has the budgets.
import { copyFile, readFile, rm } from "node:fs/promises";
import { join, relative } from "node:path";
import { gzipSync } from "node:zlib";
import { root } from "../root.ts";
import type { Built } from "./output.ts";
import {
  buildDemo,
  buildModules,
  buildSdkCli,
  buildShareScripts,
  buildSignaling,
  TYPE_ENTRIES,
  writeBundledLicences,
} from "./packages.ts";
import { buildScripts } from "./scripts.ts";
import { buildStatusPage } from "./status-page.ts";
import { buildTypes } from "./types.ts";

/** Builds the SDK's dist; returns what it built, or everything that went wrong. */
async function buildSdkPackage(outDir: string) {
  await rm(outDir, { recursive: true, force: true });
  return settle(outDir, [
    buildScripts(outDir),
    buildShareScripts(outDir),
    buildModules(outDir),
    buildSdkCli(outDir),
    writeBundledLicences(outDir, "sdk"),
    buildTypes(TYPE_ENTRIES.sdk, join(outDir, "types")),
  ]);
}

/** Builds the server's dist. */
async function buildSignalingPackage(outDir: string) {
  await rm(outDir, { recursive: true, force: true });
  return settle(outDir, [
    buildSignaling(outDir),
    buildStatusPage(outDir),
    writeBundledLicences(outDir, "signaling"),
    buildTypes(TYPE_ENTRIES.signaling, join(outDir, "types")),
  ]);
}

async function buildDemoPages(outDir: string) {
  await rm(outDir, { recursive: true, force: true });
  return settle(outDir, [buildDemo(outDir)]);
}

async function settle(outDir: string, builds: Promise<unknown>[]) {
  const results = await Promise.allSettled(builds);
  const errors = results.flatMap((result) => (result.status === "rejected" ? [result.reason] : []));
  // Half a build must not be taken for a whole one, which `ensureBuilt` recognizes by its date.
  if (errors.length > 0) {
    await rm(outDir, { recursive: true, force: true });
    return { built: [], errors };
  }
  return {
    built: results.flatMap((result) =>
      result.status === "fulfilled" ? ((result.value ?? []) as Built[]) : [],
    ),
    errors,
  };
}

type Sizes = Record<string, { raw: number; gzip: number }>;

/** Bytes of each file with the chunks that it loads, raw and compressed. */
async function measure(built: readonly Built[]) {
  const sizes: Sizes = {};
  for (const { file, parts } of built) {
    const contents = await Promise.all(parts.map((part) => readFile(part)));
    const raw = contents.reduce((sum, bytes) => sum + bytes.length, 0);
    const gzip = contents.reduce((sum, bytes) => sum + gzipSync(bytes, { level: 9 }).length, 0);
    sizes[file] = { raw, gzip };
  }
  return sizes;
}

function printSizes(sizes: Sizes) {
  const rows: [file: string, ...figures: string[]][] = [["", "raw", "gzip"]];
  for (const [file, { raw, gzip }] of Object.entries(sizes))
    rows.push([file, ...[raw, gzip].map((bytes) => bytes.toLocaleString("en"))]);
  const width = Math.max(...rows.map(([file]) => file.length));
  for (const [file, ...figures] of rows)
    console.log([file.padEnd(width), ...figures.map((figure) => figure.padStart(10))].join(" "));
}

/** npm packs nothing from outside a package's folder. */
async function copyCommonFiles() {
  for (const name of ["sdk", "signaling"])
    for (const file of ["LICENSE", "CHANGELOG.md"])
      await copyFile(join(root, file), join(root, "packages", name, file));
}

async function main({ quiet }: { quiet: boolean }) {
  await copyCommonFiles();
  const results = await Promise.all([
    buildSdkPackage(join(root, "packages/sdk/dist")),
    buildSignalingPackage(join(root, "packages/signaling/dist")),
    buildDemoPages(join(root, "demo/public/build")),
  ]);
  if (!quiet) printSizes(await measure(results.flatMap(({ built }) => built)));
  const errors = results.flatMap((result) => result.errors);
  for (const error of errors)
    console.error(`${relative(process.cwd(), import.meta.filename)}: ${error.message}`);
  return errors.length === 0 ? 0 : 1;
}

process.exitCode = await main({ quiet: process.argv.includes("--quiet") });
