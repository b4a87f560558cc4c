import assert from "node:assert/strict";
import { appendFileSync, closeSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { buildManifest } from "#sdk/cli/manifest-builder.ts";
import { UploadTracker } from "#sdk/cli/uploads/upload-tracker.ts";
import { listFiles } from "#sdk/platform/node/list-files.ts";
import { startCommand } from "#test/support/cli/start-command.ts";
import { plant, runCli } from "../../../support/cli/run-cli.ts";

const QUIET_MS = 2000;

async function completeIn(directory: string, tracker: UploadTracker, nowMs: number): Promise<string[]> {
  return tracker.complete((await listFiles({ directory })).files, nowMs).map(({ name }) => name);
}

test("a file is complete when it has been quiet and has its final name", async (t) => {
  const folder = plant(t, { done: "a", growing: "a", "movie.mp4.part": "a", "b.crdownload": "a" });
  const [tracker, startMs] = [new UploadTracker(), Date.now()];
  assert.deepEqual(await completeIn(folder, tracker, startMs), []);
  appendFileSync(join(folder, "growing"), "b");
  assert.deepEqual(await completeIn(folder, tracker, startMs + QUIET_MS - 1), []);
  assert.deepEqual(await completeIn(folder, tracker, startMs + QUIET_MS), ["done"]);
  assert.deepEqual(await completeIn(folder, tracker, startMs + 2 * QUIET_MS), ["done", "growing"]);
  assert.deepEqual(await completeIn(folder, new UploadTracker(), startMs + 3_600_000), ["done", "growing"]);
});

test("on Linux, a stalled upload is not complete while its file is open for writing", async (t) => {
  const folder = plant(t, { read: "a", stalled: "a" });
  const descriptors = [openSync(join(folder, "read"), "r"), openSync(join(folder, "stalled"), "a")];
  t.after(() => descriptors.forEach(closeSync));
  const complete = await completeIn(folder, new UploadTracker(), Date.now() + 3_600_000);
  assert.deepEqual(complete, process.platform === "linux" ? ["read"] : ["read", "stalled"]);
});

test("a file that changes or vanishes while it is hashed is left out, and the others are listed", async (t) => {
  const directory = plant(t, { changed: "a", deleted: "a", kept: "a" });
  const skipped: string[] = [];
  const { files } = await buildManifest({
    directory,
    uploads: { complete: async (all) => all, onSkipped: ({ name }) => void skipped.push(name) },
    onPlan() {
      appendFileSync(join(directory, "changed"), "b");
      rmSync(join(directory, "deleted"));
    },
  });
  assert.deepEqual([files, skipped.sort()], [1, ["changed", "deleted"]]);
});

test("--watch-uploads keeps an ordinary manifest up to date until it is stopped", async (t) => {
  const folder = plant(t);
  const watcher = startCommand(t, ["manifest", "--watch-uploads", folder, "--no-cache"]);
  await watcher.said(/^0 file/m);
  writeFileSync(join(folder, "a.jpg"), "a");
  await watcher.said(/^1 file/m);
  assert.equal(
    readFileSync(join(folder, "rivulet.json"), "utf8"),
    (await buildManifest({ directory: folder })).text,
  );
  rmSync(join(folder, "a.jpg"));
  await watcher.said(/^1 file.*\n0 file/m);
  writeFileSync(join(folder, ".htaccess"), "Require all denied");
  writeFileSync(join(folder, "b.jpg"), "b");
  await watcher.said(/denies access: b\.jpg/);
  assert.doesNotMatch(readFileSync(join(folder, "rivulet.json"), "utf8"), /b\.jpg/);
  assert.equal((await watcher.stop("SIGTERM")).status, 0);
});

test("--watch still means a live stream, and refuses the options of static manifests", async (t) => {
  for (const option of ["--watch-uploads", "--split", "--no-cache"])
    assert.match(
      (await runCli(["manifest", "--watch", plant(t), option])).stderr,
      /--watch is for live streams/,
    );
});
