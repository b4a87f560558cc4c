import assert from "node:assert/strict";
import { mkdirSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import { figuresOf, latestResults, ofSeeds, readResults, saveResults } from "#bench/results/data.ts";
import { MEASUREMENTS } from "#bench/results/measurements.ts";
import { fill, TEMPLATES } from "#bench/results/pages.ts";
import { saturationOf } from "#bench/results/saturation.ts";
import { cpuUseOf } from "#bench/support/cpu-watch.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { filesMatching, read } from "../docs/pages.ts";

const result = {
  version: "1.0.0",
  commit: "0123abcd",
  source: "0123456789ab",
  machine: { cpu: "A CPU", cores: 2, memoryGib: 4, node: "20.0.0", chromium: "100" },
  command: "npm run sim -- few",
  date: "2027-01-01",
  seconds: 1,
  figures: { offload: [0.4, 0.5, 0.66], "a b.ms": 1500, plainMs: 1200, waste: -0.001 },
};

test("the results of a changed source are published only once all are measured", (t) => {
  const folder = plant(t);
  mkdirSync(join(folder, "bench"));
  const next = { ...result, source: "changed" };
  const save = (some: object) => saveResults({ ...latestResults(folder), ...some }, next.source, folder);
  saveResults({ a: result, b: result }, result.source, folder);

  save({ b: next });
  assert.deepEqual(readResults(folder), { a: result, b: result });
  assert.deepEqual(latestResults(folder), { a: result, b: next });

  save({ a: { ...next, saturated: "All cores were full." } });
  assert.deepEqual(readResults(folder), { a: result, b: result });

  save({ a: next });
  assert.deepEqual(readResults(folder), { a: next, b: next });
  assert.deepEqual(readdirSync(join(folder, "bench")), ["results.json"]);
});

test("a command's figures are its numbers and lists of numbers, by path, and seeds give lists", () => {
  const line = { name: "city", live: { offload: 0.5, offloadRange: [0.4, 0.6] }, misses: [], none: null };
  assert.deepEqual(figuresOf(line), { "live.offload": 0.5, "live.offloadRange": [0.4, 0.6] });
  assert.deepEqual(ofSeeds([{ stalls: 1 }, { stalls: 0 }]), { stalls: [1, 0] });
});

test("a placeholder becomes a figure, a difference, a ratio, a range or a fact", () => {
  const texts: readonly (readonly [string, string])[] = [
    ["few.offload %", "52 %"],
    ["few.offload:max %1", "66.0 %"],
    ["few.offload:sum 2", "1.56"],
    ["few.offload range %", "40 to 66 %"],
    ["few.plainMs range s", "1.2 s"],
    ["few.a b.ms 0", "1,500"],
    ["few.plainMs - few.a b.ms 0", "−300"],
    ["few.a b.ms / few.plainMs 2", "1.25"],
    ["few.waste %", "0 %"],
    ["few command", "npm run sim -- few"],
  ];
  for (const [placeholder, text] of texts) assert.equal(fill(`{{${placeholder}}}`, { few: result }), text);
});

test("a table is aligned after its figures are filled in", () => {
  const table = fill("| Player | ms |\n|-|-|\n| A | {{few.plainMs 0}} |\n", { few: result });
  assert.equal(table, "| Player | ms    |\n| ------ | ----- |\n| A      | 1,200 |\n");
});

test("no page shows a figure that is missing, or that a saturated machine has measured", () => {
  assert.throws(() => fill("{{many.offload %}}", { few: result }), /Run: npm run results -- many/);
  assert.throws(() => fill("{{few.stalls 0}}", { few: result }), /few has no figure stalls/);
  const saturated = { few: { ...result, saturated: "All cores were full." } };
  assert.throws(() => fill("{{few.offload %}}", saturated), /cannot be published\. All cores were full/);
});

test("a run is saturated if one round filled all cores for long, or if other programs ran", () => {
  assert.deepEqual(cpuUseOf([0, 0.5, 0.5, 1]), { cpuShare: 0.5, saturatedShare: 0.25 });
  const rounds = (worst: number) => ({ "live.saturatedShare": 0, "live.saturatedShareRange": [0, worst] });
  assert.equal(saturationOf(rounds(0.2), 0.05), undefined);
  assert.equal(saturationOf(rounds(0.25), 0), "All cores were full for 25 % of a round of live.");
  assert.equal(saturationOf(rounds(0), 0.06), "Other programs took 6 % of the CPU time.");
});

test("each benchmark has a measurement, and a template shows each measurement", () => {
  const benchmarks = filesMatching(":(glob)bench/*.ts").map((file) => basename(file, ".ts"));
  const measured = Object.values(MEASUREMENTS).flatMap(({ script, args }) =>
    script === "bench" ? args.split(" ", 1) : [],
  );
  assert.deepEqual(new Set(measured), new Set(benchmarks));
  const placeholders = filesMatching(TEMPLATES).flatMap(
    (file) => read(file).match(/(?<=\{\{)\w+(?=\.)/g) ?? [],
  );
  assert.deepEqual(new Set(placeholders), new Set(Object.keys(MEASUREMENTS)));
});
