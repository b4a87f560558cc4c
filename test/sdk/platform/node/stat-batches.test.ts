import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fingerprint, ListedFile } from "#sdk/platform/node/listed-file.ts";
import { StatBatches } from "#sdk/platform/node/stat-batches.ts";
import { plant } from "../../../support/cli/run-cli.ts";

test("the thread reports the same as stat, and leaves every other file to the caller", async (t) => {
  const folder = plant(t, { "é a": "abc", empty: "", "folder/x": "" });
  const names = ["é a", "missing", "empty", "folder"];
  const files = Array.from({ length: 1030 }, (_, index) => ({
    location: join(folder, names[index % 4] ?? ""),
  }));
  const found: ListedFile[] = [];
  const batches = new StatBatches(
    ({ location }, stats) => void found.push(new ListedFile("", location, stats)),
  );
  t.after(() => batches[Symbol.dispose]());
  for (const file of files) batches.add(file);
  assert.deepEqual([(await batches.finish()).length, found.length], [518, 512]);
  for (const file of found) {
    const stats = statSync(file.location, { bigint: true });
    assert.deepEqual(file, new ListedFile("", file.location, stats));
    assert.equal(file.fingerprint, fingerprint(stats));
  }
});
