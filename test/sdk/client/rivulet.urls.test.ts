import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Mock, type TestContext, test } from "node:test";
import { serveInMemory } from "../../support/client/memory-fetch.ts";
import { bytesIn, VIDEO } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";
import { startTestOrigin, type TestOrigin } from "../../support/test-origin.ts";

const PATIENT = { patienceMs: 60_000, minBytesPerSecond: 1 };
const SEGMENT = { playback: { dueInMs: 0 } };
/** As long as the listed file, and the same up to its last byte. */
const ADVERT = VIDEO.map((byte, at) => (at === VIDEO.length - 1 ? byte ^ 1 : byte));

async function secondHost(t: TestContext, path: string, bytes: Uint8Array): Promise<TestOrigin> {
  const host = await startTestOrigin({ files: new Map([[path, bytes]]) });
  t.after(() => host.close());
  serveInMemory(t, host.server);
  return host;
}

test("a look-alike on another host or with a query gets its own bytes, whole and by range", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const info = console.info as Mock<typeof console.info>;
  const host = await secondHost(t, "/ads/video.bin", ADVERT);
  origin.files.set("/advert", ADVERT);
  origin.server.prependListener("request", (request) => {
    if (request.url?.includes("?")) request.url = "/advert";
  });
  const { rivulet, of } = visit();
  await rivulet.ready;
  await bytesIn(await rivulet.fetch("/video.bin"));
  const other = `${host.url}/ads/video.bin`;
  for (const url of [other, other, "/video.bin?v=2", "/video.bin?ad=2"])
    for (const init of [{}, SEGMENT]) {
      assert.deepEqual(await bytesIn(await rivulet.fetch(url, init)), ADVERT, url);
      const part = await rivulet.fetch(url, { ...init, headers: { range: "bytes=10-" } });
      assert.deepEqual(await bytesIn(part), ADVERT.slice(10), url);
      assert.equal(rivulet.lists(url), false);
    }
  assert.deepEqual(of("problem"), []);
  const suggested = info.mock.calls.map((call) => /set (\w+)/.exec(String(call.arguments[0]))?.[1]);
  assert.deepEqual(suggested, ["mirrors", "ignoreQuery"]);
});

test("a declared mirror and version come from peers, without a download", async (t) => {
  const { visit } = await openVirtualSite(t);
  const host = await secondHost(t, "/cdn/video.bin", VIDEO);
  const first = visit();
  await first.rivulet.ready;
  await bytesIn(await first.rivulet.fetch("/video.bin"));
  const { rivulet } = visit({ options: { ...PATIENT, mirrors: [`${host.url}/cdn`], ignoreQuery: ["v"] } });
  const url = `${host.url}/cdn/video.bin?v=2`;
  assert.deepEqual(await bytesIn(await rivulet.fetch(url)), VIDEO);
  assert.deepEqual(
    [rivulet.stats.peerBytes, rivulet.sizeOf(url), host.log.bytes()],
    [VIDEO.length, VIDEO.length, 0],
  );
});

test("what peers lack is requested by the URL of each request", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const urls: string[] = [];
  const { rivulet } = visit({ options: { ignoreQuery: ["v"], patienceMs: 0 } });
  await rivulet.ready;
  origin.server.prependListener("request", (request) => urls.push(request.url ?? ""));
  await bytesIn(await rivulet.fetch("/video.bin?v=2", { headers: { range: "bytes=0-9" } }));
  assert.deepEqual([...new Set(urls.splice(0))], ["/video.bin?v=2"]);
  await bytesIn(await rivulet.fetch("/video.bin"));
  assert.deepEqual([...new Set(urls)].sort(), ["/rivulet.json", "/video.bin"]);
});

test("exclude means the listed path, whichever mirror is asked", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet } = visit({ options: { mirrors: ["https://cdn.example/a/"], exclude: ["/video.bin"] } });
  await rivulet.ready;
  const listed = ["video.bin", "data.json"].map((name) => rivulet.lists(`https://cdn.example/a/${name}`));
  assert.deepEqual(listed, [false, true]);
});

test('with mediaQuery "ignore" any query of a segment is the listed one', async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet, plain } = visit({ options: { mediaQuery: "ignore" } });
  await rivulet.ready;
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin?session=1", SEGMENT)), VIDEO);
  assert.deepEqual(plain, []);
});

test("the paths of a redirected manifest are relative to its final URL", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  origin.files.set("/v2/rivulet.json", origin.files.get("/rivulet.json") ?? assert.fail());
  const redirecting = createServer((_request, response) =>
    response.writeHead(302, { location: `${origin.url}/v2/rivulet.json`, connection: "close" }).end(),
  );
  await once(redirecting.listen(0, "127.0.0.1"), "listening");
  t.after(() => void redirecting.close());
  serveInMemory(t, redirecting);
  const from = `http://127.0.0.1:${(redirecting.address() as AddressInfo).port}`;
  const { rivulet } = visit({ options: { manifest: `${from}/latest.json` } });
  await rivulet.ready;
  assert.deepEqual([rivulet.lists("/v2/video.bin"), rivulet.lists(`${from}/video.bin`)], [true, false]);
});
