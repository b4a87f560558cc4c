import assert from "node:assert/strict";
import { test } from "node:test";
import type { Viewer } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";

const SIZE = 300_000;

const call = ({ page }: Viewer, code: string) => page.evaluate(`Rivulet.current.${code}`);

test("a viewer switches uploads off and on, and stops seeding a title", async (t) => {
  const stage = await openMappedStage(t, numberedSegments(Array(13).fill(SIZE)));
  const { visit, play, playFromPeers, join, server, cdn } = stage;
  const stop = `stopSeeding("${cdn.url}/video/index.m3u8")`;
  /** The bytes that the CDN sends while a viewer plays a segment. */
  const cost = async (viewer: Viewer, number: number, dueInMs: number) => {
    cdn.log.reset();
    await play(viewer, [number], dueInMs);
    return cdn.log.requests().reduce((sum, { bytes }) => sum + bytes, 0);
  };
  const alice = await visit();
  await alice.page.evaluate(`sent = [];
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (text) { sent.push(JSON.parse(text)); send.call(this, text) };
    undefined`);
  const lastAnnounce = 'sent.findLast(({ type }) => type === "announce")';

  // Alone, and without an engine.
  await play(alice, [0], 0);
  await waitFor(() => server.stats().members > 0);
  await call(alice, "setUpload(false)");
  assert.deepEqual(await call(alice, "sharing.because"), ["upload"]);
  await waitFor(() => alice.page.evaluate(`${lastAnnounce}.free === 0`));
  await call(alice, "setUpload(true)");
  await waitFor(() => alice.page.evaluate(`${lastAnnounce}.free === undefined`));
  await call(alice, stop);
  await waitFor(() => server.stats().members === 0);
  assert.equal(await call(alice, "role"), undefined);

  // The numbers have no constant step, so that nothing is prefetched.
  await play(alice, [12, 7, 3, 1]);
  const bob = await visit();
  await join(bob);
  await playFromPeers(bob, [12]);

  await call(alice, "setUpload(false)");
  assert.equal(await cost(bob, 7, 1000), SIZE);

  await call(alice, "setUpload(true)");
  await playFromPeers(bob, [3]);

  const { members } = server.stats();
  await call(alice, stop);
  await waitFor(() => server.stats().members < members);
  assert.equal(await cost(bob, 1, 1000), SIZE);
  await waitForStats(alice, ({ uploadedBytes }) => uploadedBytes === 2 * SIZE);
  assert.equal(alice.page.workers().length, 1);
});
