import assert from "node:assert/strict";
import { test } from "node:test";
import { readResults } from "#bench/results/data.ts";
import { commandOf, MEASUREMENTS } from "#bench/results/measurements.ts";
import { resultPages } from "#bench/results/pages.ts";
import { read } from "./pages.ts";

const results = readResults();

test("the README, the results pages and the chart show the figures of the data file", () => {
  for (const [file, text] of resultPages(results))
    assert.ok(read(file) === text, `${file} differs from its template and the data. Run \`npm run docs\`.`);
});

test("each result is of the latest release, and of the command that the pages name", () => {
  const released = /^## (\S+)\s+Released on/m.exec(read("CHANGELOG.md"))?.[1];
  assert.deepEqual(Object.keys(results), Object.keys(MEASUREMENTS));
  for (const [name, measurement] of Object.entries(MEASUREMENTS)) {
    const { version, command, seeds } = results[name] ?? {};
    assert.deepEqual(
      { version, command, seeds },
      { version: released, command: commandOf(measurement), seeds: measurement.seeds },
      `Run \`npm run results -- ${name}\`.`,
    );
  }
});

test("all results are of the same source code", () => {
  const sources = new Set(Object.values(results).map(({ source }) => source));
  assert.equal(sources.size, 1, "Run `npm run results`.");
});
