import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { loadManifestIndex, type UrlOptions } from "#sdk/client/manifest/manifest-index.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { hints, UrlHints } from "#sdk/site/hints.ts";
import { forgetSaid } from "#test/support/forget-said.ts";
import { BASE, bytesOf, manifestOf, sha256 } from "../../support/client/sample.ts";

const TEXT = formatManifest(await manifestOf({ "a.mp4": bytesOf(20_000), "icon.png": bytesOf(9) }));

function load(urls?: UrlOptions): ReturnType<typeof loadManifestIndex> {
  const file = { url: `${BASE}rivulet.json`, hasher: sha256, fetch: async () => new Response(TEXT) };
  return loadManifestIndex(file, undefined, urls);
}

async function linesFor(t: TestContext, urls: readonly string[], options?: UrlOptions): Promise<string[]> {
  forgetSaid();
  const info = t.mock.method(console, "info", () => undefined);
  const manifest = await load();
  const hints = new UrlHints(new URL("/latest.json", BASE).href, options);
  for (const url of urls) hints.missed(manifest, new URL(url, BASE).href);
  return info.mock.calls.map((call) => String(call.arguments[0]));
}

for (const [url, option] of [
  ["a.mp4?v=secret", "ignoreQuery"],
  ["a.mp4?v=1&session=secret", "ignoreQuery"],
  ["a.mp4?3fa9c1", "ignoreQuery"],
  ["exp=1~hmac=f/a.mp4", "ignorePath"],
  ["v1.2/a.mp4", "ignorePath"],
  ["a.3fa9c1d2.mp4", "ignorePath"],
  ["9f8e7d6c5b/a.mp4", "ignorePath"],
  ["https://cdn.example/videos/a.mp4", "mirrors"],
  ["/a.mp4", "mirrors"],
] as const)
  test(`for ${url} one line suggests ${option}, with a value that works`, async (t) => {
    const lines = await linesFor(t, [url, url]);
    assert.equal(lines.length, 1);
    const [line = "", name, value = ""] = /^.* set (\w+): (\[.*\]) \(data-.*$/.exec(lines[0] ?? "") ?? [];
    assert.equal(name, option);
    assert.doesNotMatch(line, /secret/);
    assert.equal((await load({ [option]: JSON.parse(value) })).find(new URL(url, BASE).href), 0);
  });

test("an option that is set keeps its values", async (t) => {
  const [line = ""] = await linesFor(t, ["a.mp4?v=1"], { ignoreQuery: ["session"] });
  assert.match(line, /, add v to ignoreQuery/);
});

test("nothing is suggested for a listed URL, a small file, another name or another folder", async (t) => {
  const urls = ["a.mp4", "icon.png?v=1", "b.mp4?v=1", "a-2.mp4", "thumbs/a.mp4", "/ads/a.mp4", "data:,a.mp4"];
  assert.deepEqual(await linesFor(t, urls), []);
});

test("an exception in a hint does not reach the caller of the lookup", async (t) => {
  const manifests = { listing: () => undefined, all: [{ manifest: await load() }] };
  const hooks = hints.start?.({ parts: { options: {}, environment: { pageUrl: BASE } }, manifests } as never);
  const missed = t.mock.method(UrlHints.prototype, "missed", () => {
    throw new TypeError("matchAll is not a function");
  });
  assert.doesNotThrow(() => hooks?.onMissed?.(`${BASE}b.mp4`, false));
  assert.equal(missed.mock.callCount(), 1);
});
