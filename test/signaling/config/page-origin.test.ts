import assert from "node:assert/strict";
import { test } from "node:test";
import { pageOrigin, siteOf } from "#signaling/config/page-origin.ts";
import { httpUrl, runningServer } from "../../support/signaling/running-server.ts";
import { refusedUpgrade, TestClient } from "../../support/signaling/test-client.ts";

const OF_APPS = [
  "capacitor://localhost",
  "ionic://localhost",
  "tauri://localhost",
  "chrome-extension://abcdefghijklmnopabcdefghijklmnop",
  "moz-extension://6b8f2c1e-52d4-4c0e-9a53-0d6a6b0f9b11",
  "app://shop.example:8080",
];

test("pages of apps and extensions can be let in by their origin, and others stay out", async (t) => {
  const server = await runningServer(t, { allowOrigins: OF_APPS });
  for (const origin of OF_APPS) await TestClient.connect(server.url, { origin });
  for (const origin of ["capacitor://elsewhere", "chrome-extension://another", "https://localhost", "null"])
    assert.equal((await refusedUpgrade(server.url, { origin })).status, 403, origin);
});

test("a part of the host may be left open: subdomains, previews, and extensions, which have another name in each browser", async (t) => {
  const allowOrigins = ["https://*.shop.example", "https://preview-*.host.example", "moz-extension://*"];
  const server = await runningServer(t, { allowOrigins });
  for (const origin of [
    "https://a.shop.example",
    "https://a.b.shop.example",
    "https://preview-7.host.example",
  ])
    await TestClient.connect(server.url, { origin });
  await TestClient.connect(server.url, { origin: "moz-extension://6b8f2c1e-52d4-4c0e-9a53-0d6a6b0f9b11" });
  for (const origin of [
    "https://shop.example",
    "https://.shop.example",
    "http://a.shop.example",
    "https://a.shop.example.evil.example",
    "https://a.shop.example:8443",
    "https://evilshop.example",
    "chrome-extension://6b8f2c1e",
  ])
    assert.equal((await refusedUpgrade(server.url, { origin })).status, 403, origin);
});

test("pages that may connect may read manifests too", async (t) => {
  const options = { allowOrigins: ["https://*.shop.example"], origins: ["https://www.example"] };
  const server = await runningServer(t, options);
  const statusFor = async (origin: string) =>
    (await fetch(httpUrl(server, "/manifest-key"), { headers: { origin } })).status;
  assert.equal(await statusFor("https://a.shop.example"), 200);
  assert.equal(await statusFor("https://a.host.example"), 403);
});

test("`file://` admits a packaged app on every route, and never the `null` of a sandboxed frame", async (t) => {
  const server = await runningServer(t, { allowOrigins: ["file://"], origins: ["https://www.example"] });
  const responsesTo = async (origin: string) => {
    const get = (path: string) => fetch(httpUrl(server, path), { headers: { origin } });
    const { status, headers } = await get("/manifest-key");
    const { refusesOrigin } = (await (await get("/")).json()) as { refusesOrigin?: true };
    return [status, headers.get("access-control-allow-origin"), refusesOrigin];
  };
  await TestClient.connect(server.url, { origin: "file://" });
  assert.deepEqual(await responsesTo("file://"), [200, "file://", undefined]);
  for (const origin of ["null", "file://host", "https://www.example"]) {
    assert.equal((await refusedUpgrade(server.url, { origin })).status, 403, origin);
    assert.deepEqual(await responsesTo(origin), [403, null, true], origin);
  }
});

test("no pattern admits a packaged app", async (t) => {
  const server = await runningServer(t, { allowOrigins: ["file://*", "https://*"] });
  assert.equal((await refusedUpgrade(server.url, { origin: "file://" })).status, 403);
});

test("a policy can name packaged apps, and then leaves sandboxed frames alone", async (t) => {
  const server = await runningServer(t);
  server.setPolicies({ "file://": { mode: "off" } });
  assert.deepEqual([server.policyOf("file://").mode, server.policyOf("null").mode], ["off", "on"]);
});

test("an origin is read as a browser writes it, and what is more or less than one is none", () => {
  assert.equal(pageOrigin("Capacitor://MyShop/"), "capacitor://MyShop");
  assert.equal(pageOrigin("HTTPS://www.example:443/"), "https://www.example");
  const wrongs = ["capacitor:localhost", "capacitor://", "app://a/b", "app://a?b", "app://a#b", "app://me@a"];
  for (const wrong of [...wrongs, "https://*.*.example", "file:///", "null", "*", "localhost"])
    assert.equal(pageOrigin(wrong), undefined, wrong);
});

test("a connection's site is its normalized origin; a program has none, and anything else is `null`", () => {
  assert.equal(siteOf("HTTPS://WWW.Example:443"), "https://www.example");
  assert.equal(siteOf("capacitor://localhost"), "capacitor://localhost");
  assert.equal(siteOf(undefined), "");
  for (const header of [
    "null",
    "",
    "<b>",
    "https://*.example",
    "https://a.example/x",
    `https://${"a".repeat(300)}`,
  ])
    assert.equal(siteOf(header), "null", header);
});
