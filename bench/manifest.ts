// Time of a second `rivulet manifest` after one of 100,000 files has changed, ÷ that of the first.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../scripts/root.ts";
import { positiveInteger, readArguments } from "./support/arguments.ts";
import { medianAndRange, metric, printTable } from "./support/results.ts";

const USAGE =
  "npm run bench -- manifest [ROUNDS] [--files N] [--bytes N] [--split]: by default 3 rounds with 100000 files of 1000 bytes.";
const FILES_PER_FOLDER = 100;

const { rounds, files, fileBytes, isSplit } = readArguments(() => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { files: { type: "string" }, bytes: { type: "string" }, split: { type: "boolean" } },
  });
  return {
    rounds: positiveInteger(positionals[0] ?? "3"),
    files: positiveInteger(values.files ?? "100000"),
    fileBytes: positiveInteger(values.bytes ?? "1000"),
    isSplit: values.split === true,
  };
}, USAGE);

const folder = mkdtempSync(join(tmpdir(), "rivulet-bench-manifest-"));
const site = join(folder, "site");
const manifest = join(site, "rivulet.json");

function writeFile(index: number): void {
  const parent = join(site, `album-${Math.floor(index / FILES_PER_FOLDER)}`);
  mkdirSync(parent, { recursive: true });
  writeFileSync(join(parent, `photo-${index}.jpg`), randomBytes(fileBytes));
}

/** The whole command, with the start of Node.js, ms. */
function timeCommand(cache: string): number {
  const args = [join(root, "packages/sdk/dist/cli.js"), "manifest", site, "--out", manifest];
  const env = { ...process.env, XDG_CACHE_HOME: join(folder, cache) };
  const startMs = performance.now();
  execFileSync(process.execPath, isSplit ? [...args, "--split"] : args, { env, stdio: "pipe" });
  return performance.now() - startMs;
}

const firstMs: number[] = [];
const secondMs: number[] = [];
try {
  for (let index = 0; index < files; index++) writeFile(index);
  let fromCache: Buffer | undefined;
  // Each run from scratch also checks the second run before it.
  for (let round = 0; round <= rounds; round++) {
    rmSync(manifest, { force: true });
    const scratchMs = timeCommand(`cache-${round}`);
    assert.ok(fromCache?.equals(readFileSync(manifest)) ?? true, "The second run wrote another manifest.");
    if (round === rounds) break;
    writeFile(round % files);
    firstMs.push(scratchMs);
    secondMs.push(timeCommand(`cache-${round}`));
    fromCache = readFileSync(manifest);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}

const ratios = secondMs.map((ms, round) => ms / (firstMs[round] as number));
printTable(
  ["files", "first run, ms", "second run, ms", "second ÷ first"],
  [[files, medianAndRange(firstMs, 0), medianAndRange(secondMs, 0), medianAndRange(ratios, 3)]],
);
console.log(
  JSON.stringify({
    ...metric("firstMs", firstMs),
    ...metric("secondMs", secondMs),
    ...metric("secondRunRatio", ratios),
  }),
);
