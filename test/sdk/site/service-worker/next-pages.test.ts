import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { ListedFile } from "#sdk/site/service-worker/listed-files.ts";
import { NextPages } from "#sdk/site/service-worker/next-pages.ts";
import { OriginHeads, Validation } from "#sdk/site/service-worker/validation.ts";
import { fakeNetwork } from "../../../support/site/fake-network.ts";
import { listedOf, OTHER_BYTES, VIDEO, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

const PAGE = "https://site.example/next/";
const wasm = await listedOf(VIDEO_BYTES, "application/wasm");

/** A file was prefetched for a page, which the visitor opens. */
function stage(t: TestContext, listed: ListedFile = wasm) {
  const network = fakeNetwork(t, VIDEO_BYTES);
  network.headers = { "cache-control": "no-cache", "cross-origin-resource-policy": "same-origin" };
  const heads = new OriginHeads();
  heads.record(listed, new Headers(), { isListed: true, isCached: false });
  const pages = new NextPages({ find: () => listed, hasMirrors: () => false }, heads);
  pages.prefetched(PAGE, [VIDEO]);
  const request = (as = listed) =>
    new Validation(new Request(VIDEO), as, heads).revalidate(heads.get(listed) ?? assert.fail(), false);
  return { network, heads, pages, request };
}

test("a prefetched file is validated with the navigation, and the page's request gets the origin's headers from that", async (t) => {
  const { network, pages, request } = stage(t);
  pages.opened("https://site.example/other/");
  assert.equal(network.requests.length, 0);
  pages.opened(`${PAGE}?from=menu#top`);
  assert.equal(network.requests.length, 1);
  const headers = await request();
  assert.ok(headers instanceof Headers);
  assert.deepEqual(
    [headers.get("cross-origin-resource-policy"), network.requests.length],
    ["same-origin", 1],
  );
});

test("an early validation counts for one request, for a few seconds, and for the version that it saw", async (t) => {
  const other = await listedOf(OTHER_BYTES, "application/wasm");
  t.mock.timers.enable({ apis: ["Date"] });
  const later = {
    again: (one: ReturnType<typeof stage>) => one.request().then(() => one.request()),
    late: (one: ReturnType<typeof stage>) => {
      t.mock.timers.tick(60_000);
      return one.request();
    },
    redeployed: (one: ReturnType<typeof stage>) => one.request(other),
  };
  for (const [name, request] of Object.entries(later)) {
    const one = stage(t);
    one.pages.opened(PAGE);
    await request(one);
    assert.equal(one.network.requests.length, 2, name);
  }
});

test("a prefetched file that has changed at the origin comes from there", async (t) => {
  const { network, pages, request } = stage(t);
  network.bytes = VIDEO_BYTES.subarray(1);
  pages.opened(PAGE);
  const response = await request();
  assert.ok(response instanceof Response);
  assert.equal((await response.arrayBuffer()).byteLength, network.bytes.length);
});

test("after a rollback, a prefetched file of the same length comes from the origin", async (t) => {
  const { network, pages, request } = stage(t, { ...wasm, isCurrent: async () => false });
  network.bytes = OTHER_BYTES;
  pages.opened(PAGE);
  assert.ok((await request()) instanceof Response);
});

test("nothing is validated early that is fresh, in the HTTP cache, or an image", (t) => {
  for (const [listed, headers, isCached] of [
    [wasm, { "cache-control": "max-age=600" }, false],
    [wasm, {}, true],
    [{ ...wasm, mediaType: "image/png" }, {}, false],
  ] as const) {
    const { network, heads, pages } = stage(t, listed);
    heads.record(listed, new Headers(headers), { isListed: true, isCached, isConfirmed: true });
    pages.opened(PAGE);
    assert.deepEqual(network.requests, []);
  }
});
