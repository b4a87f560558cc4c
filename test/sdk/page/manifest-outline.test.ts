import assert from "node:assert/strict";
import { test } from "node:test";
import { loadOutline } from "#sdk/page/manifest-outline.ts";

const SITE = "https://site.example/media/";
const MANIFEST = `${SITE}rivulet.json`;
const MODIFIED = "Mon, 02 Mar 2026 10:00:00 GMT";
const resource = (path: string) => ({ path, size: 5, type: "video/mp4", root: "A".repeat(43) });

async function open(files: Record<string, unknown>, mirrors: readonly string[] = []) {
  const requested: string[] = [];
  const load = async (url: string) => {
    const name = url.slice(SITE.length);
    requested.push(name);
    return name in files
      ? Response.json(files[name], { headers: { "last-modified": MODIFIED } })
      : new Response("Not found", { status: 404 });
  };
  return { outline: await loadOutline(MANIFEST, { load, mirrors }), requested };
}

test("an outline finds a file below the base and below a mirror, whatever its query", async () => {
  const { outline } = await open({ "rivulet.json": { resources: [resource("a@2x.mp4")] } }, [
    "https://cdn.example/v",
    "https://site.example/",
  ]);
  for (const folder of [SITE, "https://cdn.example/v/", "https://site.example/"]) {
    assert.equal(outline?.contentOf(`${folder}a@2x.mp4`), outline?.content);
    assert.deepEqual(await outline?.fileOf(`${folder}a%402x.mp4?v=2#t=1`), {
      listedUrl: `${SITE}a@2x.mp4`,
      sizeBytes: 5,
      mediaType: "video/mp4",
      root: "0".repeat(64),
      publishedAt: Date.parse(MODIFIED),
    });
  }
  for (const url of [`${SITE}b.mp4`, "https://cdn.example/va@2x.mp4", "https://other.example/v/a@2x.mp4"])
    assert.deepEqual([outline?.contentOf(url), await outline?.fileOf(url)], [undefined, undefined], url);
});

test("an outline loads only the part that can list a file, and each part once", async () => {
  const parts = ["a", "m", "x"].map((from) => ({ from, id: from }));
  const { outline, requested } = await open({
    "rivulet.json": { parts, resources: [] },
    "rivulet-parts/m.json": { resources: [resource("m.mp4"), resource("n.mp4")] },
  });
  const found = await Promise.all(["m", "n", "o", "x"].map((name) => outline?.fileOf(`${SITE}${name}.mp4`)));
  assert.deepEqual(found.map(Boolean), [true, true, false, false]);
  assert.deepEqual(requested, ["rivulet.json", "rivulet-parts/m.json", "rivulet-parts/x.json"]);
});

test("a manifest that is missing or malformed has no outline", async () => {
  for (const files of [{}, { "rivulet.json": { error: "forbidden" } }])
    assert.equal((await open(files)).outline, undefined);
});
