import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { LINKS_TYPE } from "@rivulet/sdk/content";
import { signalingOptions } from "#signaling/config/assemble.ts";
import type { SignalingOptions } from "#signaling/index.ts";
import { stopServiceClock } from "#test/support/signaling/service-clock.ts";
import { demandLogin } from "../../../../support/login-origin.ts";
import { bytesOf, mediaPlaylist, serve } from "../../../../support/signaling/manifest-stage.ts";
import { httpUrl, keptLog, runningServer } from "../../../../support/signaling/running-server.ts";
import { signedToken, TOKEN_SECRET } from "../../../../support/signaling/tokens.ts";
import { startTestOrigin } from "../../../../support/test-origin.ts";
import { waitFor } from "../../../../support/wait-for.ts";

const LOGIN = { Authorization: "Bearer of-the-service" };
const GUARD = {
  manifestPatienceMs: 60_000,
  tokenSecret: TOKEN_SECRET,
  manifestRequireToken: true,
  manifestAllowPrivate: true,
};

async function stage(t: TestContext, options: Partial<SignalingOptions> = {}) {
  const files = new Map(
    ["1", "2"].flatMap((title) => [
      [`/films/${title}/a.ts`, bytesOf(`\0film ${title}`)],
      [`/films/${title}/index.m3u8`, bytesOf(mediaPlaylist(["a.ts"]))],
    ]),
  );
  const origin = await startTestOrigin({ files });
  t.after(() => origin.close());
  const requests = demandLogin(
    origin,
    "/films/",
    ({ authorization }) => authorization === LOGIN.Authorization,
  );
  const manifestCredentials = JSON.stringify({ [origin.url]: LOGIN });
  stopServiceClock(t);
  const server = await runningServer(t, { ...GUARD, origins: [origin.url], manifestCredentials, ...options });
  const get = (path: string, token: string | undefined, headers: Record<string, string> = {}) =>
    fetch(httpUrl(server, path), {
      headers: { ...headers, ...(token && { authorization: `Bearer ${token}` }) },
    });
  const url = (path: string) => encodeURIComponent(origin.url + path);
  return {
    origin,
    server,
    requests,
    get,
    url,
    token: await signedToken({ streams: [`${origin.url}/films/1/`] }),
  };
}

async function outcome(responding: Promise<Response>): Promise<string> {
  const response = await responding;
  return `${response.status} ${(await response.json()).code}`;
}

test("the service logs in with its own credentials, and forwards nothing of the viewer's", async (t) => {
  const { get, url, token, requests } = await stage(t);
  const response = await get(`/manifest?url=${url("/films/1/index.m3u8")}`, token, { cookie: "viewer=ann" });
  assert.match(await response.text(), /films\/1\/a\.ts/);
  assert.match(response.headers.get("cache-control") ?? "", /^private, /);
  assert.deepEqual(
    new Set(requests.map(({ headers }) => `${headers.authorization} ${headers.cookie}`)),
    new Set([`${LOGIN.Authorization} undefined`]),
  );
});

test("without a token for the title there is no hash, cached or not, and the origin gets no request", async (t) => {
  const { get, url, token, requests } = await stage(t, { manifestIgnorePath: ["/s-[^/]+"] });
  const second = `/manifest?url=${url("/films/2/index.m3u8")}`;
  assert.equal((await get(second, await signedToken({}))).status, 200);
  requests.length = 0;
  for (const [given, expected] of [
    [undefined, "401 token-missing"],
    ["nonsense", "401 token-invalid"],
    [await signedToken({}, -60), "401 token-expired"],
    [await signedToken({ contents: ["0".repeat(64)] }), "403 content-not-allowed"],
    [token, "403 content-not-allowed"],
  ] as const) {
    assert.equal(await outcome(get(second, given)), expected);
    assert.equal(await outcome(get(second, given, { accept: `${LINKS_TYPE}; after=1` })), expected);
  }
  for (const query of [
    `url=${url("/films/1/a.ts")}&url=${url("/films/2/a.ts")}`,
    `url=${url("/films/1/../2/a.ts")}`,
    `url=${url("/films/1/s-%2f..%2f..%2f2/a.ts")}`,
  ])
    assert.equal(await outcome(get(`/manifest?${query}`, token)), "403 content-not-allowed", query);
  assert.deepEqual(requests, []);
});

test("a segment list needs a token for its playlist, and has no segment of another title", async (t) => {
  const { origin, server, url, token } = await stage(t);
  const list = (playlist: string, segment: string, given: string | undefined) => {
    const wanted = [{ url: `${origin.url}/films/${segment}/a.ts` }];
    return fetch(httpUrl(server, `/segments?playlist=${url(`/films/${playlist}/index.m3u8`)}`), {
      method: "POST",
      headers: given ? { authorization: `Bearer ${given}` } : {},
      body: JSON.stringify({
        viewer: crypto.randomUUID(),
        connected: true,
        waiting: true,
        wanted,
        loaded: [],
      }),
    });
  };
  const isListed = async (title: string, given: string) =>
    (await (await list(title, title, given)).text()).includes('"root"');
  const all = await signedToken({});
  await waitFor(() => isListed("2", all));
  assert.equal(await outcome(list("2", "2", undefined)), "401 token-missing");
  assert.equal(await outcome(list("2", "2", token)), "403 content-not-allowed");
  await waitFor(() => isListed("1", token));
  assert.equal(await outcome(list("1", "2", token)), "403 content-not-allowed");
});

test("pages may send the token across origins, and the public key needs none", async (t) => {
  const { server, get } = await stage(t);
  const { headers } = await fetch(httpUrl(server, "/manifest"), { method: "OPTIONS" });
  assert.equal(headers.get("access-control-allow-headers"), "authorization");
  assert.equal((await get("/manifest-key", undefined)).status, 200);
});

test("a server with tokens keeps its manifests open unless it is told otherwise", async (t) => {
  const url = await serve(t, (_, response) => response.end("public"));
  const server = await runningServer(t, { ...GUARD, manifestRequireToken: false, origins: [url] });
  assert.equal((await fetch(httpUrl(server, `/manifest?url=${url}/a.bin`))).status, 200);
});

test("credentials follow a redirect within their origin, and none follows one to another", async (t) => {
  const seen: string[] = [];
  const listen = (name: string, targets: Readonly<Record<string, string>>) =>
    serve(t, ({ url = "", headers }, response) => {
      seen.push(`${name}${url} ${headers["x-key"]}`);
      const location = targets[url];
      response.writeHead(location ? 302 : 401, location ? { location } : {}).end();
    });
  const other = await listen("other", {});
  const own = await listen("own", { "/a": "/b", "/b": `${other}/c` });
  const { logger, lines } = keptLog();
  const manifestCredentials = JSON.stringify({
    [own]: { "X-Key": "secret-1" },
    [other]: { "X-Key": "secret-2" },
  });
  const server = await runningServer(t, { ...GUARD, origins: [own, other], manifestCredentials }, { logger });
  const headers = { authorization: `Bearer ${await signedToken({})}` };
  const text = await (await fetch(httpUrl(server, `/manifest?url=${own}/a`), { headers })).text();
  assert.deepEqual(seen, ["own/a secret-1", "own/b secret-1", "other/c undefined"]);
  assert.doesNotMatch(text + lines, /secret-/);
});

test("credentials follow no redirect out of the requested folder", async (t) => {
  const seen: unknown[] = [];
  const own = await serve(t, ({ url = "", headers }, response) => {
    const location = new URL(url, own).searchParams.get("to");
    if (!location) seen.push(headers["x-key"]);
    response.writeHead(location ? 302 : 401, location ? { location } : {}).end();
  });
  const manifestCredentials = JSON.stringify({ [own]: { "X-Key": "key" } });
  const server = await runningServer(t, { ...GUARD, origins: [own], manifestCredentials });
  const headers = { authorization: `Bearer ${await signedToken({ streams: [`${own}/1/`] })}` };
  for (const to of ["/1/hd/a", "/2/a", "/12/a", "/1/..;/2/a"])
    await (await fetch(httpUrl(server, `/manifest?url=${own}/1/go%3Fto=${to}`), { headers })).text();
  assert.deepEqual(seen, ["key", undefined, undefined, undefined]);
});

test("the server refuses credentials without the guard, the guard without tokens, and wrong credentials unquoted", () => {
  const origins = ["https://cdn.example"];
  const given = (credentials: unknown) => ({
    ...GUARD,
    origins,
    manifestCredentials: JSON.stringify(credentials),
  });
  const valid = given({ "https://cdn.example": { "X-Key": "hidden" } });
  signalingOptions(valid);
  for (const [options, message] of [
    [{ ...valid, manifestRequireToken: false }, /needs manifestRequireToken too: the hashes/],
    [{ ...valid, tokenSecret: undefined }, /manifestRequireToken needs tokenSecret/],
    [
      given({ "https://other.example": { "X-Key": "hidden" } }),
      /other.example in line 1 .* add it to --origins/,
    ],
    [given({ "https://cdn.example/films": { "X-Key": "hidden" } }), /without a path/],
    [given({ "https://cdn.example": { "X-Key": "hidden\n" } }), /without a line break/],
    [given({ "https://cdn.example": "hidden" }), /takes headers/],
    [{ ...valid, manifestCredentials: "hidden" }, /is not JSON in line 1/],
    [given({ "https://me:hidden@cdn.example": {} }), /without a path or a login/],
    [given({ "https://cdn.example": { "X-Key: hidden": "" } }), /must be a header's name/],
    [{ ...valid, manifestCredentialsFile: "a.json" }, /mutually exclusive/],
    [{ manifestCredentialsFile: valid.manifestCredentials }, /takes the path/],
    [{ origins, manifestCredentialsFile: "a.json" }, /needs manifestRequireToken/],
  ] as const) {
    assert.throws(() => signalingOptions(options), { code: "bad-option", message });
    assert.throws(() => signalingOptions(options), { message: /^(?!.*hidden)/ });
  }
});
