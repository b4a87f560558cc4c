import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import type { SignalingOptions } from "#signaling/index.ts";
import { httpUrl, runningServer } from "../../../support/signaling/running-server.ts";

const TOKEN = "right";

async function serve(t: TestContext, options: Partial<SignalingOptions> = { metricsToken: TOKEN }) {
  const clock = { now: 0 };
  const server = await runningServer(t, { trustProxy: ["loopback"], ...options }, { now: () => clock.now });
  const get = async (path: string, token?: string, address = "192.0.2.1") => {
    const headers = { "x-forwarded-for": address, ...(token && { authorization: `Bearer ${token}` }) };
    const response = await fetch(httpUrl(server, path), { headers });
    return { status: response.status, headers: response.headers, text: await response.text() };
  };
  return { get, clock };
}

test("the page is public, under the base path too, and its CSP allows no other origin and no framing", async (t) => {
  const { get } = await serve(t, { metricsToken: TOKEN, basePath: "/rivulet" });
  for (const path of ["/status", "/status/", "/rivulet/status?site=a"]) {
    const { status, headers, text } = await get(path);
    assert.deepEqual([status, headers.get("content-type")], [200, "text/html; charset=utf-8"], path);
    assert.match(text, /^<!doctype html>/);
    const policy = headers.get("content-security-policy") ?? "";
    assert.match(policy, /^default-src 'none'; script-src 'sha256-[^' ]+'; .*frame-ancestors 'none'/);
    assert.doesNotMatch(policy, /unsafe|http|\*/);
  }
  assert.equal((await get("/rivulet/status.json", TOKEN)).status, 200);
});

test("the data needs the token in the Authorization header, and no cache may keep it", async (t) => {
  const { get } = await serve(t);
  assert.equal((await get("/status.json")).status, 401);
  assert.equal((await get("/status.json", "wrong")).status, 401);
  assert.equal((await get(`/status.json?token=${TOKEN}&access_token=${TOKEN}`)).status, 401);
  const { text, headers } = await get("/status.json", TOKEN);
  assert.equal(JSON.parse(text).totals.viewers, 0);
  assert.equal(headers.get("cache-control"), "no-store");
  assert.equal(headers.get("access-control-allow-origin"), null);
});

test("a server without a token shows its data to nobody, and its metrics stay public", async (t) => {
  const { get } = await serve(t, {});
  for (const token of [undefined, "undefined"]) {
    const { status, text } = await get("/status.json", token);
    assert.deepEqual([status, JSON.parse(text).code], [403, "no-token-set"]);
  }
  assert.equal((await get("/metrics")).status, 200);
});

test("the query selects a period, a site and a title, and an invalid one is refused", async (t) => {
  const { get } = await serve(t);
  const body = async (query: string) => JSON.parse((await get(`/status.json?${query}`, TOKEN)).text);
  assert.deepEqual((await body("")).selection, { period: "hour" });
  assert.deepEqual((await body("period=day&site=&title=a%26b")).selection, {
    period: "day",
    site: "",
    title: "a&b",
  });
  for (const query of ["period=week", "period=", "period=__proto__", "title=a"])
    assert.equal((await body(query)).code, "bad-request", query);
});

test("an address has ten guesses at both paths together, then one in ten seconds", async (t) => {
  const { get, clock } = await serve(t);
  for (let guess = 0; guess < 10; guess++)
    assert.equal((await get(guess % 2 ? "/metrics" : "/status.json", `guess-${guess}`)).status, 401);
  for (const path of ["/metrics", "/status.json"])
    for (const token of ["wrong", TOKEN]) assert.equal((await get(path, token)).status, 429);
  assert.equal((await get("/status.json", TOKEN, "192.0.2.2")).status, 200);
  clock.now += 10_000;
  assert.equal((await get("/status.json", TOKEN)).status, 200);
  assert.equal((await get("/status.json", "wrong")).status, 401);
  assert.equal((await get("/status.json", "wrong")).status, 429);
});

test("others' guesses cannot lock out an operator whose token is long", async (t) => {
  const metricsToken = "0123456789abcdef".repeat(2);
  const { get } = await serve(t, { metricsToken });
  for (let guess = 0; guess < 12; guess++) assert.equal((await get("/metrics", "wrong")).status, 401);
  for (const path of ["/metrics", "/status.json"]) assert.equal((await get(path, metricsToken)).status, 200);
});

test("requests with the right token or with none are no guesses", async (t) => {
  const { get } = await serve(t);
  for (let request = 0; request < 12; request++) {
    assert.equal((await get("/status.json")).status, 401);
    assert.equal((await get("/status.json", TOKEN)).status, 200);
  }
});

test("the package has the licences of the libraries in the page", async () => {
  const file = new URL("../../../../packages/signaling/dist/THIRD-PARTY-LICENSES.txt", import.meta.url);
  assert.match(
    await readFile(file, "utf8"),
    /^preact\n.*Permission is hereby.*\nuplot\n.*Permission is hereby/s,
  );
});
