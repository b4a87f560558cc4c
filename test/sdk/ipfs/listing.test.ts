import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { ImporterOptions } from "ipfs-unixfs-importer";
import { fixedSize } from "ipfs-unixfs-importer/chunker";
import { balanced, trickle } from "ipfs-unixfs-importer/layout";
import { base36 } from "multiformats/bases/base36";
import { CID } from "multiformats/cid";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { formatManifest, type Manifest, parseManifest } from "#sdk/content/manifest.ts";
import { matchesPiece } from "#sdk/content/piece-hash.ts";
import { checkAddress } from "#sdk/ipfs/address.ts";
import { Blocks } from "#sdk/ipfs/blocks.ts";
import { Gateways } from "#sdk/ipfs/gateways.ts";
import { manifestOf } from "#sdk/ipfs/listing.ts";
import { sha256 } from "#sdk/platform/node/sha256.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { fullTest } from "#test/support/full.ts";
import { CHUNK_BYTES, type Imported, importToIpfs, V0 } from "#test/support/ipfs.ts";
import { Dag, FILE, FOLDER, type Link, SHARD } from "#test/support/ipfs-dag.ts";

const FILM = bytesOf(2 * MIB + 77, 3);
const CHANGED = FILM.map((byte, at) => byte ^ Number(at === MIB));
const chunker = fixedSize({ chunkSize: CHUNK_BYTES });
const hex = (bytes: Uint8Array | string): string => createHash("sha256").update(bytes).digest("hex");
const pathsIn = ({ resources }: Manifest): string[] => resources.map(({ path }) => path);

/** `delay`: awaited before each block. */
async function list(
  { cid, blocks }: Imported,
  delay?: () => Promise<void>,
): Promise<Manifest & { loadedBytes: number }> {
  let loadedBytes = 0;
  const source = new Blocks({
    async block(one) {
      await delay?.();
      const block = blocks.get(String(one));
      if (!block) throw new RivuletError("origin-failed", String(one));
      loadedBytes += block.length;
      return block;
    },
  });
  const load = (one: CID) => source.node(one);
  const manifest = await manifestOf(checkAddress(cid), { load, hasher: sha256, problem: assert.ifError });
  return { ...parseManifest(formatManifest(manifest)), loadedBytes };
}

/** The listed files whose pieces all verify. */
async function verified(manifest: Manifest, files: Readonly<Record<string, Uint8Array>>): Promise<string[]> {
  const geometry = new Geometry(manifest);
  const good = new Set(
    manifest.resources.flatMap((one) => (files[one.path]?.length === one.sizeBytes ? one.path : [])),
  );
  for (let piece = 0; piece < geometry.end; piece++) {
    const { resource, offset, length } = geometry.locate(piece);
    const { path } = geometry.resource(resource);
    const bytes = files[path]?.subarray(offset, offset + length) ?? new Uint8Array();
    if (!(await matchesPiece(bytes, { geometry, piece }, sha256))) good.delete(path);
  }
  return [...good];
}

const deep = { chunker, layout: balanced({ maxChildrenPerNode: 4 }) };
const trickled = { chunker, layout: trickle({ maxChildrenPerNode: 3 }) };
for (const [name, options, pieceBytes] of [
  ["the importer's defaults", {}, 256 * KIB],
  ["the profile of 2025", { profile: "unixfs-v1-2025" }, MIB],
  ["a deep tree", deep, CHUNK_BYTES],
  ["a trickle tree", trickled, CHUNK_BYTES],
  ["the defaults of `ipfs add`", V0, 256 * KIB],
  ["dag-pb leaves in a deep tree", { ...deep, rawLeaves: false }, CHUNK_BYTES],
  ["dag-pb leaves of the type Raw", { ...V0, ...trickled, leafType: "raw" }, CHUNK_BYTES],
] satisfies [string, ImporterOptions, number][])
  test(`with ${name}, a file's pieces are listed in order without fetching a leaf`, async () => {
    const imported = await importToIpfs(FILM, options);
    const manifest = await list(imported);
    assert.deepEqual(await verified(manifest, { [imported.cid]: FILM }), [imported.cid]);
    assert.deepEqual(await verified(manifest, { [imported.cid]: CHANGED }), []);
    assert.equal(manifest.resources[0]?.pieceBytes, pieceBytes);
    assert.ok(manifest.loadedBytes < 4 * KIB, `${manifest.loadedBytes} bytes`);
  });

test("nested folders give a manifest whose bytes never change, since their hash names the swarm", async () => {
  const recorded = (length: number, seed = 1) => {
    const random = seededRandom(seed);
    return new Uint8Array(length).map(() => random.below(256));
  };
  const files = {
    "a/b/ü #?.mp4": recorded(2 * MIB + 77, 3),
    "%2e%2e": recorded(5),
    "c:d.png": recorded(70_000),
    empty: recorded(0),
  };
  const manifest = await list(await importToIpfs(files, {}));
  assert.deepEqual(
    manifest.resources.map(({ path, sizeBytes, mediaType }) => [path, sizeBytes, mediaType]),
    [
      ["%252e%252e", 5, undefined],
      ["a/b/%C3%BC%20%23%3F.mp4", FILM.length, "video/mp4"],
      ["c%3Ad.png", 70_000, "image/png"],
      ["empty", 0, undefined],
    ],
  );
  assert.equal(
    hex(formatManifest(manifest)),
    "4c152bc2d6df89245596cb9d0e29c6f7b0e7cc6389ae4d97a1037af264e041ce",
  );
  assert.equal(
    hex(formatManifest(await list(await importToIpfs(files, V0)))),
    "89e8518fc1309f32b20d901d3bacc05a7019bebfd2499b32b2df08e47053c6ae",
  );
});

test("a small folder that is named like a file, and a name with a byte order mark, are listed as in 0.2.0", async () => {
  const files = { "lib.js/a.js": bytesOf(5), "\ufeffb.bin": bytesOf(CHUNK_BYTES + 1) };
  assert.deepEqual(pathsIn(await list(await importToIpfs(files))), ["%EF%BB%BFb.bin", "lib.js/a.js"]);
});

test("a file of dag-pb leaves has no `pieces`", async () => {
  const text = formatManifest(await list(await importToIpfs(FILM, V0)));
  assert.equal(JSON.parse(text).resources[0].pieces, undefined);
  assert.throws(() => parseManifest(text.replace('"cidVersion":0', '"cidVersion":2')), /cidVersion must be/);
});

test("the small files of a default `ipfs add` are listed without being downloaded, in small folders too", async () => {
  const sizes = [1, 121, 122, 127, 128, 16_375, 16_376, 16_383, 16_384, 200_000, 256 * KIB, 256 * KIB + 1];
  const files = {
    ...Object.fromEntries(sizes.map((size) => [`${size}.jpg`, bytesOf(size)])),
    "icons/v1.2/a.png": bytesOf(9000),
    "empty.txt": bytesOf(0),
    LICENSE: bytesOf(100),
  };
  const manifest = await list(await importToIpfs(files, V0));
  assert.deepEqual(await verified(manifest, files), Object.keys(files).sort());
  assert.ok(manifest.loadedBytes < 2 * KIB, `${manifest.loadedBytes} bytes`);
});

test("of many files without an extension only the first are downloaded, whichever block comes first", async () => {
  const files = Object.fromEntries(Array.from({ length: 40 }, (_, at) => [at, bytesOf(100_000 + at)]));
  const imported = await importToIpfs({ ...files, "1a/x": bytesOf(1), "16a/x": bytesOf(2) }, V0);
  const texts = new Set<string>();
  for (const seed of [1, 2, 3]) {
    const random = seededRandom(seed);
    const manifest = await list(imported, async () => {
      while (random.next() < 0.9) await setImmediate();
    });
    assert.equal((await verified(manifest, files)).length, 40);
    assert.ok(manifest.loadedBytes < 810_000, `${manifest.loadedBytes} bytes`);
    texts.add(formatManifest(manifest));
  }
  assert.equal(texts.size, 1);
});

test("each spelling of a CID gives the same manifest", async () => {
  for (const options of [V0, {}]) {
    const { cid, blocks } = await importToIpfs({ "film.mp4": FILM }, options);
    const v1 = CID.parse(cid).toV1();
    const all = new Map([...blocks, [String(v1), blocks.get(cid) as Uint8Array]]);
    const expected = formatManifest(await list({ cid, blocks }));
    for (const spelled of [String(v1).toUpperCase(), `/ipfs/${v1.toString(base36)}`, `ipfs://${v1}/`])
      assert.equal(formatManifest(await list({ cid: spelled, blocks: all })), expected);
  }
});

test("a path makes a subfolder or a file the manifest, and nothing beside it is read", async () => {
  const dag = new Dag();
  const inner = dag.adopt(await importToIpfs({ "film.mp4": FILM, "c/d.txt": bytesOf(3) }, V0));
  const root = dag.folder({ "a b": inner, absent: new Dag().folder({}) }, { form: "v0" });
  const at = (path: string) => list({ cid: `${root}/${path}`, blocks: dag.blocks });
  const [folder, file] = [await at("a b/"), await at("a%20b/c/../film.mp4")];
  assert.deepEqual([folder.base, pathsIn(folder)], [`ipfs://${root}/a%20b/`, ["c/d.txt", "film.mp4"]]);
  assert.deepEqual([file.base, pathsIn(file)], [folder.base, ["film.mp4"]]);
  await assert.rejects(at("none"), { code: "bad-option", message: /none is no file or folder/ });
});

test("a sharded folder of several levels is listed like any other", async () => {
  const files = Object.fromEntries(Array.from({ length: 200 }, (_, at) => [`d/${at}.txt`, bytesOf(at + 1)]));
  for (const shardFanoutBits of [3, 8, 10]) {
    const imported = await importToIpfs(files, { ...V0, shardSplitThresholdBytes: 1, shardFanoutBits });
    assert.deepEqual(await verified(await list(imported), files), Object.keys(files).sort());
  }
});

const dag = new Dag();
const LEAF = dag.raw("x");
const many = (count: number, to: CID, size?: number): Link[] =>
  Array.from({ length: count }, (_, at) => ({ to, name: String(at), tsize: 1, ...(size && { size }) }));
const nested = (levels: number, width: number): CID =>
  levels === 0 ? LEAF : dag.node(FOLDER, many(width, nested(levels - 1, width)));
const beside = async (odd: Link): ReturnType<typeof list> =>
  list(dag.at(dag.node(FOLDER, [{ to: LEAF, name: "good", tsize: 1 }, odd])));

test("a name that leads elsewhere, is too long, is not Unicode or stands twice costs only itself", async () => {
  for (const name of ["", ".", "..", "a/b", "..\\b", "a\0", "n".repeat(3000), Uint8Array.of(255), "good"]) {
    const { resources } = await beside({ to: dag.raw("odd"), name, tsize: 3 });
    assert.deepEqual(
      resources.map(({ path, sizeBytes }) => [path, sizeBytes]),
      [["good", 1]],
    );
  }
});

test("an entry that is invalid, or that peers cannot exchange, costs only itself and none of its leaves", async () => {
  const imported = async (options: ImporterOptions) => dag.adopt(await importToIpfs(FILM, options));
  for (const to of [
    dag.symlink("good"),
    dag.raw("inlined", "inlined"),
    dag.put(Buffer.from("{}"), 0x0200),
    dag.put(Buffer.from("no protobuf")),
    Buffer.from("no CID"),
    dag.node(FILE, many(2, dag.node(FILE, many(2, LEAF, CHUNK_BYTES)), CHUNK_BYTES)),
    dag.node(FILE, many(2, LEAF)),
    dag.node(FILE, many(1, LEAF, 2 ** 60)),
    dag.node(FILE, many(1, nested(1, 1), 1)),
    dag.node(FILE, many(1, LEAF, 1), { data: "before" }),
    dag.node(FILE, many(1000, dag.node(FILE, many(300, LEAF, CHUNK_BYTES)), 300 * CHUNK_BYTES)),
    dag.node(SHARD, [{ to: LEAF, name: "0not-in-its-bucket", tsize: 1 }], { more: [48, 16] }),
    dag.node(SHARD, [], { more: [48, 7] }),
    await imported({ chunker: fixedSize({ chunkSize: 100_000 }) }),
    await imported({ ...V0, chunker: fixedSize({ chunkSize: 32 * KIB }) }),
  ]) {
    const manifest = await beside({ to, name: "odd" });
    assert.deepEqual(pathsIn(manifest), ["good"]);
    assert.ok(manifest.loadedBytes < 90 * KIB, `${manifest.loadedBytes} bytes`);
  }
});

test("an entry that no gateway finds is left out and reported, but a failing gateway gives no manifest", async () => {
  const absent = new Dag().folder({});
  const root = dag.folder({ good: LEAF, absent });
  const problems: string[] = [];
  const listWith = (status: number) => {
    const fetch = async (url: string) => {
      const block = dag.blocks.get(/ipfs\/(\w+)/.exec(url)?.[1] ?? "");
      return new Response(block && Buffer.from(block), { status: block ? 200 : status });
    };
    const parts = { hasher: sha256, problem: ({ message }: Error) => problems.push(message) };
    const blocks = new Blocks(new Gateways({ ...parts, urls: ["g"], fetch }));
    return manifestOf({ cid: root, segments: [] }, { ...parts, load: (cid) => blocks.node(cid) });
  };
  const [manifest] = await Promise.all([listWith(404), assert.rejects(listWith(502), /HTTP 502/)]);
  assert.deepEqual(pathsIn(manifest), ["good"]);
  assert.match(problems.join("\n"), /^ipfs:\S+\/absent is left out .* HTTP 404\.$/);
});

fullTest("a few blocks that describe endless files reach each limit", async () => {
  const wide = dag.node(FILE, many(1000, LEAF, 1));
  let shard = dag.node(SHARD, [], { more: [48, 8] });
  for (let level = 0; level < 20; level++) shard = dag.node(SHARD, many(8, shard), { more: [48, 8] });
  const cases = [
    [nested(40, 2), /20000 nodes/],
    [nested(3, 1000), /100000 names/],
    [dag.node(FOLDER, many(1000, wide)), /\d links/],
    [dag.folder({ ["n".repeat(2000)]: nested(2, 200) }), /bytes of nodes/],
    [shard, /20000 nodes/],
  ] as const;
  for (const [root, message] of cases)
    await assert.rejects(list(dag.at(root)), { code: "manifest-too-large", message });
});

fullTest("a node that is cut or changed at any byte gives a valid manifest or a RivuletError", async () => {
  const shard = dag.node(SHARD, [{ to: LEAF, name: "0a" }], { more: [48, 8] });
  for (const root of [nested(1, 3), dag.node(FILE, many(3, LEAF, CHUNK_BYTES)), shard]) {
    const block = dag.blocks.get(String(root)) as Uint8Array;
    for (let at = 0; at < block.length; at++)
      for (const changed of [
        block.subarray(0, at),
        ...[0, 47, 255].map((to) => block.map((byte, i) => (i === at ? to : byte))),
      ])
        await list(dag.at(dag.put(changed))).catch((error: unknown) => {
          assert.ok(error instanceof RivuletError, String(error));
          assert.doesNotMatch(error.message, /^Malformed manifest/);
        });
  }
});
