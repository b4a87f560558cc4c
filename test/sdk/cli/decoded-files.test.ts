import assert from "node:assert/strict";
import { realpathSync } from "node:fs";
import { test } from "node:test";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";
import { buildManifest } from "#sdk/cli/manifest-builder.ts";
import { SeededFolder } from "#sdk/cli/seeded-folder.ts";
import { decodedUrl, storedUrl } from "#sdk/content/decoded-files.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { parseManifest } from "#sdk/content/manifest.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { bytesOf } from "#test/support/client/sample.ts";

const PLAIN = bytesOf(200_000);
const GZIP = gzipSync(PLAIN);
const BROTLI = brotliCompressSync(PLAIN, { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } });

test("a file that is stored compressed is listed in both forms, and a seeder has both", async (t) => {
  const directory = realpathSync(
    plant(t, {
      ...{ "game.wasm.br": BROTLI, "game.data.gz": GZIP, "old.unityweb": GZIP },
      ...{
        plain: PLAIN,
        "plain.gz": GZIP,
        "source.tar.gz": GZIP,
        "cut.gz": GZIP.subarray(0, 100_000),
        "other.br": PLAIN,
      },
    }),
  );
  const built = await buildManifest({ directory });
  const manifest = parseManifest(built.text);
  const decoded = manifest.resources.filter(({ path }) => path.endsWith("/.decoded"));
  const plain = manifest.resources.find(({ path }) => path === "plain");
  assert.deepEqual(decoded, [
    { ...plain, path: "game.data.gz/.decoded" },
    { ...plain, path: "game.wasm.br/.decoded", mediaType: "application/wasm" },
    { ...plain, path: "old.unityweb/.decoded" },
  ]);
  assert.equal(built.files, 8);

  const folder = new SeededFolder(directory, new Geometry(manifest));
  t.after(() => folder.close());
  assert.deepEqual((await folder.verify(false)).different, []);
});

test("the decoded form's URL keeps the query", () => {
  const stored = "https://site.example/game.br?from=/.decoded";
  assert.equal(decodedUrl(stored), "https://site.example/game.br/.decoded?from=/.decoded");
  assert.deepEqual([storedUrl(decodedUrl(stored)), storedUrl(stored)], [stored, stored]);
});
