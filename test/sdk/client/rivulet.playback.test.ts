import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import type { Environment } from "#sdk/client/environment.ts";
import { Session } from "#sdk/client/session/session.ts";
import { FetchOrigin } from "#sdk/platform/origin/origin.ts";
import { deferred, settled } from "../../support/client/sample.ts";
import { bytesIn, VIDEO } from "../../support/client/site.ts";
import { storeWith } from "../../support/client/store-with.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";

const NOW = { playback: { dueInMs: 0 } };
const SOON = { playback: { dueInMs: 60_000 } };
const PATIENT = { patienceMs: 60_000 };

/** An origin that records the requested URLs, path and query. */
function noted(urls: string[]): Partial<Environment> {
  const noting = (url: string, init: RequestInit) => {
    const { pathname, search } = new URL(url);
    urls.push(pathname + search);
    return fetch(url, init);
  };
  return {
    origin: () => new FetchOrigin({ fetch: noting, random: seededRandom(1), retries: 1, backoffMs: 1 }),
  };
}

/** A visitor whose manifest comes when the test says so. */
async function waitingForManifest(t: TestContext) {
  const gate = deferred();
  // Before its visitors go: nobody is to sit out the silence of a manifest that never comes.
  t.after(() => gate.resolve());
  const site = await openVirtualSite(t);
  const plain: string[] = [];
  const held: Environment["fetch"] = async (input, init) => {
    const url = new URL(String(input), site.origin.url);
    if (url.pathname === "/rivulet.json") await gate.promise;
    else plain.push(url.pathname);
    return fetch(url, init);
  };
  return {
    ...site.visit({ environment: { fetch: held } }),
    plain,
    release: () => gate.resolve(),
  };
}

test("two viewers share a file under different signed URLs, and each requests its own URL from the origin", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const urls: string[] = [];
  const alice = visit({ environment: noted(urls) });
  await alice.rivulet.ready;
  assert.deepEqual(await bytesIn(await alice.rivulet.fetch("/video.bin?token=alice", NOW)), VIDEO);
  assert.deepEqual([...new Set(urls)], ["/video.bin?token=alice"]);
  const bob = visit({ environment: noted(urls), options: PATIENT });
  assert.deepEqual(await bytesIn(await bob.rivulet.fetch("/video.bin?token=bob", SOON)), VIDEO);
  assert.ok(bob.rivulet.stats.peerBytes > 0);
  assert.deepEqual([...alice.plain, ...bob.plain], []);
  const carol = visit({ environment: noted(urls), options: { upload: false } });
  urls.length = 0;
  await carol.rivulet.ready;
  await bytesIn(await carol.rivulet.fetch("/data.json?token=carol", NOW));
  assert.deepEqual(urls, ["/data.json?token=carol"]);
  assert.equal(origin.log.copies("/video.bin"), 1);
});

test("the Response of a signed URL has that URL", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const { rivulet } = visit();
  await rivulet.ready;
  const response = await rivulet.fetch("/video.bin?token=1#t=5", NOW);
  assert.equal(response.url, `${origin.url}/video.bin?token=1`);
  await response.body?.cancel();
});

test("where a query names another segment, media is found with its query only", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet, plain } = visit({ options: { mediaQuery: "match" } });
  await rivulet.ready;
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin?part=2", NOW)), VIDEO);
  assert.deepEqual(plain, ["/video.bin?part=2"]);
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin", NOW)), VIDEO);
  assert.deepEqual(plain, ["/video.bin?part=2"]);
});

test("media that no http origin serves is the page's own fetch", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const requested: string[] = [];
  const own: Environment["fetch"] = (input, init) => {
    requested.push(String(input));
    return fetch(new URL(String(input), origin.url), init);
  };
  const { rivulet } = visit({ environment: { fetch: own } });
  await rivulet.ready;
  assert.equal(await (await rivulet.fetch("data:text/plain,hello", NOW)).text(), "hello");
  assert.deepEqual(requested.slice(1), ["data:text/plain,hello"]);
});

test("media that is needed now does not wait for a manifest that is slow to come; a file does", async (t) => {
  const { rivulet, plain, release } = await waitingForManifest(t);
  let fileCame = false;
  const file = rivulet.fetch("/video.bin").finally(() => {
    fileCame = true;
  });
  const media = await rivulet.fetch("/video.bin", NOW);
  assert.deepEqual(await bytesIn(media), VIDEO);
  assert.deepEqual([plain, fileCame], [["/video.bin"], false]);
  release();
  assert.deepEqual(await bytesIn(await file), VIDEO);
  assert.deepEqual(plain, ["/video.bin"]);
});

test("a request that peers cannot serve does not wait for the manifest", async (t) => {
  const { rivulet } = await waitingForManifest(t);
  const since = performance.now();
  for (const init of [
    { cache: "no-store" },
    { headers: { authorization: "Bearer x" } },
    { method: "HEAD" },
  ] as const)
    await bytesIn(await rivulet.fetch("/data.json", init));
  assert.ok(performance.now() - since < 500, "in virtual time");
});

test("media that is needed later waits for the manifest, for a while", async (t) => {
  const { rivulet, plain, release } = await waitingForManifest(t);
  const later = rivulet.fetch("/video.bin", { playback: { dueInMs: 1_000_000 } });
  // So long that what is needed now has given up waiting.
  await bytesIn(await rivulet.fetch("/data.json", NOW));
  assert.deepEqual(plain, ["/data.json"]);
  await settled();
  release();
  assert.deepEqual(await bytesIn(await later), VIDEO);
  assert.deepEqual(plain, ["/data.json"]);
});

test("the time that media waited for the manifest is taken off its deadline", async (t) => {
  let now = 0;
  const requested = t.mock.method(Session.prototype, "fetch", async () => undefined);
  const { rivulet, release } = await waitingForManifest(t);
  t.mock.method(performance, "now", () => now);
  const init = { playback: { dueInMs: 1_000_000 } };
  const fetching = [rivulet.fetch("/video.bin", init), rivulet.fetchListed("/video.bin", init)];
  now = 700;
  release();
  await Promise.all(fetching);
  assert.deepEqual(
    requested.mock.calls.map(({ arguments: [request] }) => request?.playback?.dueInMs),
    [999_300, 999_300],
  );
});

test("media that nobody waits for any more ends while the manifest is still on its way", async (t) => {
  const { rivulet } = await waitingForManifest(t);
  const abort = new AbortController();
  const ended: unknown[] = [];
  const fetching = rivulet.fetch("/video.bin", { ...SOON, signal: abort.signal });
  fetching.catch((reason: unknown) => ended.push(reason));
  await settled();
  assert.deepEqual(ended, []);
  const reason = new Error("seeked");
  abort.abort(reason);
  await settled();
  assert.deepEqual(ended, [reason]);
});

test("there is a bandwidth estimate after the first download, and none before", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  origin.pace.bytesPerSecond = 5_000_000;
  const { rivulet } = visit();
  const known = () => rivulet.line !== undefined;
  assert.ok(!known());
  await rivulet.ready;
  assert.ok(!known());
  await bytesIn(await rivulet.fetch("/video.bin", NOW));
  const { line } = rivulet;
  assert.ok(line && line.bytesPerSecond > 0 && line.bytesPerSecond < 20_000_000, JSON.stringify(line));
  assert.ok(line.firstByteMs >= 0);
  await rivulet.destroy();
  assert.ok(!known());
});

test("when all came from the store so far, the bandwidth estimate is 5 Mbit/s", async (t) => {
  const { visit } = await openVirtualSite(t);
  const kept = storeWith({ close: async () => undefined });
  const environment = { store: async () => kept };
  const first = visit({ environment }).rivulet;
  await bytesIn(await first.fetch("/video.bin"));
  await first.destroy();
  const { rivulet } = visit({ environment });
  await rivulet.ready;
  await bytesIn(await rivulet.fetch("/video.bin", NOW));
  assert.deepEqual([rivulet.stats.storeBytes, rivulet.stats.originBytes], [VIDEO.length, 0]);
  const { line } = rivulet;
  assert.deepEqual(line, { bytesPerSecond: 625_000, firstByteMs: 0 });
});
