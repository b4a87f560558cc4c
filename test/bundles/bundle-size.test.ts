import assert from "node:assert/strict";
import { isAscii } from "node:buffer";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";
import { VISITS } from "#test/support/pages/visits.ts";
import { root } from "../../scripts/root.ts";

/*
 * Gzipped bytes, as `npm run build` made them. CONTRIBUTING.md says who may use a budget's margin.
 * e2e/site/presence.test.ts checks that a visit loads just the scripts that are listed for it.
 */

const folder = join(root, "packages/sdk/dist");

for (const [visit, { scripts, budget }] of Object.entries(VISITS))
  test(`the visit "${visit}" downloads at most ${budget} bytes`, async (t) => {
    let bytes = 0;
    for (const file of scripts) bytes += gzipSync(await readFile(join(folder, file)), { level: 9 }).length;
    t.diagnostic(`${bytes} bytes compressed`);
    assert.ok(bytes <= budget, `There are ${bytes} bytes.`);
  });

test("the build writes at most 27 scripts", async () => {
  const scripts = (await readdir(folder)).filter((name) => /^rivulet.*\.js$/.test(name));
  assert.ok(scripts.length <= 27, scripts.join(", "));
});

test("the scripts for tags are ASCII, so that they work on a page of any encoding", async () => {
  for (const name of ["", "-hls", "-videojs", "-early", "-room", "-call", "-share"])
    assert.ok(isAscii(await readFile(join(folder, `rivulet${name}.js`))), `rivulet${name}.js`);
});

/** What a feature adds to a visit. */
const BUDGETS = {
  sw: 26_950,
  early: 7_950,
  stored: 7_400,
  watched: 10_500,
  videojs: 5_600,
  native: 6_450,
  chain: 7_900,
  ipfs: 28_700,
  network: 22_500,
  share: 157_800,
  "share-worker": 5_750,
  call: 9_400,
};

for (const [name, budget] of Object.entries(BUDGETS))
  test(`rivulet-${name}.js has at most ${budget} bytes`, async (t) => {
    const { length } = gzipSync(await readFile(join(folder, `rivulet-${name}.js`)), { level: 9 });
    t.diagnostic(`${length} bytes compressed`);
    assert.ok(length <= budget, `There are ${length} bytes.`);
  });

async function bundledRoom(): Promise<Uint8Array> {
  const stdin = { contents: 'export * from "@rivulet/sdk/room";', resolveDir: root };
  const { outputFiles } = await build({
    stdin,
    bundle: true,
    minify: true,
    format: "esm",
    write: false,
    logLevel: "error",
  });
  return Buffer.concat(outputFiles.map(({ contents }) => contents));
}

for (const [name, limit, read] of [
  ["rivulet-room.js", 35_100, () => readFile(join(folder, "rivulet-room.js"))],
  // The same code: esbuild alone minifies 5 % worse than the script's build.
  ["all of @rivulet/sdk/room in a user's minified bundle", 37_100, bundledRoom],
] as const)
  test(`${name} has at most ${limit} bytes compressed`, async (t) => {
    const { length } = gzipSync(await read(), { level: 9 });
    t.diagnostic(`${length} bytes compressed`);
    assert.ok(length <= limit, `It has ${length} bytes.`);
  });

test("rivulet.js has the hash of each script that it may load", async () => {
  const loader = await readFile(join(folder, "rivulet.js"), "utf8");
  const standalone = /^(hls|videojs|early|sw|room|call|share|share-worker|app)$/;
  const names = (await readdir(folder)).flatMap((file) => /^rivulet-(.*)\.js$/.exec(file)?.[1] ?? []);
  assert.ok(names.includes("core"));
  for (const name of names.filter((one) => !standalone.test(one))) {
    const hash = await crypto.subtle.digest("SHA-256", await readFile(join(folder, `rivulet-${name}.js`)));
    assert.ok(loader.includes(Buffer.from(hash).toString("base64")), name);
  }
});

test("a bundle of @rivulet/sdk/lazy leaves the engine to later, and has all exports of @rivulet/sdk", async (t) => {
  const bundled = async (name: string) => {
    const { outputFiles, metafile } = await build({
      stdin: { contents: `export * from "${name}";`, resolveDir: root },
      bundle: true,
      minify: true,
      format: "esm",
      write: false,
      metafile: true,
      logLevel: "error",
      plugins: [
        {
          name: "later",
          setup: (one) =>
            one.onResolve({ filter: /./ }, ({ kind }) =>
              kind === "dynamic-import" ? { external: true } : null,
            ),
        },
      ],
    });
    const [output] = Object.values(metafile.outputs);
    return {
      bytes: gzipSync(outputFiles[0]?.contents ?? "", { level: 9 }).length,
      exports: output?.exports,
      later: output?.imports.length,
    };
  };
  const [whole, lazy] = [await bundled("@rivulet/sdk"), await bundled("@rivulet/sdk/lazy")];
  t.diagnostic(`${lazy.bytes} instead of ${whole.bytes} bytes compressed`);
  assert.deepEqual([whole.later, lazy.exports], [0, whole.exports]);
  assert.ok(lazy.bytes * 10 < whole.bytes);
});

test("a bundle of @rivulet/sdk has the panel only if it imports it", async () => {
  const hasPanel = async (names: string) => {
    const stdin = { contents: `export { ${names} } from "@rivulet/sdk";`, resolveDir: root };
    const { outputFiles } = await build({ stdin, bundle: true, format: "esm", write: false });
    return outputFiles[0]?.text.includes("Rivulet-Statistik");
  };
  assert.deepEqual([await hasPanel("Rivulet"), await hasPanel("Rivulet, panel")], [false, true]);
});
