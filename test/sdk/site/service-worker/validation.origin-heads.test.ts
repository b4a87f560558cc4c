import assert from "node:assert/strict";
import { test } from "node:test";
import { isFresh, isKnownFresh } from "#sdk/client/validation/confirmation.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";
import { listedOf, OTHER_BYTES, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

const listed = await listedOf(VIDEO_BYTES);
const NOW = Date.parse("2026-05-04T08:00:00Z");
const ago = (seconds: number) => new Date(NOW - seconds * 1000).toUTCString();

test("the origin's headers are recorded for that file alone, without those of the single response", async () => {
  const heads = new OriginHeads();
  const said = new Headers({ "x-own": "1", "content-length": "1", "content-range": "bytes 0-0/5" });
  heads.record(listed, said, { isListed: true, isCached: false });
  assert.deepEqual(heads.get(listed)?.headers, [["x-own", "1"]]);
  const next = await listedOf(OTHER_BYTES);
  assert.equal(heads.get(next), undefined, "the next deployment has another under this URL");
});

// RFC 9111 §4.2. `seconds`: since the response was received.
for (const [what, headers, seconds, expected] of [
  ["within its max-age", { "cache-control": "public, max-age=60" }, 59, true],
  ["after its max-age", { "cache-control": "max-age=60" }, 60, false],
  ["which was in another cache before", { "cache-control": "max-age=60", age: "50" }, 11, false],
  ["with no-cache", { "cache-control": "max-age=60, no-cache" }, 0, false],
  ["with no-store", { "cache-control": "no-store" }, 0, false],
  ["before it expires", { expires: new Date(NOW + 60_000).toUTCString(), date: ago(0) }, 59, true],
  ["that expired when it was sent", { expires: "0" }, 0, false],
  ["within a tenth of its age", { "last-modified": ago(1000) }, 99, true],
  ["after a tenth of its age", { "last-modified": ago(1000) }, 101, false],
  ["of no known age", {}, 1, false],
] as const)
  test(`a response ${what} is ${expected ? "fresh" : "revalidated"}`, () => {
    const said = new Headers(Object.entries(headers));
    const head = { root: listed.root, isListed: true, isCached: false, headers: [...said], saidAt: NOW };
    assert.equal(isFresh(head, NOW + seconds * 1000), expected);
  });

const DAY = { "cache-control": "max-age=86400" };
for (const [what, headers, seconds, expected] of [
  ["with only a max-age", DAY, 1, false],
  ["whose Age is exposed", { ...DAY, age: "100" }, 1, true],
  ["before it expires", { ...DAY, expires: ago(-60) }, 59, true],
  ["after it expires", { ...DAY, expires: ago(-60) }, 60, false],
  ["that expires long after its max-age", { ...DAY, expires: ago(-2 * 86_400) }, 1, false],
  ["whose file is younger than its max-age", { ...DAY, "last-modified": ago(86_000) }, 399, true],
  ["whose file is older than its max-age", { ...DAY, "last-modified": ago(86_000) }, 400, false],
] as const)
  test(`a CDN's response ${what} is ${expected ? "fresh" : "probed"}`, (t) => {
    replaceFor(t, globalThis, { location: new URL("https://site.example/"), origin: "https://site.example" });
    const head = { headers: Object.entries(headers), saidAt: NOW };
    assert.equal(isKnownFresh(head, "https://cdn.example/a.bin", NOW + seconds * 1000), expected);
  });
