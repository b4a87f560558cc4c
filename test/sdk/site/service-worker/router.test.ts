import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { KeepAlive } from "#sdk/site/service-worker/keep-alive.ts";
import { KnownManifests } from "#sdk/site/service-worker/listed-files.ts";
import { PeerHistory } from "#sdk/site/service-worker/peer-history.ts";
import { PlayerResponder } from "#sdk/site/service-worker/player-responder.ts";
import { Players } from "#sdk/site/service-worker/players.ts";
import { Responder } from "#sdk/site/service-worker/responder.ts";
import { Router } from "#sdk/site/service-worker/router.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { fakeNetwork } from "../../../support/site/fake-network.ts";
import { FakePages, listedOf, OTHER_BYTES, VIDEO, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

async function openRouter(t: TestContext) {
  const listed = await listedOf(VIDEO_BYTES, "video/mp4");
  const network = fakeNetwork(t, OTHER_BYTES);
  const pages = new FakePages();
  const [players, heads] = [new Players(pages), new OriginHeads()];
  await players.records.loaded;
  const manifests = new KnownManifests(async () => new Map());
  t.mock.method(manifests, "find", (url: string) => (url === VIDEO ? listed : undefined));
  const keepAlive = new KeepAlive(pages);
  t.mock.method(keepAlive, "begin", () => () => undefined);
  t.mock.method(keepAlive, "passedThrough", () => undefined);
  const router = new Router({ pages, heads, players, keepAlive, peerHistory: new PeerHistory() }, manifests);
  return { listed, network, players, heads, router };
}

test("a player whose hashes have shown another file gets the origin's bytes after a seek, and nothing confirms that file", async (t) => {
  const { listed, network, players, heads, router } = await openRouter(t);
  players.isHandled("a", { url: VIDEO, range: "bytes=0-" }, listed);
  heads.record(listed, new Headers(), { isListed: false, isCached: false });

  const range = `bytes=${VIDEO_BYTES.length - 10}-`;
  const request = Object.defineProperty(new Request(VIDEO, { headers: { range } }), "destination", {
    value: "video",
  });
  const response = await router.respond({ request, clientId: "a" } as never, { url: VIDEO, range });
  assert.deepEqual(new Uint8Array((await response?.arrayBuffer()) ?? []), OTHER_BYTES.slice(-10));
  assert.deepEqual([network.requests.map((one) => one.range), heads.get(listed)?.isListed], [[range], false]);
});

test("a request for several ranges, or for none of the file's bytes, is left to the origin", async (t) => {
  const { listed, heads, router } = await openRouter(t);
  heads.record(listed, new Headers(), { isListed: true, isCached: false });
  const respond = (range: string) => {
    const request = new Request(VIDEO, { headers: { range } });
    return router.respond({ request, clientId: "a" } as never, { url: VIDEO, range });
  };
  assert.equal((await respond("bytes=0-9"))?.status, 206);
  for (const range of ["bytes=0-9,20-29", `bytes=${VIDEO_BYTES.length}-`, "items=0-9"])
    assert.equal(respond(range), undefined, range);
});

test("peers can continue a player's response if its file has 4 MiB or more, whatever the range", async (t) => {
  const { listed, heads, router } = await openRouter(t);
  const respond = (text: string) => async () => ({ response: new Response(text), isSynthetic: true });
  t.mock.method(Responder.prototype, "get", respond("small"));
  t.mock.method(PlayerResponder.prototype, "get", respond("large"));
  t.mock.method(router.admission, "admits", async () => true);
  const range = "bytes=1000-";
  const request = Object.defineProperty(new Request(VIDEO, { headers: { range } }), "destination", {
    value: "video",
  });
  const play = async (sizeBytes: number) => {
    heads.record(Object.assign(listed, { sizeBytes }), new Headers(), { isListed: true, isCached: false });
    return (await router.respond({ request, clientId: "a" } as never, { url: VIDEO, range }))?.text();
  };
  assert.deepEqual([await play(4 * MIB - 1), await play(4 * MIB)], ["small", "large"]);
});

test("a script's small range of an unknown file goes the browser's own way, unless the site waits for peers", async (t) => {
  const { router } = await openRouter(t);
  const leader = { hasPeers: true, waitsForPeers: false };
  t.mock.method(router.leaders, "get", () => leader);
  t.mock.method(Responder.prototype, "get", async () => ({ response: new Response(), isSynthetic: true }));
  const isHandled = (range: string | null) =>
    router.respond({ request: new Request(VIDEO), clientId: "a" } as never, { url: VIDEO, range }) !==
    undefined;
  assert.deepEqual([isHandled(null), isHandled("bytes=0-99999")], [true, false]);
  leader.waitsForPeers = true;
  assert.equal(isHandled("bytes=0-99999"), true);
});
