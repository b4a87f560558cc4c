import assert from "node:assert/strict";
import { test } from "node:test";
import { Players } from "#sdk/site/service-worker/players.ts";
import { VIDEO } from "../../../support/site/worker-stage.ts";

/*
 * Node has no IndexedDB, as browsers where storage is forbidden. What outlives a worker is tested in
 * test/e2e/site/service-worker-media.full.test.ts.
 */

const MP4 = { mediaType: "video/mp4", isOptedIn: false };
const FIRST = { url: VIDEO, range: "bytes=0-" };
const JUMP = { url: VIDEO, range: "bytes=1000-" };
const WHOLE = { url: VIDEO, range: null };

async function playersOf(...open: string[]) {
  const pages = { matchAll: async () => open.map((id) => ({ id, postMessage: () => undefined })) };
  const players = new Players(pages);
  await players.records.loaded;
  return { players, open };
}

test("while it is not known what an earlier worker did, nothing can be said", async () => {
  const { players } = await playersOf();
  assert.equal(new Players({ matchAll: async () => [] }).isHandled("page", FIRST, MP4), undefined);
  assert.equal(players.isHandled("page", FIRST, MP4), true);
});

test("a player of a listed file stays with the Service Worker when the file is no longer listed", async () => {
  const { players } = await playersOf("page");
  for (const first of [FIRST, WHOLE]) {
    assert.equal(players.isHandled("page", first, MP4), true);
    assert.equal(players.isHandled("page", JUMP, undefined), true);
  }
});

test("what was not listed when it began remains the network's, however its URL is written", async () => {
  const { players } = await playersOf("page", "other");
  assert.equal(players.isHandled("page", FIRST, undefined), false);
  assert.equal(players.isHandled("page", JUMP, MP4), false);
  assert.equal(players.isHandled("page", { ...FIRST, url: VIDEO.replace("video", "vide%6F") }, MP4), false);
  assert.equal(players.isHandled("other", FIRST, MP4), true, "another page's player is another");
});

test("on a page loaded before the Service Worker, it serves only players whose first request it sees", async () => {
  const { players } = await playersOf("page");
  players.addLatePage("page", []);
  assert.equal(players.isHandled("page", JUMP, MP4), false);
  assert.equal(
    players.isHandled("page", FIRST, MP4),
    false,
    "it has begun: a player asks for its beginning again",
  );
  const other = VIDEO.replace("video", "other");
  assert.equal(players.isHandled("page", { ...FIRST, url: other }, MP4), true);
  assert.equal(players.isHandled("page", { ...JUMP, url: other }, MP4), true);
});

test("an unknown player's seek is left to the network when the file is not listed", async () => {
  const { players } = await playersOf("page");
  assert.equal(players.isHandled("page", JUMP, undefined), false);
});

test("what a page says that it has begun remains the network's, from its first byte on", async () => {
  const { players } = await playersOf("page");
  players.addLatePage("page", [`${VIDEO}#t=10`]);
  assert.equal(players.isHandled("page", FIRST, MP4), false);
});

test("what the network was seen to begin is its own", async () => {
  const { players } = await playersOf("page");
  assert.equal(players.isHandled("page", FIRST, MP4), true);
  players.leaveToNetwork("page", VIDEO);
  assert.equal(players.isHandled("page", JUMP, MP4), false);
});

test("what is known of pages that are gone is forgotten", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const tidied = async () => {
    t.mock.timers.tick(1000);
    await new Promise(setImmediate);
  };
  const { players, open } = await playersOf("page", "other");
  assert.equal(players.isHandled("page", FIRST, undefined), false);
  await tidied();
  assert.equal(players.isHandled("page", JUMP, MP4), false, "it is open still");
  open.shift();
  players.addLatePage("other", []);
  await tidied();
  assert.equal(players.isHandled("page", JUMP, MP4), true);
});

for (const playlist of ["/film/index.m3u8?token=1.mp4", "/play?id=1", "https://cdn.example/a.mp4/index.m3u8"])
  test(`native HLS from ${playlist} gets all segments from the network, whatever their names`, async () => {
    const { players } = await playersOf("page", "other");
    assert.equal(players.isHandled("page", FIRST, MP4), true);
    players.loads("page", new URL(playlist, VIDEO).href, undefined);
    const request = (name: string) => ({ ...FIRST, url: new URL(name, VIDEO).href });
    assert.equal(players.isHandled("page", request("init.mp4"), MP4), false);
    assert.equal(players.isHandled("page", JUMP, MP4), true, "a video that has begun continues");
    assert.equal(players.isHandled("page", request("marked.mp4"), { ...MP4, isOptedIn: true }), true);
    const marked = { mediaType: "application/vnd.apple.mpegurl", isOptedIn: true };
    assert.equal(players.isHandled("page", request("marked.m3u8"), marked), false);
    assert.equal(players.isHandled("other", request("init.mp4"), MP4), true);
  });

test("a video file is no sign of a stream, and a late page that told nothing may play one", async () => {
  const { players } = await playersOf("page", "other");
  players.loads("page", "https://cdn.example/intro.WEBM#t=1", undefined);
  players.loads("page", VIDEO, "video/mp4");
  assert.equal(players.isHandled("page", FIRST, MP4), true);
  players.addLatePage("other", undefined);
  assert.equal(players.isHandled("other", FIRST, MP4), false);
});
