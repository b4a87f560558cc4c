import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { build } from "esbuild";
import { parse } from "jsonc-parser";
import { fullTest } from "#test/support/full.ts";
import { root } from "../../scripts/root.ts";
import { brokenRules } from "./rules.ts";
import { readSourceTree } from "./source-tree.ts";

const files = readSourceTree(root);

test("imports run downward, without circles, through the published doors", () => {
  assert.deepEqual(brokenRules(files), []);
});

fullTest("the scanner sees at least every import that esbuild sees", async () => {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: files.map((file) => file.path),
    // Nothing is followed and nothing bundled: only each file's own imports are wanted.
    plugins: [
      {
        name: "leave-imports",
        setup: (setup) => setup.onResolve({ filter: /.*/, namespace: "file" }, onResolve),
      },
    ],
    bundle: true,
    write: false,
    metafile: true,
    format: "esm",
    outdir: "nowhere",
    logLevel: "silent",
  });
  for (const file of files) {
    const scanned = file.imports.map((found) => found.specifier);
    const seen = metafile.inputs[file.path]?.imports ?? [];
    for (const { path } of seen) assert.ok(scanned.includes(path), `${file.path} imports ${path}`);
  }
  assert.ok(Object.values(metafile.inputs).some((input) => input.imports.length > 0));
});

function onResolve({ path, kind }: { path: string; kind: string }) {
  return kind === "entry-point" ? undefined : { path, external: true };
}

test("what is pure is compiled without the DOM's and Node's types", () => {
  const config = JSON.parse(readFileSync(`${root}/packages/sdk/tsconfig.pure.json`, "utf8"));
  assert.deepEqual(config.compilerOptions, { lib: ["ES2021", "ES2022.Error"], types: [] });
  assert.deepEqual(config.include, [
    "src/base",
    "src/protocol",
    "src/content",
    "src/share/format",
    "src/engine",
    "src/overlay",
  ]);
  const stage = readFileSync(`${root}/scripts/typecheck.ts`, "utf8");
  assert.ok(stage.includes("packages/sdk/tsconfig.pure.json"));
});

test("what runs in browsers is compiled without the built-ins that Chromium 85 lacks", () => {
  const config = parse(readFileSync(`${root}/tsconfig.pages.json`, "utf8"));
  assert.deepEqual(config.compilerOptions.lib, ["ES2021", "ES2022.Error", "ES2022.Intl", "DOM"]);
  assert.ok(readFileSync(`${root}/scripts/typecheck.ts`, "utf8").includes("tsconfig.pages.json"));
});
