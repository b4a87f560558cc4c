import assert from "node:assert/strict";
import { test } from "node:test";
import { Logins } from "#sdk/client/admission/logins.ts";
import { plainGet } from "#sdk/client/http.ts";
import { admission } from "#sdk/plugins/admission/plugin.ts";
import { urlToAllow } from "#sdk/plugins/admission/titles.ts";

const AUTH_HEADERS = ["Authorization", "X-Session", "Cookie"];

function stage(statuses: number[] = []) {
  const sent: object[] = [];
  const logins = new Logins();
  let issued = 0;
  const fetch = async (_: string, { headers, ...init }: RequestInit = {}) => {
    sent.push({ ...Object.fromEntries(new Headers(headers)), ...init });
    return new Response(null, { status: statuses.shift() ?? 200 });
  };
  const options = {
    signal: "wss://www.example/signal/",
    token: () => `token-${++issued}`,
    authHeaders: AUTH_HEADERS,
  };
  const guard =
    admission.setUp?.({ options, logins, environment: { fetch } } as never)?.admission ?? assert.fail();
  const play = (url: string, init: RequestInit) =>
    logins.note(
      url,
      (plainGet(url, { ...init, playback: { dueInMs: 0 } }, url, AUTH_HEADERS) ?? assert.fail()).init,
      AUTH_HEADERS,
    );
  return { guard, sent, play };
}

test("a manifest is requested with the latest login of its own origin, and with no other", async () => {
  const { guard, sent, play } = stage();
  play("https://cdn.example/1.ts", { headers: { Authorization: "old" } });
  play("https://cdn.example/2.ts", {
    headers: { Authorization: "new", Accept: "video/*" },
    credentials: "include",
  });
  for (const origin of [
    "https://cdn.example",
    "https://cdn.example:8443",
    "http://cdn.example",
    "https://ads.example",
  ])
    await guard.fetch(`${origin}/manifest`, {});
  assert.deepEqual(sent, [{ authorization: "new", credentials: "include" }, {}, {}, {}]);
});

test("an advert on the same host, with or without cookies, erases no login", async () => {
  const { guard, sent, play } = stage();
  play("https://cdn.example/1.ts", { headers: { Authorization: "ann" } });
  play("https://cdn.example/advert.ts", {});
  play("https://cdn.example/advert.ts", { credentials: "include" });
  await guard.fetch("https://cdn.example/rivulet.json", {});
  assert.deepEqual(sent, [{ authorization: "ann", credentials: "same-origin" }]);
});

test("a header that browsers would carry to another origin follows no redirect", async () => {
  const { guard, sent, play } = stage();
  play("https://cdn.example/1.ts", { headers: { "X-Session": "ann" } });
  await guard.fetch("https://cdn.example/rivulet.json", {});
  assert.deepEqual(sent, [{ "x-session": "ann", credentials: "same-origin", redirect: "error" }]);
});

test("the service gets the token and never the login, even on the video's own host, and a new token after a 401", async () => {
  const { guard, sent, play } = stage([200, 401]);
  play("https://www.example/1.ts", {
    headers: { Authorization: "login", "X-Session": "ann" },
    credentials: "include",
  });
  await guard.fetch("https://www.example/signal/segments?playlist=x", {});
  assert.equal((await guard.fetch("https://www.example/signal/manifest?url=x", {})).status, 200);
  assert.deepEqual(
    sent,
    [1, 1, 2].map((n) => ({ authorization: `Bearer token-${n}`, credentials: "omit" })),
  );
});

test("a request to the service ends with its signal, although the page's token function hangs", async () => {
  const options = { signal: "wss://www.example", token: () => new Promise<string>(() => undefined) };
  const context = { options: { ...options, authHeaders: AUTH_HEADERS }, environment: { fetch: assert.fail } };
  const guard = admission.setUp?.(context as never)?.admission ?? assert.fail();
  const abort = new AbortController();
  const response = guard.fetch("https://www.example/segments?playlist=x", { signal: abort.signal });
  abort.abort();
  await assert.rejects(response, { name: "AbortError" });
});

test("a token has to allow a manifest's URL, or what a manifest of the service lists", () => {
  const options = { signal: "wss://www.example/signal/", ignoreQuery: ["sig"], ignorePath: [] };
  const offer = { for: () => ({ origins: [], ignoreQuery: [], ignorePath: ["/s-[^/]+"] }) };
  const urlOf = (url: string, isBesidePlaylist = false) =>
    urlToAllow({ url, isBesidePlaylist }, { options, offer });
  const service = "https://www.example/signal/manifest";
  assert.equal(
    urlOf("https://www.example/api/manifest?film=2&sig=ann&Expires=1&Signature=ann#top"),
    "https://www.example/api/manifest?film=2",
  );
  assert.equal(
    urlOf("https://cdn.example/1/s-ann/rivulet.json?auth=ann", true),
    "https://cdn.example/1/rivulet.json",
  );
  assert.equal(
    urlOf(`${service}?url=https://cdn.example/1/a.m3u8%3Fsig=1&watched=1`),
    "https://cdn.example/1/a.m3u8",
  );
  assert.equal(
    urlOf(`${service}?url=https://cdn.example/f/1/a&url=https://cdn.example/f/12/a`),
    "https://cdn.example/f/",
  );
});
