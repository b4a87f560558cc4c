import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readdirSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type TestContext, test } from "node:test";
import { draftFor, isDraft, removeAbandonedDrafts } from "#sdk/cli/drafts.ts";
import { FileChanges } from "#sdk/cli/file-changes.ts";
import { draftName } from "#test/support/cli/drafts.ts";
import { filesIn, plant, runCli } from "#test/support/cli/run-cli.ts";
import { setVariable } from "#test/support/cli/set-variable.ts";
import { waitFor } from "#test/support/wait-for.ts";

const PAGE = "<!doctype html><title>x</title>";

async function isKept(context: TestContext, name: string, ageMinutes = 0): Promise<boolean> {
  const folder = plant(context, { [name]: "" });
  const time = new Date(Date.now() - ageMinutes * 60_000);
  utimesSync(join(folder, name), time, time);
  await removeAbandonedDrafts(folder);
  return filesIn(folder).length === 1;
}

test("a draft stays as long as its process runs, whatever its age", async (t) => {
  assert.equal(await isKept(t, basename(draftFor("a")), 600), true);
  assert.equal(await isKept(t, draftName({ pid: process.ppid }), 600), true);
  assert.equal(await isKept(t, draftName()), false);
  assert.equal(await isKept(t, draftName({ pid: process.pid })), false, "an earlier process had this id");
});

test("the draft of a zombie is deleted", { skip: process.platform !== "linux" }, async (t) => {
  // `cat` never reaps the child that it inherits.
  const parent = spawn("sh", ["-c", "sleep 600 & echo $!; exec cat"]);
  t.after(() => parent.kill());
  const pid = Number(String(await once(parent.stdout, "data")));
  parent.stdin.write("\n");
  await once(parent.stdout, "data");
  process.kill(pid, "SIGKILL");
  await waitFor(async () => !(await isKept(t, draftName({ pid }))));
});

test("a draft from another host stays for an hour", async (t) => {
  const name = draftName({ host: "00000000" });
  assert.deepEqual([await isKept(t, name, 55), await isKept(t, name, 65)], [true, false]);
});

test("nothing but a draft is deleted", async (t) => {
  // The second is the saved progress of `rivulet get`.
  const names = [".rivulet-a.tmp", ".rivulet-0123456789abcdef.tmp", `a${draftName()}`, `${draftName()}.bak`];
  for (const name of names) assert.equal(await isKept(t, name, 600), true, name);
  const folder = plant(t, { mine: "", [`${draftName()}/mine`]: "" });
  symlinkSync("mine", join(folder, draftName()));
  await removeAbandonedDrafts(folder);
  assert.equal(readdirSync(folder).length, 3);
});

test("changes are written under the names of drafts", async (t) => {
  const folder = plant(t);
  await FileChanges.apply(async (changes) => {
    await changes.write(join(folder, "a"), Buffer.from("a"));
    assert.deepEqual(filesIn(folder).map(isDraft), [true]);
  });
});

test("each command deletes abandoned drafts wherever it writes", async (t) => {
  const cache = plant(t, { [`rivulet/hashes/${draftName()}`]: "" });
  setVariable(t, "XDG_CACHE_HOME", cache);
  const ofSite = [".", "news", "without-pages", ".linked", "rivulet-parts", ".rivulet-originals"];
  for (const [line, folders] of [
    ["prepare DIR --signal wss://signal.example", ofSite],
    ["prepare DIR --remove", ofSite],
    ["manifest DIR --out DIR/rivulet.json", [".", "rivulet-parts"]],
    ["copy DIR", ["."]],
  ] as const) {
    const folder = plant(t, {
      "news/index.html": PAGE,
      ".linked/page.html": PAGE,
      ...Object.fromEntries(folders.map((one) => [join(one, draftName()), ""])),
    });
    symlinkSync(".linked/page.html", join(folder, "index.html"));
    const { status, stderr } = await runCli(line.split(" ").map((word) => word.replace("DIR", folder)));
    assert.deepEqual([status, filesIn(folder).filter(isDraft)], [0, []], `${line}: ${stderr}`);
  }
  assert.deepEqual(filesIn(cache).filter(isDraft), []);
});

test("a manifest never lists a draft", async (t) => {
  const folder = plant(t, { "a/.mine": "" });
  writeFileSync(draftFor(join(folder, "a/b")), "");
  const { stdout } = await runCli(["manifest", folder, "--include", ".*", "--no-cache"]);
  assert.deepEqual(stdout.match(/"path":"[^"]*"/g), ['"path":"a/.mine"']);
});
