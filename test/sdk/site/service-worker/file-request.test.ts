import assert from "node:assert/strict";
import { test } from "node:test";
import { fileRequestOf } from "#sdk/site/service-worker/file-request.ts";

const ORIGIN = "https://site.example";
const URL_A = `${ORIGIN}/a.png?v=2`;

/** A request as a worker sees it. Node's `Request` cannot be a navigation, or that of an element. */
function request(
  more: Partial<Omit<Request, "headers">> = {},
  headers: Record<string, string> = {},
): Request {
  const plain = { method: "GET", mode: "no-cors", credentials: "include", cache: "default", url: URL_A };
  return { redirect: "follow", ...plain, ...more, headers: new Headers(headers) } as Request;
}

test("an element's same-origin request may be served", () => {
  assert.deepEqual(fileRequestOf(request(), ORIGIN), { url: URL_A, range: null });
  const fetched = request({ mode: "cors", credentials: "same-origin" });
  assert.deepEqual(fileRequestOf(fetched, ORIGIN), { url: URL_A, range: null });
  for (const cache of ["default", "force-cache", "no-cache"] as const)
    assert.ok(fileRequestOf(request({ cache }), ORIGIN), cache);
});

test("of another origin, only a whole file or a player's range may be served, and only with CORS", () => {
  const url = "https://cdn.example/a.bin";
  const cors = { url, mode: "cors", credentials: "same-origin" } as const;
  const range = { range: "bytes=5-" };
  assert.deepEqual(fileRequestOf(request(cors), ORIGIN), { url, range: null });
  assert.ok(fileRequestOf(request({ ...cors, destination: "video" }, range), ORIGIN));
  assert.equal(fileRequestOf(request({ url, destination: "video" }, range), ORIGIN), undefined);
  assert.equal(fileRequestOf(request(cors, range), ORIGIN), undefined);
  assert.equal(fileRequestOf(request({ url, destination: "image" }), ORIGIN), undefined);
  assert.equal(fileRequestOf(request({ url, mode: "cors", destination: "video" }), ORIGIN), undefined);
});

test("a range is asked for as such", () => {
  assert.equal(fileRequestOf(request({}, { range: "bytes=5-" }), ORIGIN)?.range, "bytes=5-");
});

test("headers that browsers add by themselves change nothing", () => {
  const headers = {
    accept: "image/avif,*/*",
    "accept-language": "de",
    "user-agent": "Browser/1",
    referer: ORIGIN,
    "sec-fetch-dest": "image",
    priority: "u=1",
    purpose: "prefetch",
    "save-data": "on",
  };
  assert.ok(fileRequestOf(request({}, headers), ORIGIN));
});

test("tracing headers change nothing", () => {
  for (const name of [
    "traceparent",
    "tracestate",
    "baggage",
    "sentry-trace",
    "x-b3-traceid",
    "x-datadog-trace-id",
  ])
    assert.ok(fileRequestOf(request({}, { [name]: "1" }), ORIGIN), name);
});

for (const [what, more, headers] of [
  ["another method", { method: "POST" }, {}],
  ["HEAD", { method: "HEAD" }, {}],
  ["a page", { mode: "navigate" }, {}],
  ["another site's", { url: "https://other.example/a.png" }, {}],
  ["another port's", { url: "https://site.example:8443/a.png" }, {}],
  ["one with credentials in so many words", { mode: "cors", credentials: "include" }, {}],
  ["no-store", { cache: "no-store" }, {}],
  ["reload", { cache: "reload" }, {}],
  ["only-if-cached", { cache: "only-if-cached" }, {}],
  ["one whose page wants to see a redirect", { redirect: "manual" }, {}],
  ["one whose page wants no redirect", { redirect: "error" }, {}],
  ["a picture that is chosen by the screen", { destination: "image" }, { "sec-ch-dpr": "2" }],
  ["one that says who asks", {}, { authorization: "Bearer x" }],
  ["one with a header of the page's own", {}, { "x-tenant": "7" }],
  ["one with a name that begins like a harmless one", {}, { "range-of": "7" }],
  ["one for a version of an API", {}, { "accept-version": "2" }],
  ["one that depends on what the page has", {}, { "if-none-match": '"x"' }],
] as const)
  test(`the origin serves ${what}`, () => {
    assert.equal(fileRequestOf(request(more, headers), ORIGIN), undefined);
  });
