import assert from "node:assert/strict";
import { test } from "node:test";
import { waitForStats } from "../../support/pages/visit.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";
import { untilReceived } from "./support/peer-bytes.ts";

/** Notes the type of each signaling message that the page sends, or of the SDP that it carries. */
const NOTE_SIGNALING = `{
  const { send } = WebSocket.prototype;
  window.sent = [];
  WebSocket.prototype.send = function (text) {
    const { type, signal } = JSON.parse(text);
    sent.push(signal?.type ?? type);
    send.call(this, text);
  };
}`;

test("a viewer gets from its first announce to its first chunk in a fixed number of steps", async (t) => {
  const stage = await openMappedStage(t, numberedSegments([200_000, 200_000, 200_000]));
  const first = await stage.visit();
  await first.page.evaluate("Rivulet.current.ready");
  await stage.play(first, [0, 1, 2]);

  const second = await stage.visit();
  await second.page.evaluate(NOTE_SIGNALING);
  stage.site.log.reset();
  await stage.play(second, [0], 0);
  await stage.play(second, [1]);
  await waitForStats(second, ({ peers }) => peers.length > 0);
  await stage.playFromPeers(second, [2]);
  await untilReceived(second);

  const scripts = new Set(stage.site.log.requests().map(({ path }) => path));
  // A page loads this one if its first frame comes before its first peer, and no connection waits for it.
  scripts.delete("/rivulet-waiting-reports.js");
  assert.deepEqual([...scripts].sort(), ["/rivulet-viewer.js", "/rivulet-worker.js"]);
  const sent = (await second.page.evaluate("sent")) as string[];
  const count = (type: string) => sent.filter((one) => one === type).length;
  const sdpAt = sent.findIndex((type) => type === "offer" || type === "answer");
  const announces = sent.slice(0, sdpAt).filter((type) => type === "announce").length;
  // In glare a page sends an offer and an answer.
  assert.ok(count("offer") <= 1 && count("answer") <= 1, `one dial connects: ${sent}`);
  // Of title and track: by the waiting page, by its engine, and perhaps already with the player's position.
  assert.ok(announces <= 6, `three rounds of announces at most: ${sent}`);
});
