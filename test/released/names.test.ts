import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { readScriptTag, readSiteTag } from "#sdk/page/script-attributes.ts";
import { filesIn, runCli } from "#test/support/cli/run-cli.ts";
import { fixture, missingFrom, withoutAdditions } from "./fixture.ts";

const { modules, scripts, commands, flags, errorCodes, tag } = fixture<{
  modules: Record<string, string[]>;
  scripts: string[];
  commands: Record<string, string>;
  flags: Record<string, string[]>;
  errorCodes: Record<string, string[]>;
  tag: { dataset: DOMStringMap; options: object };
}>("names");

/** The changelog has the upgrade step. */
const REMOVED_SCRIPTS = ["@rivulet/sdk/rivulet-engine.js"];

const packages = join(import.meta.dirname, "../../packages");

for (const [path, names] of Object.entries(modules)) {
  test(`${path} exports every released name`, async () => {
    assert.deepEqual(missingFrom(Object.keys(await import(path)), names), []);
  });
}

test("the packages have the released scripts and commands", () => {
  for (const path of scripts.filter((one) => !REMOVED_SCRIPTS.includes(one)))
    assert.doesNotThrow(() => createRequire(import.meta.url).resolve(path));
  for (const [name, command] of Object.entries(commands)) {
    const { bin } = JSON.parse(readFileSync(join(packages, name, "package.json"), "utf8"));
    assert.ok(bin[command] && existsSync(join(packages, name, bin[command])), command);
  }
});

/** The reference says so. */
const NEVER_RAISED = ["range-not-satisfiable"];

// Types are gone from what was built, so a code that is only declared does not count.
test("the built packages still use every released error code", () => {
  for (const [name, codes] of Object.entries(errorCodes)) {
    const dist = join(packages, name, "dist");
    const built = filesIn(dist)
      .filter((file) => file.endsWith(".js"))
      .map((file) => readFileSync(join(dist, file), "utf8"))
      .join();
    assert.deepEqual(
      codes.filter((code) => !NEVER_RAISED.includes(code) && !built.includes(`"${code}"`)),
      [],
    );
  }
});

test("the released attributes of the script tag set the same options", () => {
  const options = { ...readScriptTag(tag.dataset), ...readSiteTag(tag.dataset) };
  assert.deepEqual(withoutAdditions(options, tag.options), tag.options);
});

for (const [command, released] of Object.entries(flags)) {
  test(`\`rivulet ${command}\` takes every released flag`, async () => {
    // The first wrong flag is reported, so the last one shows that the others were taken, and nothing is run.
    const { status, stderr } = await runCli([
      command,
      ...released.map((flag) => flag.replace(" ", "=")),
      "--the-last",
    ]);
    assert.match(stderr, /--the-last/);
    assert.equal(status, 2);
  });
}

test("`rivulet` takes the released flags that only print", async () => {
  for (const args of [["--version"], ["--help"], ["-h"], ["help"], ["get", "--help"], ["get", "-h"]])
    assert.equal((await runCli(args)).status, 0, args.join(" "));
});
