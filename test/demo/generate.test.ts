import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { EDITION, ensureGenerated } from "#demo/assets/generate.ts";
import { filesIn, plant } from "#test/support/cli/run-cli.ts";

test("files that another demo has finished meanwhile are left as they are", async (t) => {
  const folder = plant(t);
  const generated = join(folder, "generated");
  await ensureGenerated(generated, {
    scale: 0.02,
    onProgress() {
      mkdirSync(generated, { recursive: true });
      writeFileSync(join(generated, "edition"), EDITION);
    },
  });
  assert.deepEqual(filesIn(folder), ["generated/edition"]);
});
