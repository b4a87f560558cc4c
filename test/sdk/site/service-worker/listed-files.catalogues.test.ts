import assert from "node:assert/strict";
import { createHash } from "node:crypto";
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
  for (const url of [VIDEO.replace("video", "vide%6F"), `${VIDEO}#t=10`]) {
    const found = catalogues.find(url);
    assert.deepEqual(found, {
      ...(await listedOf(VIDEO_BYTES, "video/mp4")),
      publishedAt: 5,
      isCurrent: found?.isCurrent,
    });
  }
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

test("a file is current while the origin serves its own manifest, or that of an earlier release's record", async (t) => {
  const hash = (text: string) => createHash("sha256").update(text).digest("hex");
  const added = { url: `${MANIFEST}?added`, content: hash("added") };
  const served = new Map([
    [MANIFEST, "site"],
    [added.url, "added"],
  ]);
  const sent: string[] = [];
  t.mock.method(globalThis, "fetch", async (url: string, { headers }: RequestInit) => {
    const etag = served.get(url) ?? assert.fail("It is down.");
    const isSame = new Headers(headers).get("if-none-match") === etag;
    sent.push(isSame ? "304" : etag);
    return isSame
      ? new Response(null, { status: 304 })
      : new Response(etag, { headers: { etag, "cache-control": "no-store" } });
  });
  const catalogues = await knowing();
  const isCurrent = () => catalogues.find(VIDEO)?.isCurrent();
  catalogues.update(MANIFEST, { content: hash("site"), entries: [entry] });
  assert.deepEqual(
    [...(await Promise.all([isCurrent(), isCurrent()])), await isCurrent()],
    [true, true, true],
  );
  assert.deepEqual(sent, ["site", "304"]);
  catalogues.update(MANIFEST, { content: hash("site"), entries: [[...entry, added]] });
  assert.equal(await isCurrent(), true);
  served.set(added.url, "older");
  assert.equal(await isCurrent(), false);
  served.clear();
  assert.equal(await isCurrent(), false);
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
  [
    "replaced by the home page",
    async () => new Response("", { headers: { "content-type": "text/html" } }),
    false,
    false,
  ],
  ["gone", async () => new Response("not found", { status: 404 }), false, false],
  ["gone, while a page has it still", async () => new Response("not found", { status: 404 }), true, true],
] as const)
  test(`where no page has the script tag any more, a manifest that is ${what} ${isLeft ? "holds" : "is forgotten"}`, async (t) => {
    const asked = t.mock.method(globalThis, "fetch", answer);
    const catalogues = await knowing();
    assert.equal(await catalogues.dropUnpublished(() => isUsed, []), !isLeft);
    assert.equal(asked.mock.callCount(), isUsed ? 0 : 1);
    assert.equal(catalogues.find(VIDEO) !== undefined, isLeft);
  });
