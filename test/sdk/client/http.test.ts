import assert from "node:assert/strict";
import { test } from "node:test";
import { plainGet } from "#sdk/client/http.ts";
import type { RivuletRequestInit } from "#sdk/client/playback.ts";

const PAGE = "https://site.example/shop/page.html";
const URL_A = "https://site.example/shop/a.bin";

const get = (input: RequestInfo | URL, init?: RivuletRequestInit) => plainGet(input, init, PAGE);

test("a URL may be text, a URL or a Request, relative to the page", () => {
  for (const input of ["a.bin", "/shop/a.bin", URL_A, new URL(URL_A), new Request(URL_A)])
    assert.equal(get(input)?.url, URL_A);
  assert.throws(() => get("http://["), TypeError);
});

test("a request that only the origin can serve is not a plain GET", () => {
  const inits: RequestInit[] = [
    { method: "HEAD" },
    { method: "POST", body: "x" },
    { method: "put" },
    { cache: "no-store" },
    { cache: "reload" },
    { integrity: "sha256-47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=" },
    { headers: { Authorization: "x" } },
    { headers: [["If-None-Match", '"x"']] },
    { headers: new Headers({ Accept: "*/*", "X-Own": "x" }) },
  ];
  for (const init of inits) {
    assert.equal(get("a.bin", init), undefined, JSON.stringify(init));
    assert.equal(get(new Request(URL_A, init)), undefined, `${JSON.stringify(init)} in a Request`);
  }
});

const PLAIN = {
  url: URL_A,
  range: null,
  signal: undefined,
  playback: undefined,
  caller: undefined,
  init: { headers: {} },
};

test("the origin request has the page's credentials, cache mode and referrer", () => {
  const init = { credentials: "include", cache: "force-cache", referrerPolicy: "no-referrer" } as const;
  assert.deepEqual(get("a.bin", init)?.init, { ...init, headers: {} });
  assert.equal(get(new Request(URL_A, init))?.init?.credentials, "include");
  assert.equal(get("a.bin", { redirect: "manual" }), undefined);
});

test("a plain GET may have a range, an Accept header, a signal and what its player knows", () => {
  const { signal } = new AbortController();
  const playback = { dueInMs: 5 };
  const init = { method: "get", headers: { Range: "bytes=0-1", Accept: "image/*" }, signal, playback };
  assert.deepEqual(get("a.bin", init), {
    ...PLAIN,
    range: "bytes=0-1",
    signal,
    playback,
    init: { headers: { accept: "image/*" } },
  });
  assert.deepEqual(get("a.bin"), PLAIN);
  assert.deepEqual(get("a.bin", { cache: "no-cache", integrity: "" })?.url, URL_A);
});

test("what the init says goes before what the Request says", () => {
  const { signal } = new AbortController();
  const request = new Request(URL_A, { method: "POST", body: "x", headers: { Range: "bytes=0-1" } });
  assert.equal(get(request), undefined);
  const found = get(request, { method: "GET", headers: {}, signal });
  assert.deepEqual([found?.url, found?.range, found?.signal], [URL_A, null, signal]);
  assert.equal(get(new Request(URL_A), { method: "HEAD" }), undefined);
});

test("a Request's own signal is honoured", () => {
  const abort = new AbortController();
  const found = get(new Request(URL_A, { signal: abort.signal }));
  abort.abort();
  assert.ok(found?.signal?.aborted);
});

test("a player's reporting headers do not affect the response", () => {
  const headers = { "CMCD-Session": "1", Range: "bytes=0-9" };
  assert.equal(get("a.ts", { headers }), undefined);
  const playback = { dueInMs: 0, report: { "cmcd-session": "1" } };
  assert.equal(get("a.ts", { headers, playback })?.range, "bytes=0-9");
});
