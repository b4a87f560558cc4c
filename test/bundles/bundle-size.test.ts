import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";
import { root } from "../../scripts/root.mjs";

/*
 * What a page pays, compressed, as `npm run build` made it: all of a site's pages load the script, one tab loads the engine,
 * and a browser loads the worker once. A script may grow by a tenth; beyond that somebody has to look at what it grew by,
 * and to record its new size with `npm run build -- --record`.
 */

const folder = join(root, "packages/sdk/dist");
const recorded: Readonly<Record<string, number>> = JSON.parse(
  await readFile(join(root, "scripts/build/sizes.json"), "utf8"),
);
const EXTENSIONS = ["rivulet-chain.js", "rivulet-ipfs.js", "rivulet-network.js"];
const SCRIPTS = [
  ...EXTENSIONS,
  "rivulet.js",
  "rivulet-engine.js",
  "rivulet-sw.js",
  "rivulet-hls.js",
  "rivulet-videojs.js",
  "rivulet-native.js",
  "rivulet-panel.js",
  "rivulet-share-worker.js",
  "rivulet-room.js",
  "rivulet-call.js",
];

for (const name of SCRIPTS)
  test(`${name} is at most a tenth larger than when its size was recorded`, async (t) => {
    const last = recorded[`packages/sdk/dist/${name}`];
    assert.ok(last !== undefined, "Its size is not recorded.");
    const { length } = gzipSync(await readFile(join(folder, name)), { level: 9 });
    t.diagnostic(`${length} bytes compressed; recorded: ${last}`);
    assert.ok(length <= last * 1.1, `It has ${length} bytes; ${last} were recorded.`);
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
  ["rivulet-room.js", 35_000, () => readFile(join(folder, "rivulet-room.js"))],
  // The same code: esbuild alone minifies 5 % worse than the script's build.
  ["all of @rivulet/sdk/room in a user's minified bundle", 36_500, bundledRoom],
] as const)
  test(`${name} has at most ${limit} bytes compressed, whatever is recorded`, async (t) => {
    const { length } = gzipSync(await read(), { level: 9 });
    t.diagnostic(`${length} bytes compressed`);
    assert.ok(length <= limit, `It has ${length} bytes.`);
  });

test("the script names those that it loads by their contents, so that no cache mixes two releases", async () => {
  const code = await readFile(join(folder, "rivulet.js"), "utf8");
  for (const name of ["rivulet-engine.js", "rivulet-native.js", "rivulet-panel.js", ...EXTENSIONS]) {
    const hash = await crypto.subtle.digest("SHA-256", await readFile(join(folder, name)));
    const version = Buffer.from(hash).toString("hex").slice(0, 12);
    assert.ok(code.includes(`"${name}?${version}"`), name);
  }
});

test("a bundle of @rivulet/sdk/lazy leaves the extensions to later, and has the same exports", async (t) => {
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
  assert.deepEqual([whole.later, lazy.later, lazy.exports], [0, EXTENSIONS.length, whole.exports]);
  assert.ok(whole.bytes - lazy.bytes > 20_000, "the extensions have more than 20 kB");
});
