import assert from "node:assert/strict";
import { test } from "node:test";
import { sharedRequest } from "#sdk/video/players/segment-request.ts";
import { forgetSaid } from "#test/support/forget-said.ts";
import { withGlobals } from "../../../support/players/segment-fakes.ts";

const shared = (headers: Record<string, string>, url = "/film/1.m4s", withCredentials = false) =>
  sharedRequest({ url, headers: new Headers(headers), withCredentials, dueMs: 1500 });

test("a range is passed on unchanged, with the time that is left for it", () => {
  const { headers, playback } = shared({ Range: "bytes=0-9", Accept: "*/*" }) ?? {};
  assert.deepEqual(Object.fromEntries(new Headers(headers)), { accept: "*/*", range: "bytes=0-9" });
  assert.deepEqual(playback, { dueInMs: 1500 });
});

test("a request with Accept-Language is shared, and keeps the header for the origin", () => {
  assert.equal(new Headers(shared({ "Accept-Language": "de" })?.headers).get("accept-language"), "de");
});

test("a player's CMCD headers are passed on separately", () => {
  const { playback } =
    shared({ Range: "bytes=0-9", "CMCD-Session": 'sid="1"', "CMCD-Status": "rtp=2" }) ?? {};
  assert.deepEqual(playback?.report, { "cmcd-session": 'sid="1"', "cmcd-status": "rtp=2" });
});

test("a request with any other header is left to the player, because the response may depend on the visitor", () => {
  for (const name of ["Authorization", "X-Session", "Cache-Control", "If-None-Match", "X-CMCD-Session"])
    assert.equal(shared({ [name]: "1" }), undefined, name);
});

test("a request with cookies to another site is left to the player", (t) => {
  withGlobals(t, { location: new URL("https://www.example/film.html") });
  assert.equal(shared({}, "https://cdn.example/1.m4s", true), undefined);
  assert.ok(shared({}, "https://cdn.example/1.m4s", false));
  assert.ok(shared({}, "https://www.example/1.m4s", true));
  assert.ok(shared({}, "1.m4s", true));
});

test("headers and cookies that authHeaders names are passed on, and the console names the option for others", (t) => {
  withGlobals(t, { location: new URL("https://www.example/film.html") });
  forgetSaid();
  const info = t.mock.method(console, "info", () => undefined);
  const request = {
    url: "https://cdn.example/1.m4s",
    headers: new Headers({ "X-Pass": "1" }),
    withCredentials: true,
    dueMs: 0,
  };
  const { headers, credentials } = sharedRequest({ ...request, authHeaders: ["X-PASS", "Cookie"] }) ?? {};
  assert.deepEqual([new Headers(headers).get("x-pass"), credentials], ["1", "include"]);
  assert.equal(sharedRequest({ ...request, authHeaders: ["Cookie"] }), undefined);
  assert.match(info.mock.calls[0]?.arguments[0], /add "x-pass" to the option `authHeaders`/);
  assert.equal(sharedRequest({ ...request, authHeaders: ["X-Pass"] }), undefined);
});
