import assert from "node:assert/strict";
import { test } from "node:test";
import { pageNotes } from "#sdk/client/page-notes.ts";
import { Probes } from "#sdk/page/advice/probes.ts";
import { SHARED } from "#sdk/platform/page-shared.ts";
import { openStreamSite } from "#test/support/client/stream-site.ts";
import { storeFolder } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const FILM = "/film/index.m3u8";

test("the probe alone shows the service that two viewers' URLs differ in a session", async (t) => {
  const { film, viewer, origin, server } = await openStreamSite(t, (url) => ({
    origins: [],
    manifestAllowPrivate: false,
    originMap: [`${url}/film/=${storeFolder(t)}`],
  }));
  const segments = film("/film", 2);
  const notes = pageNotes();
  t.after(() => Reflect.deleteProperty(globalThis, Symbol.for(`${SHARED}notes`)));

  /** A viewer who is alone sends no request, as one does that backs off. */
  async function adviceFor(session: number) {
    const own = segments.map(({ bytes }, at) => ({ path: `/film/media_w${session}_${at}.ts`, bytes }));
    for (const { path, bytes } of own) origin.files.set(path, bytes);
    const { rivulet, load, serviceRequests } = viewer();
    await load(FILM, own);
    const url = origin.url + own[1]?.path;
    await waitFor(() => notes.opening?.first?.[1]?.url === url);
    await rivulet.destroy();
    assert.deepEqual(serviceRequests(), []);
    notes.segment = { url, playback: { dueInMs: 0, playlist: origin.url + FILM } };
    return new Probes({ signal: server.url }).service(`viewer-${session}`, 2);
  }

  assert.notEqual((await adviceFor(1234567890))?.cause, "urls-differ");
  assert.match((await adviceFor(1987654321))?.fix ?? "", /--manifest-ignore-path/);
});
