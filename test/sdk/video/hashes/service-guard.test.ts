import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { openStreamSite, SEGMENT_BYTES } from "../../../support/client/stream-site.ts";
import { signedToken, TOKEN_SECRET } from "../../../support/signaling/tokens.ts";
import { waitFor } from "../../../support/wait-for.ts";

const openStream = inVirtualTime(openStreamSite);

const FILM = "/film/index.m3u8";

async function openGuarded(t: TestContext) {
  const site = await openStream(t, { tokenSecret: TOKEN_SECRET, manifestRequireToken: true });
  const member = (folders: readonly string[]) =>
    site.viewer({
      authHeaders: [],
      token: () => signedToken({ streams: folders.map((folder) => site.origin.url + folder) }),
    });
  return { ...site, member };
}

test("a token for each title admits to it, and the next title gets the next token", async (t) => {
  const { film, member } = await openGuarded(t);
  const [trailer, segments] = [film("/trailer", 2), film("/film")];
  await member(["/film/"]).load(FILM, segments);
  const folders = ["/trailer/"];
  const bob = member(folders);
  await bob.load("/trailer/index.m3u8", trailer);
  await waitFor(() => bob.rivulet.stats.tracker === "up");
  folders[0] = "/film/";
  await bob.follow(FILM, segments);
  assert.ok(bob.rivulet.stats.peerBytes >= 5 * SEGMENT_BYTES);
  assert.deepEqual(bob.of("problem"), []);
});

test("a viewer who returns to a title gets its token again, and meets those who came meanwhile", async (t) => {
  const { film, member } = await openGuarded(t);
  const [trailer, segments] = [film("/trailer", 3), film("/film", 10)];
  await member(["/film/"]).load(FILM, segments.slice(0, 2));
  await member(["/trailer/"]).load("/trailer/index.m3u8", trailer);
  const folders = ["/film/"];
  const bob = member(folders);
  await bob.follow(FILM, segments.slice(0, 2));
  folders[0] = "/trailer/";
  await bob.play("/trailer/index.m3u8", trailer.slice(0, 1));
  await waitFor(() => bob.rivulet.stats.peers.length === 2);
  await member(["/film/"]).load(FILM, segments);
  folders[0] = "/film/";
  await bob.play(FILM, segments.slice(2, 3));
  await waitFor(() => bob.rivulet.stats.peers.length === 3);
  assert.deepEqual(bob.of("problem"), []);
});

test("viewers who meet in the track of an advert get nothing of each other's titles", async (t) => {
  const { film, playlist, member } = await openGuarded(t);
  const advert = film("/advert", 3);
  // Even a playlist that lists the same segments admits only to itself.
  const segments = [...advert, ...film("/film", 3)];
  for (const path of [FILM, "/other/index.m3u8"]) playlist(path, segments);
  const ann = member(["/film/", "/advert/"]);
  await ann.load(FILM, segments);
  const eve = member(["/other/", "/advert/"]);
  await eve.follow("/other/index.m3u8", segments, 2);
  assert.deepEqual([eve.rivulet.stats.peerBytes, ann.rivulet.stats.uploadedBytes], [0, 0]);
});

test("admitted viewers share a live stream of the service, under the prefix of its playlist", async (t) => {
  const { film, member } = await openGuarded(t);
  const segments = film("/film", 4).map((one) => ({ ...one, live: true }));
  const [ann, bob] = [member(["/film/"]), member(["/film/"])];
  await ann.load(FILM, segments.slice(0, 1));
  // A live viewer keeps segments only while it has a peer.
  await member(["/film/"]).follow(FILM, segments.slice(0, 1));
  await waitFor(() => ann.rivulet.stats.peers.length > 0);
  await ann.load(FILM, segments.slice(1));
  await bob.load(FILM, segments.slice(0, 1));
  await waitFor(() => bob.rivulet.stats.peers.length === 2);
  await bob.play(FILM, segments.slice(1));
  assert.equal(bob.rivulet.stats.peerBytes, 3 * SEGMENT_BYTES);
  assert.deepEqual([...ann.of("problem"), ...bob.of("problem")], []);
});
