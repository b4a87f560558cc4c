import assert from "node:assert/strict";
import { test } from "node:test";
import { loadManifestIndex, type ManifestIndex } from "#sdk/client/manifest/manifest-index.ts";
import { loadManifest } from "#sdk/client/manifest/manifest-loader.ts";
import { formatManifest, type Manifest } from "#sdk/content/manifest.ts";
import {
  BASE,
  bytesOf,
  liveManifestOf,
  manifestIndexOf,
  PIECE_BYTES,
  STREAM,
  sha256,
} from "../../../support/client/sample.ts";

const EMPTY = new Uint8Array();
const ONE = bytesOf(PIECE_BYTES);
const MANIFEST_URL = `${BASE}rivulet.json`;
const [FIRST, SECOND] = [`${BASE}0.ts`, `${BASE}1.ts`];

function fileOf(manifest: Manifest) {
  return { url: MANIFEST_URL, hasher: sha256, fetch: async () => new Response(formatManifest(manifest)) };
}

async function liveIndex(): Promise<ManifestIndex> {
  return loadManifestIndex(fileOf(await liveManifestOf({ "0.ts": ONE, "1.ts": ONE })));
}

test("media is found with the signature of a CDN, and a file is not", async () => {
  const listed = await manifestIndexOf({ "0.ts": EMPTY });
  for (const query of [
    "token=alice",
    "token=a&token_path=%2F&expires=1",
    "Expires=1&Signature=a~b&Key-Pair-Id=K",
    "X-Amz-Algorithm=A&X-Amz-Credential=a%2Fb&X-Amz-Date=1&X-Amz-Expires=9&X-Amz-SignedHeaders=host&X-Amz-Signature=f",
    "sv=2024&sr=b&sp=r&st=1&se=2&sig=a%3D",
    "hdnts=exp=1~acl=/*~hmac=f",
    "md5=a&expires=1",
  ])
    assert.deepEqual(
      [listed.findMedia(`${FIRST}?${query}`), listed.find(`${FIRST}?${query}`)],
      [0, undefined],
      query,
    );
});

test("any other parameter may select other media, also beside a signature", async () => {
  const listed = await manifestIndexOf({ "0.ts": EMPTY });
  for (const query of [
    "ad=2",
    "quality=low",
    "v=2",
    "st=30",
    "md5=a",
    "token=a&ad=2",
    "token=a&st=30",
    "Signature=a&versionId=3",
  ])
    assert.equal(listed.findMedia(`${FIRST}?${query}`), undefined, query);
});

test("a query that the manifest lists is found with it, before what only has the path", async () => {
  const listed = await manifestIndexOf({ "0.ts": EMPTY, "0.ts?part=2": EMPTY });
  for (const query of ["part=2", "part=2&CMCD=bl%3D1", "CMCD=bl%3D1&part=2", "token=a&part=2"])
    assert.equal(listed.findMedia(`${FIRST}?${query}`), 1, query);
  assert.equal(listed.findMedia(`${FIRST}?part=3`), undefined);
});

test("another path is not found by its query, nor is what no http origin serves", async () => {
  const listed = await manifestIndexOf({ "0.ts": EMPTY });
  for (const url of [
    SECOND,
    `${BASE}1.ts?0.ts`,
    "https://other.example/files/0.ts?token=1",
    "data:video/mp2t;base64,AAAA",
    `blob:${FIRST}`,
    "file:///files/0.ts",
    "about:blank",
  ])
    assert.equal(listed.findMedia(url), undefined, url);
});

test("all manifests of a stream name one content, another stream another one", async () => {
  const contentOf = async (files: readonly string[], stream = STREAM) => {
    const manifest = await liveManifestOf(Object.fromEntries(files.map((path) => [path, ONE])), { stream });
    return (await loadManifest(fileOf(manifest))).content;
  };
  const content = await contentOf([]);
  assert.equal(await contentOf(["0.ts"]), content);
  assert.equal(await contentOf(["0.ts", "1.ts"]), content);
  assert.notEqual(await contentOf([], STREAM.replace("BwcH", "BwcI")), content);
});

test("what a later manifest lists is found from then on, and what it lists no more still is", async () => {
  const listed = await liveIndex();
  assert.equal(listed.find(`${BASE}2.ts`), undefined);
  listed.grow(await liveManifestOf({ "1.ts": ONE, "2.ts": ONE }, { first: 1 }));
  assert.deepEqual(
    [FIRST, SECOND, `${BASE}2.ts`].map((url) => listed.find(url)),
    [0, 1, 2],
  );
  assert.equal(listed.listedUrl(2), `${BASE}2.ts`);
  assert.ok(await listed.hasValidHashes(2));
});

test("a segment that the live content has dropped is no longer found", async () => {
  const listed = await liveIndex();
  assert.equal(listed.findMedia(`${FIRST}?token=1`), 0);
  assert.ok(await listed.hasValidHashes(0));
  listed.geometry.forget(1);
  assert.deepEqual([listed.find(FIRST), listed.findMedia(`${FIRST}?token=1`)], [undefined, undefined]);
  assert.equal(listed.find(SECOND), 1);
  listed.grow(await liveManifestOf({ "1.ts": ONE, "2.ts": ONE }, { first: 1 }));
  assert.deepEqual([listed.find(FIRST), listed.find(`${BASE}2.ts`)], [undefined, 2]);
});

test("a path that a stream uses again names its newest segment", async () => {
  const listed = await liveIndex();
  listed.grow(await liveManifestOf({ "1.ts": ONE, "0.ts": bytesOf(PIECE_BYTES, 5) }, { first: 1 }));
  assert.equal(listed.find(FIRST), 2);
  listed.geometry.forget(1);
  listed.grow(await liveManifestOf({}));
  assert.equal(listed.find(FIRST), 2);
});

test("an empty segment of a later manifest, which has no piece, is left to the origin", async () => {
  const listed = await liveIndex();
  listed.grow(await liveManifestOf({ "2.ts": EMPTY, "3.ts": ONE }, { first: 2 }));
  assert.deepEqual([listed.find(`${BASE}2.ts`), listed.find(`${BASE}3.ts`)], [undefined, 2]);
});
