import assert from "node:assert/strict";
import { test } from "node:test";
import { toBase64Url } from "#sdk/base/bytes.ts";
import { bytesOf, PIECE_BYTES, sha256 } from "../../support/client/sample.ts";
import { bytesIn, FILES, VIDEO } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";

test("a fetch of a listed URL is a Response like the origin's own", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet, plain } = visit();
  origin.faults.set("/video.bin", { headers: { "Content-Type": "video/mp4", "X-Cache": "HIT" } });
  const response = await rivulet.fetch("/video.bin#t=5");
  assert.equal(response.headers.get("x-cache"), "HIT");
  assert.ok(response instanceof Response);
  assert.deepEqual([response.status, response.ok, response.statusText], [200, true, "OK"]);
  assert.equal(response.url, `${origin.url}/video.bin`);
  assert.equal(response.headers.get("content-type"), "video/mp4");
  assert.equal(response.headers.get("content-length"), String(VIDEO.length));
  assert.equal(response.headers.get("accept-ranges"), "bytes");
  const clone = response.clone();
  assert.equal(clone.url, response.url);
  const [own, cloned] = await Promise.all([bytesIn(response), bytesIn(clone)]);
  assert.deepEqual(own, VIDEO);
  assert.deepEqual(cloned, VIDEO);
  assert.ok(response.bodyUsed);
  assert.deepEqual(plain, []);
});

test("a body may be read as JSON, as text or as a Blob", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet } = visit();
  const text = new TextDecoder().decode(FILES["data.json"]);
  assert.deepEqual(await (await rivulet.fetch("/data.json")).json(), JSON.parse(text));
  assert.equal(await (await rivulet.fetch("/data.json")).text(), text);
  const blob = await (await rivulet.fetch("/data.json")).blob();
  assert.deepEqual([blob.type, await blob.text()], ["application/json", text]);
});

test("an empty file is an empty body", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet, plain } = visit();
  const response = await rivulet.fetch("/empty.txt");
  assert.deepEqual([response.status, response.headers.get("content-length")], [200, "0"]);
  assert.equal((await bytesIn(response)).length, 0);
  const range = await rivulet.fetch("/empty.txt", { headers: { Range: "bytes=0-" } });
  assert.equal(range.status, 416);
  assert.deepEqual(plain, []);
});

test("ranges are served as the origin would, and only what they need is fetched", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  // With `patienceMs` ranges are rounded to pieces.
  const { rivulet, plain } = visit({ options: { patienceMs: 0 } });
  const { length } = VIDEO;
  const cases: readonly [string, number, number][] = [
    ["bytes=5-14", 5, 15],
    [`bytes=${PIECE_BYTES - 1}-${PIECE_BYTES}`, PIECE_BYTES - 1, PIECE_BYTES + 1],
    ["bytes=-9", length - 9, length],
    [`bytes=${length - 3}-`, length - 3, length],
    [`bytes=${length - 3}-${length + 50}`, length - 3, length],
  ];
  for (const [range, start, end] of cases) {
    const response = await rivulet.fetch("/video.bin", { headers: { range } });
    assert.equal(response.status, 206, range);
    assert.equal(response.headers.get("content-range"), `bytes ${start}-${end - 1}/${length}`);
    assert.equal(response.headers.get("content-length"), String(end - start));
    assert.deepEqual(await bytesIn(response), VIDEO.slice(start, end), range);
  }
  // Pieces 0 and 1, the last whole one and the rest.
  assert.ok(origin.log.bytes("/video.bin") < 4 * PIECE_BYTES);
  for (const range of [`bytes=${length}-`, "bytes=-0"]) {
    const response = await rivulet.fetch("/video.bin", { headers: { range } });
    assert.equal(response.status, 416, range);
    assert.equal(response.headers.get("content-range"), `bytes */${length}`);
    assert.equal(response.url, `${origin.url}/video.bin`);
  }
  const two = await rivulet.fetch("/video.bin", { headers: { Range: "bytes=0-1,4-5" } });
  assert.equal(two.status, 200);
  await two.body?.cancel();
  assert.deepEqual(plain, []);
});

test("requests that peers cannot serve go to the page's own fetch", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet, plain } = visit();
  await rivulet.ready;
  const integrity = `sha256-${Buffer.from(await sha256(VIDEO)).toString("base64")}`;
  const head = await rivulet.fetch("/video.bin", { method: "HEAD" });
  assert.deepEqual([head.status, (await bytesIn(head)).length], [200, 0]);
  const post = await rivulet.fetch("/video.bin", { method: "POST", body: "x" });
  assert.equal(post.status, 405);
  for (const init of [{ cache: "no-store" }, { integrity }, { headers: { "X-Own": "1" } }] as const) {
    assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin", init)), VIDEO);
  }
  const request = new Request(`${origin.url}/video.bin`, { headers: { "X-Own": "2" } });
  assert.deepEqual(await bytesIn(await rivulet.fetch(request)), VIDEO);
  assert.equal(origin.log.requests("/video.bin").at(-1)?.headers["x-own"], "2");
  assert.deepEqual(plain, Array(6).fill("/video.bin"));
  assert.equal(rivulet.stats.resources.length, 0);
});

test("a URL that is not listed, or has a query, is the page's own fetch", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet, plain } = visit();
  assert.equal((await rivulet.fetch("/other.txt")).status, 200);
  assert.equal((await rivulet.fetch("/none.txt")).status, 404);
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin?v=2")), VIDEO);
  assert.deepEqual(plain, ["/other.txt", "/none.txt", "/video.bin?v=2"]);
  await assert.rejects(rivulet.fetch("http://["), TypeError);
});

test("a URL object and a Request with a range are served too", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet, plain } = visit();
  const url = new URL("/video.bin", origin.url);
  assert.deepEqual(await bytesIn(await rivulet.fetch(url)), VIDEO);
  const request = new Request(url, { headers: { Range: "bytes=0-9" } });
  const response = await rivulet.fetch(request);
  assert.deepEqual([response.status, (await bytesIn(response)).length], [206, 10]);
  assert.deepEqual(plain, []);
});

test("five concurrent fetches of one URL download it from the origin once", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet } = visit();
  const bodies = await Promise.all(
    Array.from({ length: 5 }, async () => bytesIn(await rivulet.fetch("/video.bin"))),
  );
  for (const body of bodies) assert.deepEqual(body, VIDEO);
  assert.equal(origin.log.bytes("/video.bin"), VIDEO.length);
});

test("it says what the manifest lists, and how long that is", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet } = visit();
  assert.equal(rivulet.state, "starting");
  assert.equal(rivulet.sizeOf("/video.bin"), undefined, "Nothing is known while it starts.");
  await rivulet.ready;
  assert.equal(rivulet.state, "running");
  assert.equal(rivulet.sizeOf("video.bin"), VIDEO.length);
  assert.equal(rivulet.sizeOf(`${origin.url}/empty.txt#x`), 0);
  assert.ok(rivulet.lists("/empty.txt") && !rivulet.lists("/other.txt") && !rivulet.lists("/video.bin?x"));
  assert.ok(!rivulet.lists("http://["), "An invalid URL is not listed.");
  assert.equal(rivulet.error, undefined);
});

test("the ETag of a response that the origin had no part in names the bytes", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet } = visit();
  for (const url of ["/video.bin", "/data.json"]) await bytesIn(await rivulet.fetch(url));
  const [one, same, other] = await Promise.all(
    ["/video.bin", "/video.bin", "/data.json"].map(async (url) => {
      const response = await rivulet.fetch(url);
      await response.body?.cancel();
      return response.headers.get("etag");
    }),
  );
  assert.match(one ?? "", new RegExp(`^"[\\w-]{${toBase64Url(new Uint8Array(32)).length}}"$`));
  assert.equal(one, same);
  assert.notEqual(one, other);
});

test("a relative URL is resolved at the time of the call, even if the page navigates", async (t) => {
  const [shoes, hats] = [bytesOf(20, 1), bytesOf(20, 2)];
  const { visit, origin } = await openVirtualSite(t, { "shoes/prices.csv": shoes, "hats/prices.csv": hats });
  const { rivulet, plain, moveTo } = visit();
  for (const [path, name] of [
    ["/hats/", "news.txt"],
    ["/shoes/", "news.txt"],
  ] as const)
    origin.files.set(path + name, bytesOf(5, path.length));
  moveTo("/shoes/");
  const responses = [rivulet.fetch("prices.csv"), rivulet.fetch("news.txt")];
  moveTo("/hats/");
  responses.push(rivulet.fetch("prices.csv"), rivulet.fetch("news.txt"));
  const got = await Promise.all(responses.map(async (response) => bytesIn(await response)));
  assert.deepEqual(got, [shoes, bytesOf(5, 7), hats, bytesOf(5, 6)]);
  assert.deepEqual(plain, ["/shoes/news.txt", "/hats/news.txt"]);
  await rivulet.ready;
  assert.deepEqual([rivulet.lists("prices.csv"), rivulet.lists("video.bin")], [true, false]);
});
