import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { EDITION, ensureGenerated } from "#demo/assets/generate.ts";
import { filesIn, plant } from "#test/support/cli/run-cli.ts";
import { isFull } from "#test/support/full.ts";

test("files that another demo has finished meanwhile are left as they are", async (t) => {
  const folder = plant(t);
  const generated = join(folder, "generated");
  await ensureGenerated(generated, ({ done }) => {
    if (done > 0) return;
    mkdirSync(generated, { recursive: true });
    writeFileSync(join(generated, "edition"), EDITION);
    // Drawing takes ten seconds. With --full it is the final rename that fails.
    if (!isFull) throw new Error("The draft is abandoned.");
  });
  assert.deepEqual(filesIn(folder), ["generated/edition"]);
});
