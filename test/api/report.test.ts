import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { createPatch } from "diff";
import { PACKAGES, reportFile, reportOf } from "./report.ts";

for (const name of PACKAGES) {
  test(`the public types of @rivulet/${name} are those in its report`, () => {
    const recorded = readFileSync(reportFile(name), "utf8");
    const built = reportOf(name);
    if (built === recorded) return;
    assert.fail(
      "The public types have changed. If that is meant, and programs written for the last release still compile, " +
        `run \`npm run api\` and commit the report.\n${createPatch(`${name}.txt`, recorded, built, "recorded", "built")}`,
    );
  });
}
