import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { ChainFolder } from "#sdk/cli/watch/chain-folder.ts";
import {
  chainId,
  KEPT_ENTRIES,
  readChainEntry,
  readChainField,
  splitChainEntries,
} from "#sdk/content/chain-entry.ts";
import { playlist, stage } from "#test/support/cli/watch-stage.ts";
import { resourceOf, STREAM } from "#test/support/client/sample.ts";
import { fullTest } from "#test/support/full.ts";

fullTest(
  "beside the manifest lie the newest links and an empty file for the next, which are never listed",
  async (t) => {
    const { put, look, manifest, output, restart } = stage(t);
    const names: string[] = [];
    for (let n = 0; n <= 20; n++) {
      names.push(`${n}.ts`);
      put(`${n}.ts`, `segment ${n}`);
      put("index.m3u8", playlist(names));
      await look(2000);
    }
    assert.deepEqual(await look(60_000).then(() => look(60_000)), names);
    const { key, number, folder } = readChainField(manifest().live?.chain) ?? assert.fail();
    assert.deepEqual([number, folder], [20, "rivulet.json.chain/"]);
    const after = (n: number) =>
      splitChainEntries(readFileSync(`${output}.chain/${chainId(key)}-${n}`)).flatMap(
        (link) => readChainEntry(STREAM, link).resources,
      );
    for (const n of [20, 19, 4]) assert.deepEqual(after(n), manifest().resources.slice(n + 1));
    assert.equal(readdirSync(`${output}.chain`).length, KEPT_ENTRIES + 1);
    restart();
    await look();
    assert.equal(readdirSync(`${output}.chain`).length, 1, "the earlier run's are removed");
  },
);

test("with two entries a second, full tails lead a viewer over the last 30 s", async (t) => {
  const { output } = stage(t);
  const chain = new ChainFolder(output, assert.fail);
  const file = await resourceOf("0.ts", Uint8Array.of(1));
  const live = { stream: STREAM };
  for (let n = 0; n <= 20; n++)
    await chain.publish({ base: undefined, live, resources: [{ ...file, firstPiece: n }] }, n * 500);
  const tailsOf = () => new Map(readdirSync(`${output}.chain`).map((name) => [Number(name.slice(17)), name]));
  const after = (n: number) =>
    splitChainEntries(readFileSync(`${output}.chain/${tailsOf().get(n)}`)).map(
      (link) => readChainEntry(STREAM, link).number,
    );
  assert.deepEqual([after(0).length, after(0).at(-1), after(16)], [16, 16, [17, 18, 19, 20]]);
  await chain.publish({ base: undefined, live, resources: [{ ...file, firstPiece: 21 }] }, 30_500);
  assert.equal(Math.min(...tailsOf().keys()), 2);
});

test("when the links cannot be written the manifest still is, with a warning", async (t) => {
  const files = { "rivulet.json.chain": "", "0.ts": "x", "index.m3u8": playlist(["0.ts"]) };
  const { look, reported } = stage(t, { files });
  assert.deepEqual(await look(), ["0.ts"]);
  assert.match(reported.join(), /cannot be written .* viewers reload the whole manifest/);
});

test("a link that fits no frame is left to the manifest, and only the chain's own files are removed", async (t) => {
  const { output } = stage(t);
  mkdirSync(join(`${output}.chain`, "mine"), { recursive: true });
  const chain = new ChainFolder(output, assert.fail);
  const small = await resourceOf("0.ts", Uint8Array.of(1));
  const huge = { ...small, firstPiece: 0, sizeBytes: 2 ** 27, hashes: new Uint8Array(2 ** 16) };
  for (const resources of [[], [huge]])
    await chain.publish({ base: undefined, live: { stream: STREAM }, resources }, 0);
  assert.match(readdirSync(`${output}.chain`).sort().join(), /^\w{16}-1,mine$/);
  await chain.remove();
  assert.deepEqual(readdirSync(`${output}.chain`), ["mine"]);
});
