import assert from "node:assert/strict";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { startSignalingServer } from "#signaling/index.ts";
import { serve } from "#test/support/signaling/manifest-stage.ts";
import { cdn, hashOf, storeFolder, titleStage, vod } from "#test/support/signaling/title-stage.ts";

/** With a control character: text is no media. */
const bytesOf = (name: string) => `\0bytes of ${name}`;

/** A CDN that serves `/video/` from a folder, to those whose `token` has not expired. */
async function signedCdn(t: TestContext) {
  const root = storeFolder(t);
  const folder = join(root, "video");
  mkdirSync(folder);
  for (const name of ["0.ts", "1.ts", "2.ts"]) writeFileSync(join(folder, name), bytesOf(name));
  writeFileSync(join(root, "secret.ts"), bytesOf("secret.ts"));
  const valid = new Set(["ann", "bob"]);
  const origin = await cdn(t, ({ pathname, search, searchParams }) => {
    if (!valid.has(searchParams.get("token") ?? "")) return 403;
    return pathname.endsWith("m3u8")
      ? vod(3, (n) => `${n}.ts${search}`)
      : bytesOf(pathname.replace(/.*\//, ""));
  });
  const open = (target = folder) =>
    titleStage(t, [], { originMap: [`${origin.url}/video/=${target}`], manifestAllowPrivate: false });
  return { origin, folder, root, valid, open };
}

const signed = (token: string, ...names: readonly string[]) =>
  names.map((name) => `/video/${name}?token=${token}`);

test("a mapped folder is hashed without a download, without --origins and without --manifest-allow-private", async (t) => {
  const { origin, open } = await signedCdn(t);
  const { post, service } = await open();
  assert.deepEqual(await post(signed("ann", "0.ts", "1.ts")), {
    "/video/0.ts?token=ann": hashOf(bytesOf("0.ts")),
    "/video/1.ts?token=ann": hashOf(bytesOf("1.ts")),
  });
  assert.deepEqual([origin.downloads(), service.status().service.fetchedBytes], [[], 0]);
  assert.equal(await post(["/other/0.ts?token=ann"]), "403 resource-origin-not-allowed");
});

test("a viewer whom the CDN refuses gets no digest from the mapped folder, on any route", async (t) => {
  const { origin, open, valid } = await signedCdn(t);
  const { post, get, clock } = await open();
  for (const token of ["ann", "bob"]) await post(signed(token, "0.ts", "1.ts", "2.ts"));
  valid.delete("bob");
  clock.pass(500);
  for (const query of ["", "?token=forged", "?token=bob"]) {
    assert.equal(await post([`/video/0.ts${query}`, `/video/1.ts${query}`]), "502 origin-failed", query);
    const manifest = await get("/manifest", { url: `${origin.url}/video/0.ts${query}` });
    assert.equal(manifest.status, 502);
  }
  assert.deepEqual(Object.keys(await post([...signed("ann", "0.ts"), "/video/1.ts"])), signed("ann", "0.ts"));
});

test("a check with the right root costs the CDN no request, and gets a refused viewer no other hashes", async (t) => {
  const { origin, open } = await signedCdn(t);
  const { post } = await open();
  const [url = ""] = signed("forged", "0.ts");
  const root = Buffer.from(hashOf(bytesOf("0.ts")), "hex").toString("base64url");
  assert.deepEqual(Object.keys(await post([], { check: { url: origin.url + url, root } })), [url]);
  assert.deepEqual(origin.requests, []);
  assert.equal(await post([], { check: { url: origin.url + url, root: "other" } }), "502 origin-failed");
  const check = { url: origin.url + url, root };
  assert.equal(await post(signed("forged", "1.ts"), { check }), "502 origin-failed");
});

test("neither a path nor a link leads out of a mapped folder", async (t) => {
  const { open, folder, root } = await signedCdn(t);
  symlinkSync(join(root, "secret.ts"), join(folder, "link.ts"));
  symlinkSync(root, join(folder, "up"));
  symlinkSync(join(folder, "0.ts"), join(folder, "a.ts"));
  const { post } = await open();
  for (const name of [
    "../secret.ts",
    "..%2Fsecret.ts",
    "%2e%2e/secret.ts",
    "..%5Csecret.ts",
    "%252e%252e%252fsecret.ts",
  ])
    assert.equal(await post(signed("ann", name)), "403 resource-origin-not-allowed", name);
  for (const name of ["link.ts", "up/secret.ts"])
    assert.equal(await post(signed("ann", name)), "502 origin-map-mismatch", name);
  assert.deepEqual(Object.values(await post(signed("ann", "a.ts"))), [hashOf(bytesOf("0.ts"))]);
});

test("a mapped file that is replaced is hashed again, and one of another size is reported with the fix", async (t) => {
  const { open, folder } = await signedCdn(t);
  const { post, clock, warnings } = await open();
  await post(signed("ann", "0.ts"));
  writeFileSync(join(folder, "0.ts"), bytesOf("x.ts"));
  writeFileSync(join(folder, "1.ts"), "\0short");
  clock.pass(500);
  assert.deepEqual(Object.values(await post(signed("ann", "0.ts"))), [hashOf(bytesOf("x.ts"))]);
  assert.equal(await post(signed("ann", "1.ts")), "502 origin-map-mismatch");
  assert.match(warnings.at(-1) ?? "", /1\.ts.*another size.*--origin-map/);
});

test("a mapped URL is read without the viewer's signature, and no message names it", async (t) => {
  const { origin, open } = await signedCdn(t);
  const inside = await cdn(t, ({ pathname }) =>
    pathname === "/packaged/0.ts" ? bytesOf("0.ts") : undefined,
  );
  const { post, warnings } = await open(`${inside.url}/packaged/`);
  assert.deepEqual(Object.values(await post(signed("ann", "0.ts"))), [hashOf(bytesOf("0.ts"))]);
  assert.equal(await post(signed("forged", "0.ts")), "502 origin-failed");
  assert.equal(await post(signed("ann", "1.ts")), "502 origin-map-mismatch");
  assert.deepEqual([origin.downloads(), inside.requests[0]?.url], [[], "/packaged/0.ts"]);
  assert.ok(!warnings.join().includes(inside.url));
  assert.equal(await post([`${inside.url}/packaged/0.ts`]), "403 resource-origin-not-allowed");
});

test("a mapping that is malformed, or names no folder, stops the server with the fix", async (t) => {
  const missing = join(storeFolder(t), "missing");
  for (const mapping of ["https://cdn.example/", "cdn.example=/srv", `https://cdn.example/=${missing}`])
    await assert.rejects(startSignalingServer({ port: 0, logLevel: "silent", originMap: [mapping] }), {
      code: "bad-option",
      message: /origin-?map/i,
    });
});

test("a CDN that refuses by a redirect or with a page admits to no mapped file", async (t) => {
  const { folder } = await signedCdn(t);
  const url = await serve(t, ({ url = "" }, response) => {
    if (url.endsWith("?slate")) response.writeHead(302, { location: "/video/denied.ts" }).end();
    else if (url.endsWith("?page")) response.writeHead(200, { "content-type": "text/html" }).end();
    else response.writeHead(200, { "content-length": bytesOf("0.ts").length }).end(bytesOf("0.ts"));
  });
  const { post, get } = await titleStage(t, [], { originMap: [`${url}/video/=${folder}`] });
  assert.equal(Object.keys(await post(["/video/0.ts"])).length, 1);
  for (const query of ["?slate", "?page"]) {
    assert.equal(await post([`/video/0.ts${query}`]), "502 resource-not-media");
    assert.equal((await get("/manifest", { url: `${url}/video/0.ts${query}` })).status, 502);
  }
});

test("removing an ignored part of a path does not lead out of a mapping", async (t) => {
  const { origin } = await signedCdn(t);
  const originMap = [`${origin.url}/video/=${origin.url}/inside/`];
  const { post } = await titleStage(t, [], { originMap, manifestIgnorePath: ["/s-[0-9a-f]+"] });
  assert.equal(await post(signed("ann", "/s-1../admin/0.ts")), "403 resource-origin-not-allowed");
});

test("reading a mapped folder spends the byte budget of one address, and not that of all", async (t) => {
  const { origin, folder } = await signedCdn(t);
  const { post } = await titleStage(t, [], {
    originMap: [`${origin.url}/video/=${folder}`],
    manifestBytesPerHour: 1,
    manifestAddressBytesPerHour: 1,
  });
  await post(signed("ann", "0.ts"));
  assert.deepEqual(Object.keys(await post(["/video/0.ts?token=bob&n=1"])), ["/video/0.ts?token=bob&n=1"]);
  assert.equal(await post(signed("bob", "1.ts")), "429 too-many-bytes-from-address");
  assert.deepEqual(Object.keys(await post(signed("bob", "1.ts"), { address: "b" })), signed("bob", "1.ts"));
});
