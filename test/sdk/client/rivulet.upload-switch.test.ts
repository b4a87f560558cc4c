import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeFrame } from "#sdk/protocol/frame.ts";
import { openStreamSite, SEGMENT_BYTES } from "../../support/client/stream-site.ts";
import { inVirtualTime, openVirtualSite } from "../../support/client/virtual-site.ts";
import { waitFor } from "../../support/wait-for.ts";

const openFilmSite = inVirtualTime(openStreamSite);

const FILM = "/film/index.m3u8";

test("uploads are switched off and on while a peer stays connected", async (t) => {
  const { film, listBeside, viewer, network } = await openFilmSite(t);
  const segments = film("/film", 4, (number) => `${"qwer"[number]}.ts`);
  await listBeside("/film", segments);
  const [alice, bob] = [viewer(), viewer()];
  await alice.load(FILM, segments);
  await bob.follow(FILM, segments.slice(0, 2));

  alice.rivulet.setUpload(false);
  assert.deepEqual(alice.rivulet.sharing, { downloads: true, uploads: false, because: ["upload"] });
  await bob.play(FILM, segments.slice(2, 3), 1000);
  assert.equal(alice.rivulet.stats.uploadedBytes, SEGMENT_BYTES);

  const unchokes: true[] = [];
  network.tamper = (frame) => {
    // It is counted once it has arrived, in the next turn of the event loop.
    if (decodeFrame(frame).type === "unchoke") setImmediate(() => setImmediate(() => unchokes.push(true)));
    return frame;
  };
  alice.rivulet.setUpload(true);
  assert.deepEqual(alice.rivulet.sharing, { downloads: true, uploads: true, because: [] });
  await waitFor(() => unchokes.length > 0 && bob.rivulet.stats.peers.length === 1);
  await bob.play(FILM, segments.slice(3));
  assert.equal(bob.rivulet.stats.peerBytes, 2 * SEGMENT_BYTES);
  assert.deepEqual(alice.of("peer-disconnected"), []);
});

test("the switch replaces the option, also before the engine runs", async (t) => {
  const { visit } = await openVirtualSite(t);
  for (const upload of [true, false]) {
    const { rivulet } = visit({ options: { upload }, onMade: (made) => made.setUpload(!upload) });
    await rivulet.ready;
    assert.equal(rivulet.sharing.uploads, !upload);
  }
});

test("both calls apply to an engine that is starting, and to one that runs", async (t) => {
  const { film, listBeside, viewer, server, origin } = await openFilmSite(t);
  const segments = film("/film", 1);
  await listBeside("/film", segments);
  const { rivulet, load } = viewer();
  rivulet.setUpload(false);
  await load(FILM, segments);
  assert.deepEqual(rivulet.sharing.because, ["upload"]);
  rivulet.setUpload(true);
  assert.equal(rivulet.sharing.uploads, true);
  await waitFor(() => server.stats().members > 0);
  rivulet.stopSeeding(origin.url + FILM);
  await waitFor(() => server.stats().members === 0);
});

test("the switch does not override the visitor's conditions", async (t) => {
  const { film, listBeside, viewer } = await openFilmSite(t);
  const segments = film("/film", 2);
  await listBeside("/film", segments);
  const conditions = () =>
    ({
      sharingLimit: "no-uploads",
      because: ["metered"],
      relayOnly: false,
      onChange: () => () => {},
    }) as const;
  const [phone, bob] = [viewer({}, { conditions }), viewer()];
  await bob.load(FILM, segments.slice(0, 1));
  await phone.load(FILM, segments);
  phone.rivulet.setUpload(true);
  await waitFor(() => bob.rivulet.stats.peers.length === 1);
  await bob.play(FILM, segments.slice(1), 1000);
  assert.deepEqual([phone.rivulet.sharing.because, bob.rivulet.stats.peerBytes], [["metered"], 0]);
});

test("a bad argument is refused, and changes nothing", async (t) => {
  const { rivulet } = (await openVirtualSite(t)).visit({ options: { upload: false } });
  await rivulet.ready;
  for (const enabled of ["off", "true", 1, null, undefined])
    assert.throws(() => rivulet.setUpload(enabled as never), { code: "bad-option" });
  for (const playlist of ["", "http://", 7, {}, undefined])
    assert.throws(() => rivulet.stopSeeding(playlist as never), { code: "bad-option" });
  assert.equal(rivulet.sharing.uploads, false);
});
