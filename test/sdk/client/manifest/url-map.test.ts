import assert from "node:assert/strict";
import { test } from "node:test";
import { UrlMap, type UrlRules } from "#sdk/client/manifest/url-map.ts";

const FOLDER = "https://site.example/media/";

/** Each listed path is its own value. */
function mapOf(rules: Partial<UrlRules>, paths: readonly string[] = ["a.ts"]): UrlMap<string> {
  const all = { folder: FOLDER, mirrors: [], ignoreQuery: [], ignorePath: [], ...rules };
  return new UrlMap(
    all,
    paths.map((path) => [FOLDER + path, path] as const),
  );
}

function found(map: UrlMap<string>, urls: readonly string[]): (string | undefined)[] {
  return urls.map((url) => map.get(new URL(url, FOLDER).href));
}

test("a mirror has the listed files in its own folder only", () => {
  const map = mapOf({ mirrors: ["https://cdn.example/v/"] });
  assert.equal(map.get("https://cdn.example/v/a.ts"), "a.ts");
  for (const url of ["a.ts", "v/ads/a.ts", "va.ts", "media/a.ts", "v/a.ts?ad=2", "//cdn.example:8443/v/a.ts"])
    assert.equal(map.get(new URL(url, "https://cdn.example/").href), undefined, url);
});

test("a mirror may contain the listed folder", () => {
  const map = mapOf({ mirrors: ["https://site.example/"], ignoreQuery: ["v"] }, ["a.ts", "media/a.ts"]);
  assert.deepEqual(found(map, ["/a.ts", "/media/a.ts?v=1"]), ["a.ts", "a.ts"]);
});

test("only the named parameters are ignored", () => {
  const map = mapOf({ ignoreQuery: ["v", "utm_*"] }, ["a.ts", "a.ts?part=2"]);
  assert.deepEqual(
    found(map, ["a.ts?v=1&utm_id=3", "a.ts?v=1&part=2", "a.ts?v=1&w=200", "a.ts?V=1", "a.ts?rev=1"]),
    ["a.ts", "a.ts?part=2", undefined, undefined, undefined],
  );
});

test("a token in the path is ignored in requested and listed URLs, also on a mirror", () => {
  const rules = { ignorePath: ["/token=[^/]+", "_w\\d+"], mirrors: ["https://cdn.example/"] };
  const map = mapOf(rules, ["a.ts", "media_w1_4.ts"]);
  assert.deepEqual(
    found(map, ["/token=f3/media/a.ts", "https://cdn.example/token=a/media_w77_4.ts", "media_w77_5.ts"]),
    ["a.ts", "media_w1_4.ts", undefined],
  );
});

test("a path pattern never changes the host", () => {
  const map = mapOf({ ignorePath: ["^/x/", "other"] });
  assert.deepEqual(
    found(map, ["https://site.exam/x/ple/media/a.ts", "https://othersite.example/media/a.ts"]),
    [undefined, undefined],
  );
});

test("of several listed versions each is found by its own URL only, until one is left", () => {
  const map = mapOf({ ignoreQuery: ["v"] }, ["a.ts?v=1", "a.ts?v=2"]);
  assert.deepEqual(found(map, ["a.ts?v=2", "a.ts?v=3", "a.ts"]), ["a.ts?v=2", undefined, undefined]);
  map.delete(`${FOLDER}a.ts?v=1`);
  assert.deepEqual(found(map, ["a.ts?v=3"]), ["a.ts?v=2"]);
});
