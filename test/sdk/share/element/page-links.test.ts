import assert from "node:assert/strict";
import { test } from "node:test";
import { linkPage } from "#sdk/share/element/page-links.ts";
import { readShareLink } from "#sdk/share/format/link.ts";
import { withoutToken, withToken } from "#sdk/share/transfer/link-url.ts";

const TOKEN = "EAABAgMEBQYHCAkKCwwNDg_w8fLz9PX29_j5-vv8_f7A";
const SITE = "https://site.example";

test("a link has the sender's path and route, and a query only if the attribute `page` has one", (t) => {
  t.after(() => Reflect.deleteProperty(globalThis, "location"));
  for (const [address, page, wanted] of [
    ["/send?session=abc#contact", null, `/send#${TOKEN}`],
    ["/?session=abc#/files?user=7", null, `/#/files?share=${TOKEN}`],
    ["/#!/files", null, `/#!/files?share=${TOKEN}`],
    ["/send?session=abc", "/get", `/get#${TOKEN}`],
    ["/?p=12&session=abc", "?p=12", `/?p=12#${TOKEN}`],
    ["/?session=abc#/notes", "#/get?tab=2", `/#/get?tab=2&share=${TOKEN}`],
  ] as const) {
    Object.assign(globalThis, { location: new URL(SITE + address) });
    const { href } = linkPage({ getAttribute: () => page } as never);
    const link = withToken(href, TOKEN);
    assert.equal(link, SITE + wanted);
    assert.equal(readShareLink(`Here: ${link}.`).token, TOKEN);
    assert.equal(withoutToken(link), href);
  }
  assert.throws(() => linkPage({ getAttribute: () => "http://" } as never), {
    code: "bad-option",
  });
});

test("a route keeps the rest of its query without the token", () => {
  assert.equal(withoutToken(`${SITE}/#/get?share=${TOKEN}&tab=2`), `${SITE}/#/get?tab=2`);
  assert.equal(withoutToken(`${SITE}/#/a&b`), `${SITE}/#/a&b`);
});
