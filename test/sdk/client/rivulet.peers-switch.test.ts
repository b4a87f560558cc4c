import assert from "node:assert/strict";
import { test } from "node:test";
import { openStreamSite, SEGMENT_BYTES } from "#test/support/client/stream-site.ts";
import { inVirtualTime, openVirtualSite } from "#test/support/client/virtual-site.ts";
import { waitFor } from "#test/support/wait-for.ts";

const FILM = "/film/index.m3u8";

test("with peers off a player does not wait for them, and with peers on again it loads from them", async (t) => {
  const { film, listBeside, viewer } = await inVirtualTime(openStreamSite)(t);
  // The names have no order, so that nothing is prefetched.
  const segments = film("/film", 4, (number) => `${"qwer"[number]}.ts`);
  await listBeside("/film", segments);
  const [alice, { rivulet, follow, play, of }] = [viewer(), viewer()];
  await alice.load(FILM, segments);
  await follow(FILM, segments.slice(0, 2));

  rivulet.setPeers(false);
  assert.deepEqual(rivulet.sharing, { downloads: false, uploads: false, because: ["peers"] });
  const since = performance.now();
  await play(FILM, segments.slice(2, 3));
  assert.ok(performance.now() - since < 500, "in virtual time");
  assert.deepEqual([rivulet.stats.peers, rivulet.stats.originReasons["visitor-policy"]], [[], SEGMENT_BYTES]);

  rivulet.setPeers(true);
  await waitFor(() => rivulet.stats.peers.length > 0);
  await play(FILM, segments.slice(3));
  assert.deepEqual([rivulet.stats.peerBytes, of("problem")], [2 * SEGMENT_BYTES, []]);
});

test("the connections that the switch has closed cause no backoff", async (t) => {
  const { visit } = await openVirtualSite(t);
  const [{ rivulet }] = [visit(), visit()];
  const since = performance.now();
  for (let count = 0; count < 6; count++) {
    await waitFor(() => rivulet.stats.peers.length > 0);
    rivulet.setPeers(false);
    rivulet.setPeers(true);
  }
  assert.ok(performance.now() - since < 3000, "in virtual time");
});

for (const hashes of ["service", "manifest"] as const)
  test(`with hashes from a ${hashes}, a page that starts with \`peers: false\` shares once they are on`, async (t) => {
    const { film, listBeside, viewer } = await openStreamSite(t, hashes === "service" ? {} : undefined);
    const segments = film("/film", 9);
    if (hashes === "manifest") await listBeside("/film", segments);
    await viewer().load(FILM, segments);
    const { rivulet, play, follow, of } = viewer({ peers: false });
    assert.throws(() => rivulet.setPeers("on" as never), { code: "bad-option" });
    await play(FILM, segments.slice(0, 6));
    assert.deepEqual([rivulet.stats.tracker, rivulet.stats.originBytes], ["off", 6 * SEGMENT_BYTES]);
    rivulet.setPeers(true);
    await follow(FILM, segments.slice(6));
    assert.deepEqual([rivulet.stats.peerBytes, of("problem")], [2 * SEGMENT_BYTES, []]);
  });
