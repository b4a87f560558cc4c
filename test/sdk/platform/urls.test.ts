import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { browserEnvironment } from "#sdk/client/environment.ts";
import { pageUrl } from "#sdk/platform/urls.ts";

/** A page at this address, which may go to another. */
function page(t: TestContext, address: string) {
  const document = { baseURI: address };
  Object.assign(globalThis, { document });
  t.after(() => Reflect.deleteProperty(globalThis, "document"));
  return document;
}

test("what relative URLs are relative to is the page's address of this moment", (t) => {
  const document = page(t, "https://shop.example/shoes/");
  const environment = browserEnvironment();
  assert.equal(environment.pageUrl, "https://shop.example/shoes/");
  document.baseURI = "https://shop.example/hats/";
  assert.equal(environment.pageUrl, "https://shop.example/hats/");
});

test("a user name in the page's address is left out, and an @ elsewhere is not", (t) => {
  const document = page(t, "");
  for (const [address, without] of [
    ["http://ann:secret@site.example:8080/a/", "http://site.example:8080/a/"],
    ["http://ann@site.example/", "http://site.example/"],
    ["https://site.example/@ann/?mail=b@c.example", "https://site.example/@ann/?mail=b@c.example"],
    ["https://site.example?a@b", "https://site.example?a@b"],
    ["about:srcdoc", "about:srcdoc"],
  ] as const) {
    document.baseURI = address;
    assert.equal(pageUrl(), without);
  }
});
