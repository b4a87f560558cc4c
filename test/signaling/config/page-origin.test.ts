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
