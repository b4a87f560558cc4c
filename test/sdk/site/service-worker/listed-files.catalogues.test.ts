import assert from "node:assert/strict";
import { test } from "node:test";
import type { ListedFiles } from "#sdk/client/manifest/listed-files.ts";
import { KnownManifests } from "#sdk/site/service-worker/listed-files.ts";
import { listedOf, MANIFEST, VIDEO, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

/*
 * Node has no IndexedDB, as browsers where storage is forbidden: only what pages report is known.
 * test/browser and test/e2e test what a worker reads that an earlier one wrote.
 */

const { url, sizeBytes, pieceBytes, root, hashes } = await listedOf(VIDEO_BYTES);
const entry = [url, sizeBytes, pieceBytes, "video/mp4", root, hashes] as const;

/** What a page with a manifest reports. */
const CATALOGUE: ListedFiles = { content: "a".repeat(64), publishedAt: 5, entries: [entry] };

async function knowing() {
  const catalogues = new KnownManifests();
  assert.equal(catalogues.update(MANIFEST, CATALOGUE), true);
  await catalogues.loaded;
  return catalogues;
}

test("what a page lists is found, however its URL is written, and nothing else", async () => {
  const catalogues = await knowing();
  const found = catalogues.find(VIDEO.replace("video", "vide%6F"));
  assert.deepEqual(found, { ...(await listedOf(VIDEO_BYTES, "video/mp4")), publishedAt: 5 });
  assert.deepEqual(catalogues.find(`${VIDEO}#t=10`), found);
  assert.equal(catalogues.find(`${VIDEO}?other`), undefined);
});

test("another URL names a listed file only by the rules that came with the manifest", async () => {
  const catalogues = await knowing();
  assert.equal(catalogues.find(`${VIDEO}?v=2`), undefined);
  const rules = { folder: new URL(".", VIDEO).href, mirrors: [], ignoreQuery: ["v"], ignorePath: [] };
  catalogues.update(MANIFEST, { ...CATALOGUE, rules });
  const found = catalogues.find(`${VIDEO}?v=2`);
  assert.deepEqual([found?.url, found?.listedUrl], [`${VIDEO}?v=2`, VIDEO]);
  assert.equal(catalogues.find(`${VIDEO}?v=2&w=200`), undefined);
});

test("a URL that a page reports with data-rivulet is opted in", async () => {
  const catalogues = await knowing();
  catalogues.mark([`${VIDEO}#t=10`]);
  assert.equal(catalogues.find(VIDEO)?.isOptedIn, true);
});

test("of a live stream nothing is learnt", async () => {
  const catalogues = new KnownManifests();
  assert.equal(catalogues.update(MANIFEST, { content: "", entries: [entry] }), false);
  await catalogues.loaded;
  assert.equal(catalogues.find(VIDEO), undefined);
});

for (const [what, answer, isUsed, isLeft] of [
  ["published still", async () => new Response("first"), false, true],
  ["of an origin in trouble", async () => new Response("sorry", { status: 503 }), false, true],
  ["of an origin that is down", () => Promise.reject(new TypeError("It is down.")), false, true],
  ["gone", async () => new Response("not found", { status: 404 }), false, false],
  ["gone, while a page has it still", async () => new Response("not found", { status: 404 }), true, true],
] as const)
  test(`where no page has the script tag any more, a manifest that is ${what} ${isLeft ? "holds" : "is forgotten"}`, async (t) => {
    const asked = t.mock.method(globalThis, "fetch", answer);
    const catalogues = await knowing();
    await catalogues.dropUnpublished(() => isUsed);
    assert.equal(asked.mock.callCount(), isUsed ? 0 : 1);
    assert.equal(catalogues.find(VIDEO) !== undefined, isLeft);
  });
