import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { openStreamSite, SEGMENT_BYTES } from "../../../support/client/stream-site.ts";
import { casesOf } from "../../../support/full.ts";
import { waitFor } from "../../../support/wait-for.ts";

const openStream = inVirtualTime(openStreamSite);

const [ONE, TWO] = ["/films/1/index.m3u8", "/films/2/index.m3u8"];
const SOURCES = ["the service", "a manifest beside the playlist", "the page's manifest"] as const;

/** Alice has played two titles. */
async function openTwoTitles(t: TestContext, source: (typeof SOURCES)[number]) {
  const site = await openStream(t, source === "the service" ? {} : undefined);
  const [one, two] = [site.film("/films/1", 3), site.film("/films/2", 3)];
  const isNamed = source === "the page's manifest";
  if (isNamed) await site.listBeside("/films", [...one, ...two]);
  else if (source !== "the service") {
    await site.listBeside("/films/1", one);
    await site.listBeside("/films/2", two);
  }
  const viewer = () => site.viewer(isNamed ? { manifest: "/films/rivulet.json" } : {});
  const alice = viewer();
  await alice.load(ONE, one);
  await alice.load(TWO, two);
  return { ...site, one, two, alice, viewer };
}

for (const source of casesOf(SOURCES, 2)) {
  test(`a stopped title is not served while another one is, with hashes from ${source}`, async (t) => {
    const { one, two, alice, viewer } = await openTwoTitles(t, source);
    const bob = viewer();
    await bob.follow(TWO, two.slice(0, 1));
    alice.rivulet.stopSeeding(`${ONE}#t=30`);
    await bob.play(TWO, two.slice(1));
    const { peerBytes } = bob.rivulet.stats;
    assert.ok(peerBytes >= 2 * SEGMENT_BYTES);
    await bob.load(ONE, one.slice(0, 1));
    await bob.play(ONE, one.slice(1), 1000);
    assert.equal(bob.rivulet.stats.peerBytes, peerBytes);
  });

  test(`a stopped title is seeded once it is played again, with hashes from ${source}`, async (t) => {
    const { one, alice, viewer } = await openTwoTitles(t, source);
    alice.rivulet.stopSeeding(ONE);
    await alice.load(ONE, source === "the page's manifest" ? one.slice(0, 1) : one);
    const bob = viewer();
    await bob.follow(ONE, one);
    assert.ok(bob.rivulet.stats.peerBytes >= 2 * SEGMENT_BYTES);
  });
}

test("the page leaves a stopped title's swarms, and a segment that was in flight does not bring it back", async (t) => {
  const { film, viewer, server, origin } = await openStream(t, {});
  const [first, late] = film("/films/1", 2);
  assert.ok(first && late);
  const { rivulet, load } = viewer();
  await load(ONE, [first]);
  await waitFor(() => server.stats().rooms === 1);
  rivulet.stopSeeding(ONE);
  await rivulet.keep(late.path, late.bytes, { playback: { dueInMs: 0, playlist: origin.url + ONE } });
  await waitFor(() => server.stats().rooms === 0);
  assert.equal(rivulet.stats.originBytes, 2 * SEGMENT_BYTES);
});
