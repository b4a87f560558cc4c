import { test } from "node:test";
import { fullTest } from "../../support/full.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";
import { untilReceived } from "./support/peer-bytes.ts";

const SIZE = 300_000;

fullTest("a viewer who does not upload finds a later one who does, without announcing again", async (t) => {
  const { visit, play, playFromPeers } = await openMappedStage(t, numberedSegments([SIZE, SIZE]));
  const phone = await visit('data-upload="off"');
  await phone.page.evaluate(`heard = [];
    const { parse } = JSON;
    JSON.parse = (text) => (heard.push(String(text)), parse(text));
    undefined`);
  await play(phone, [0], 0);
  await waitFor(() => phone.page.evaluate(`heard.some((text) => text.includes('"type":"peers"'))`));
  await play(await visit(), [0, 1], 0);
  // The next announce is a minute away, which is longer than this waits.
  await waitForStats(phone, ({ peers }) => peers.length === 1);
  await playFromPeers(phone, [1]);
  await untilReceived(phone, SIZE);
});

test("a lone viewer leaves a live swarm once the playlist has none of its segments", async (t) => {
  const { visit, cdn } = await openMappedStage(t, numberedSegments([SIZE]));
  const { page } = await visit();
  await page.evaluate(`sent = [];
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (text) { sent.push(JSON.parse(text)); send.call(this, text) };
    const playback = { dueInMs: 0, live: true, windowMs: 1000, playlist: "${cdn.url}/video/index.m3u8" };
    Rivulet.current.fetch("${cdn.url}/video/0.ts", { playback }).then(Boolean)`);
  const count = (type: string) => `sent.filter(({ type }) => type === "${type}").length`;
  await waitFor(() => page.evaluate(`${count("leave")} > 0 && ${count("leave")} === ${count("announce")}`));
});
