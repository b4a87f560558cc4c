import assert from "node:assert/strict";
import { test } from "node:test";
import { latestExpiry, storableHeaders } from "#sdk/segments/stored/index-entry.ts";

const NOW = Date.UTC(2027, 0, 1);
const at = (seconds: number) => new Date(NOW + seconds * 1000).toUTCString();

for (const [headers, seconds] of [
  [{ "cache-control": "max-age=600" }, 600],
  [{ "cache-control": "max-age=600", age: "595" }, 5],
  [{ "cache-control": "no-cache" }, 0],
  [{ expires: at(60) }, 60],
  [{ expires: at(60), date: at(-3600) }, 60],
] as const)
  test(`a segment with ${JSON.stringify(headers)} is stale within ${seconds} s`, (t) => {
    t.mock.method(Date, "now", () => NOW);
    assert.equal(latestExpiry(new Headers(headers)), NOW + seconds * 1000);
  });

test("a response that may vary by cookie is not stored, also where CORS hides that", () => {
  const url = "https://cdn.example/1.ts";
  assert.ok(storableHeaders(url, { request: { credentials: "same-origin" } }));
  assert.equal(storableHeaders(url, { request: { credentials: "include" } }), undefined);
  assert.equal(storableHeaders(url, { headers: [["vary", "Cookie"]] }), undefined);
});
