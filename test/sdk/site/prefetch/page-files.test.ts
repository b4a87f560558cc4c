import assert from "node:assert/strict";
import { test } from "node:test";
import { type PrefetchHint, withNamed } from "#sdk/client/prefetch-hints.ts";
import { filesOf } from "#sdk/site/prefetch/page-files.ts";

const SITE = "https://site.example/";

/** The paths that a hint names, or else those that it looks up in the route table, on a site with these files. */
function found([kind, path]: PrefetchHint, files: string) {
  const listed = files.split(" ").map((one) => SITE + one);
  const [hint = assert.fail()] =
    kind === "named" ? withNamed([], path, SITE) : [[kind, SITE + path] as const];
  const { urls, routes } = filesOf(hint, { lists: (url) => listed.includes(url), urls: () => listed });
  return (kind === "link" ? [...urls, ...routes] : urls).map((url) => url.slice(SITE.length)).join(" ");
}

test("a link leads to the HTML that a static host serves for it, and never to a download", () => {
  const files = "index.html a/index.html b.html big.bin";
  const links = {
    "": "index.html",
    "a/": "a/index.html",
    a: "a/index.html",
    b: "b.html",
    "b.html?x=1": "b.html",
  };
  for (const [link, html] of Object.entries({
    ...links,
    "big.bin": "",
    "a.png": "",
    "client/route": "client/route",
  }))
    assert.equal(found(["link", link], files), html, link);
});

test("the owner names files, folders and globs, also media", () => {
  const files = "m/a.glb m/deep/b.glb m/c.mp4 d.glb";
  for (const [name, expected] of Object.entries({
    "m/c.mp4": "m/c.mp4",
    "m/": "m/a.glb m/deep/b.glb m/c.mp4",
    "/m/*.glb": "m/a.glb",
    "*.glb": "m/a.glb m/deep/b.glb d.glb",
    "https://other.example/**": "",
  }))
    assert.equal(found(["named", name], files), expected, name);
});

test("anything but a URL or a glob is refused", () => {
  for (const bad of [undefined, 5, "", [null], ["https://"], {}])
    assert.throws(() => withNamed([], bad as string, SITE), { code: "bad-option" });
});

test("a folder or a glob names at most 200 files", () => {
  const files = Array.from({ length: 201 }, (_, at) => `m/${at}.glb`);
  for (const name of ["m/", "*.glb"])
    for (const count of [200, 201])
      assert.equal(found(["named", name], files.slice(0, count).join(" ")), files.slice(0, 200).join(" "));
});
