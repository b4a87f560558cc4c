import assert from "node:assert/strict";
import {
  copyFileSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { cacheFileOf, HashCache } from "#sdk/cli/hash-cache.ts";
import { buildManifest } from "#sdk/cli/manifest-builder.ts";
import { setVariable } from "#test/support/cli/set-variable.ts";
import { filesIn, plant, runCli } from "../../support/cli/run-cli.ts";

const FILES = { "a.txt": "aaa", "b/é.txt": "bbb", "c.txt": "ccc" };

/** Checks the manifest against one from scratch, and returns how many files were hashed. */
async function hashedIn(folder: string, ...more: string[]): Promise<number> {
  // Files are cached only after the tick of the clock in which they were written.
  await setTimeout(30);
  const { stdout, stderr } = await runCli(["manifest", folder, ...more]);
  assert.equal(stdout, (await buildManifest({ directory: folder })).text);
  return Number.parseInt(stderr, 10) - Number(/(\d+) unchanged file/.exec(stderr)?.[1] ?? 0);
}

test("a later run hashes only what changed, even with the same size and mtime", async (t) => {
  setVariable(t, "XDG_CACHE_HOME", plant(t));
  const folder = plant(t, FILES);
  const write = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    utimesSync(join(folder, name), 1000, 1000);
  };
  write("a.txt", "aaa");
  assert.deepEqual(
    [await hashedIn(folder), await hashedIn(folder), await hashedIn(folder, "--no-cache")],
    [3, 0, 3],
  );
  write("a.txt", "AAA");
  assert.equal(await hashedIn(folder), 1);
  write("new", "aAa");
  renameSync(join(folder, "new"), join(folder, "a.txt"));
  assert.equal(await hashedIn(folder), 1);
  rmSync(join(folder, "a.txt"));
  write("b.txt", "new");
  assert.equal(await hashedIn(folder), 1);
  assert.deepEqual(filesIn(folder), ["b.txt", "b/é.txt", "c.txt"]);
});

test("a run that fails keeps its new hashes, and those that it found in the cache", async (t) => {
  setVariable(t, "XDG_CACHE_HOME", plant(t));
  const directory = realpathSync(plant(t, FILES));
  await hashedIn(directory);
  writeFileSync(join(directory, "b.bin"), "b");
  const onPlan = (): void => writeFileSync(join(directory, "b.bin"), "changed");
  // An empty file is not read, so the other's failure cannot abort it.
  writeFileSync(join(directory, "a.bin"), "");
  await setTimeout(30);
  const cache = await HashCache.open(directory);
  await assert.rejects(buildManifest({ directory, cache, onPlan }), /changed while it was read/);
  assert.equal(await hashedIn(directory), 1);
});

test("a damaged cache and that of another folder are ignored", async (t) => {
  setVariable(t, "XDG_CACHE_HOME", plant(t));
  const [folder, other] = [plant(t, FILES), plant(t, FILES)];
  await hashedIn(other);
  await hashedIn(folder);
  const file = cacheFileOf(realpathSync(folder)) ?? "";
  const bytes = readFileSync(file);
  for (const damaged of [
    "",
    bytes.subarray(0, -9),
    Buffer.concat([bytes.subarray(0, -9), Buffer.from('AAAAAAA"}')]),
  ]) {
    writeFileSync(file, damaged);
    assert.equal(await hashedIn(folder), 3);
  }
  copyFileSync(cacheFileOf(realpathSync(other)) ?? "", file);
  assert.equal(await hashedIn(folder), 3);
});

test("there is no cache where it would be published, or cannot be written", async (t) => {
  const folder = plant(t, FILES);
  const elsewhere = plant(t, { file: "" });
  symlinkSync(folder, join(elsewhere, "link"));
  setVariable(t, "XDG_CACHE_HOME", "");
  for (const home of [join(folder, "cache"), join(elsewhere, "link/cache"), join(elsewhere, "file")]) {
    process.env.XDG_CACHE_HOME = home;
    assert.deepEqual([await hashedIn(folder), await hashedIn(folder)], [3, 3]);
    assert.deepEqual(filesIn(folder), Object.keys(FILES));
  }
});

test("a file that was hashed in the tick of its last write is hashed again", () => {
  const isKept = (changedMs: number, readMs: number, modifiedMs = 0) => {
    const file = {
      path: "a",
      name: "a",
      location: "a",
      sizeBytes: 1,
      fingerprint: "",
      device: 1,
      inode: 1n,
      changedMs,
      modifiedMs,
    };
    const cache = new HashCache("/");
    cache.update([file], ['{"path":"a"}'], new Map([[file, { readMs }]]));
    return cache.linesOf([file])[0] !== undefined;
  };
  assert.deepEqual(
    [isKept(50_000.5, 50_010), isKept(50_000.5, 50_030), isKept(60_000.5, 50_000)],
    [false, true, false],
  );
  // Whole seconds are the sign of a coarse clock.
  assert.deepEqual(
    [isKept(50_000, 51_900), isKept(50_000, 52_100), isKept(10_000, 51_900, 50_000)],
    [false, true, false],
  );
});
