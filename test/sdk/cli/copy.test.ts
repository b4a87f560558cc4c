import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gunzipSync, gzipSync } from "node:zlib";
import { VERSION } from "#sdk/base/version.ts";
import { filesIn, plant, runCli, runProgram } from "#test/support/cli/run-cli.ts";
import { root } from "../../../scripts/root.ts";

const DIST = join(root, "packages/sdk/dist");
const SCRIPTS = readdirSync(DIST)
  .filter((name) => name.startsWith("rivulet") && name.endsWith(".js"))
  .sort();
const ALL = `${SCRIPTS.length} scripts of Rivulet ${VERSION}`;
const OLD_SCRIPT = "older();\n//# sourceMappingURL=rivulet.js.map\n";

test("copy creates the folder, and puts every script into it and nothing else", async (t) => {
  const folder = join(plant(t), "site/js");
  const result = await runProgram(["copy", folder]);
  assert.deepEqual(result, { status: 0, stdout: `Copied ${ALL} to ${folder}\n`, stderr: "" });
  assert.deepEqual(filesIn(folder), SCRIPTS);
  for (const name of ["rivulet.js", "rivulet-room.js", "rivulet-share-worker.js"])
    assert.ok(readFileSync(join(folder, name)).equals(readFileSync(join(DIST, name))), name);
});

test("a second copy touches no file, and says so", async (t) => {
  const folder = plant(t);
  const dates = () => filesIn(folder).map((name) => statSync(join(folder, name), { bigint: true }).ctimeNs);
  await runCli(["copy", folder]);
  const before = dates();
  assert.equal((await runCli(["copy", folder])).stdout, `${folder} is up to date: it has the ${ALL}\n`);
  assert.deepEqual(dates(), before);
});

test("copy replaces an earlier release's script and its compressed copy, and keeps the site's files", async (t) => {
  const current = Object.fromEntries(SCRIPTS.map((name) => [name, readFileSync(join(DIST, name))]));
  const old = { "rivulet.js": OLD_SCRIPT, "rivulet.js.gz": gzipSync(OLD_SCRIPT) };
  const folder = plant(t, { ...current, ...old, "rivulet-setup.js": "mine" });
  assert.equal((await runCli(["copy", folder])).stdout, `Copied 1 of the ${ALL} to ${folder}\n`);
  const script = readFileSync(join(DIST, "rivulet.js"));
  assert.ok(readFileSync(join(folder, "rivulet.js")).equals(script));
  assert.ok(gunzipSync(readFileSync(join(folder, "rivulet.js.gz"))).equals(script));
  assert.equal(readFileSync(join(folder, "rivulet-setup.js"), "utf8"), "mine");
});

test("copy changes nothing if a file of the site has a script's name", async (t) => {
  const folder = plant(t, { "rivulet.js": "mine" });
  const { status, stderr } = await runCli(["copy", folder]);
  assert.equal(status, 1);
  assert.match(stderr, /rivulet\.js" is not Rivulet's script\. Rename or delete it\./);
  assert.deepEqual(filesIn(folder), ["rivulet.js"]);
  assert.equal(readFileSync(join(folder, "rivulet.js"), "utf8"), "mine");
});

test("copy says what is wrong with a missing folder, a second one, and a file", async (t) => {
  const file = join(plant(t, { "index.html": "" }), "index.html");
  for (const [args, status, message] of [
    [[], 2, /^rivulet copy: Missing folder: rivulet copy DIR/],
    [[file, "b"], 2, /Unexpected argument "b"/],
    [[file], 2, /index\.html" is a file\. Pass a folder\./],
    [[join(file, "js")], 1, /js" cannot be written \(ENOTDIR/],
  ] as const) {
    const result = await runCli(["copy", ...args]);
    assert.match(result.stderr, message);
    assert.equal(result.status, status);
  }
});
