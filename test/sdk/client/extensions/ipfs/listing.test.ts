import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import type { ImporterOptions } from "ipfs-unixfs-importer";
import { fixedSize } from "ipfs-unixfs-importer/chunker";
import { balanced, trickle } from "ipfs-unixfs-importer/layout";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import { type Cid, FILE, FOLDER, formatCid, SYMLINK } from "#sdk/client/extensions/ipfs/blocks.ts";
import { checkCid, manifestOf } from "#sdk/client/extensions/ipfs/listing.ts";
import { formatManifest, type Manifest, parseManifest } from "#sdk/content/manifest.ts";
import { sha256 } from "#sdk/platform/node/peer-platform.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { CHUNK_BYTES, type Imported, importToIpfs } from "#test/support/ipfs.ts";

const FILM = bytesOf(2 * MIB + 77, 3);
const chunker = fixedSize({ chunkSize: CHUNK_BYTES });
const hex = (bytes: Uint8Array | string): string => createHash("sha256").update(bytes).digest("hex");

async function list({ cid, blocks }: Imported): Promise<Manifest> {
  const block = async (one: Cid) =>
    blocks.get(formatCid(one)) ?? Promise.reject(new RivuletError("origin-failed", one));
  return manifestOf(checkCid(cid), { block, hasher: sha256 });
}

for (const [name, options, pieceBytes] of [
  ["the importer's defaults", {}, 256 * KIB],
  ["the profile of 2025", { profile: "unixfs-v1-2025" }, MIB],
  ["a deep tree", { chunker, layout: balanced({ maxChildrenPerNode: 3 }) }, CHUNK_BYTES],
  ["a trickle tree", { chunker, layout: trickle({ maxChildrenPerNode: 3 }) }, CHUNK_BYTES],
] satisfies [string, ImporterOptions, number][])
  test(`with ${name}, a file's pieces are listed in order without fetching a leaf`, async () => {
    const { cid, blocks } = await importToIpfs(FILM, options);
    const { resources } = await list({
      cid,
      blocks: new Map([...blocks].filter(([one]) => one.startsWith("bafy"))),
    });
    let hashes = "";
    for (let at = 0; at < FILM.length; at += pieceBytes) hashes += hex(FILM.subarray(at, at + pieceBytes));
    assert.deepEqual(
      resources.map((one) => [
        one.path,
        one.sizeBytes,
        one.pieceBytes,
        Buffer.from(one.hashes).toString("hex"),
      ]),
      [[cid, FILM.length, pieceBytes, hashes]],
    );
  });

test("nested folders give a manifest whose bytes never change, since their hash names the swarm", async () => {
  const files = { "a/b/ü #?.mp4": FILM, "%2e%2e": bytesOf(5), "c:d.png": bytesOf(70_000), empty: bytesOf(0) };
  const text = formatManifest(await list(await importToIpfs(files, {})));
  assert.deepEqual(
    parseManifest(text).resources.map(({ path, sizeBytes, mediaType }) => [path, sizeBytes, mediaType]),
    [
      ["%252e%252e", 5, undefined],
      ["a/b/%C3%BC%20%23%3F.mp4", FILM.length, "video/mp4"],
      ["c%3Ad.png", 70_000, "image/png"],
      ["empty", 0, undefined],
    ],
  );
  assert.equal(hex(text), "4c152bc2d6df89245596cb9d0e29c6f7b0e7cc6389ae4d97a1037af264e041ce");
});

for (const [name, options, why] of [
  ["a CID of version 0", { profile: "unixfs-v0-2015" }, /version 0/],
  ["wrapped leaves", { rawLeaves: false }, /film has wrapped leaves/],
  ["chunks of an odd size", { chunker: fixedSize({ chunkSize: 100_000 }) }, /power of two/],
  ["small chunks", { chunker: fixedSize({ chunkSize: 32 * KIB }) }, /power of two/],
  ["a sharded folder", { shardSplitThresholdBytes: 1 }, /HAMT/],
] satisfies [string, ImporterOptions, RegExp][])
  test(`the error for ${name} says how to import again`, async () => {
    const listing = list(await importToIpfs({ film: FILM }, options));
    await assert.rejects(listing, { name: "RivuletError", message: why });
    await assert.rejects(listing, /ipfs add -r --cid-version=1/);
  });

// What no importer makes is written by hand.
const made = new Map<string, Uint8Array>();
const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))];
const field = (number: number, bytes: Uint8Array): Buffer =>
  Buffer.concat([Buffer.from([number * 8 + 2, ...varint(bytes.length)]), bytes]);
const LEAF = `01551220${hex("x")}` as Cid;
type Link = readonly [cid: Cid, name: string | Uint8Array, sizeBytes?: number];

function put(block: Uint8Array): Cid {
  const cid = `01701220${hex(block)}` as Cid;
  made.set(formatCid(cid), block);
  return cid;
}

function node(type: number, links: readonly Link[]): Cid {
  const encoded = links.map(([cid, name]) =>
    field(
      2,
      Buffer.concat([field(1, Buffer.from(cid, "hex")), field(2, Buffer.from(name)), Buffer.of(24, 1)]),
    ),
  );
  const sizes = links.flatMap(([, , sizeBytes]) => (sizeBytes ? [32, ...varint(sizeBytes)] : []));
  return put(Buffer.concat([...encoded, field(1, Buffer.from([8, type, ...sizes]))]));
}

const listMade = (root: Cid): Promise<Manifest> => list({ cid: formatCid(root), blocks: made });
const many = (count: number, cid: Cid, sizeBytes = 0): Link[] =>
  Array.from({ length: count }, (_, at) => [cid, String(at), sizeBytes]);
const nested = (levels: number, width: number): Cid =>
  levels === 0 ? LEAF : node(FOLDER, many(width, nested(levels - 1, width)));

test("names that lead elsewhere, are too long, are not Unicode or stand twice are refused", async () => {
  for (const name of ["", ".", "..", "a/b", "..\\b", "a\0", "n".repeat(3000), Uint8Array.of(255), "good"])
    await assert.rejects(
      listMade(
        node(FOLDER, [
          [LEAF, "good"],
          [LEAF, name],
        ]),
      ),
      { code: "manifest-malformed" },
    );
});

test("a symbolic link is left out", async () => {
  const { resources } = await listMade(
    node(FOLDER, [
      [LEAF, "file"],
      [node(SYMLINK, []), "link"],
    ]),
  );
  assert.deepEqual(
    resources.map(({ path }) => path),
    ["file"],
  );
});

test("a file is refused whose sizes lie, or which holds a folder or a foreign CID", async () => {
  for (const [links, why] of [
    [many(2, node(FILE, many(2, LEAF, CHUNK_BYTES)), CHUNK_BYTES), /do not add up/],
    [many(2, LEAF), /do not add up/],
    [many(1, LEAF, 2 ** 60), /power of two/],
    [many(1, nested(1, 1), 1), /neither a file/],
    [many(1, `1220${hex("x")}` as Cid, 1), /not of version 1/],
  ] as const)
    await assert.rejects(listMade(node(FILE, links)), why);
});

test("a few blocks that describe endless files reach each limit", async () => {
  const wide = node(FILE, many(1000, LEAF, CHUNK_BYTES));
  for (const [root, message] of [
    [nested(70, 1), /64 levels/],
    [nested(40, 2), /20000 nodes/],
    [nested(3, 1000), /100000 names/],
    [node(FOLDER, many(1000, wide)), /\d links/],
    [node(FOLDER, [[nested(2, 200), "n".repeat(2000)]]), /bytes of nodes/],
  ] as const)
    await assert.rejects(listMade(root), { code: "manifest-too-large", message });
});

test("a node that is cut or changed at any byte gives a valid manifest or a RivuletError", async () => {
  for (const root of [nested(1, 3), node(FILE, many(3, LEAF, CHUNK_BYTES))]) {
    const block = made.get(formatCid(root)) as Uint8Array;
    for (let at = 0; at < block.length; at++)
      for (const changed of [
        block.subarray(0, at),
        ...[0, 47, 255].map((to) => block.map((byte, i) => (i === at ? to : byte))),
      ])
        await listMade(put(changed)).then(
          (manifest) => parseManifest(formatManifest(manifest)),
          (error: unknown) => assert.ok(error instanceof RivuletError, String(error)),
        );
  }
});
