import assert from "node:assert/strict";
import { test } from "node:test";
import { causesView } from "#signaling/services/status/page/views/causes.ts";
import { totalsView } from "#signaling/services/status/page/views/totals.ts";
import { AudienceStage, SITE } from "#test/support/signaling/audience-stage.ts";
import { textOf } from "#test/support/signaling/view-text.ts";

test("viewers who cannot use peers are counted, and only those whom the owner can help are a mistake", () => {
  const stage = new AudienceStage();
  stage.page().report();
  assert.doesNotMatch(textOf(totalsView(stage.status())), /Cannot use peers/);

  stage.page({ group: "off", cause: "no-webrtc" }).report();
  assert.match(textOf(totalsView(stage.status())), /Cannot use peers11 without WebRTC/);
  assert.equal(textOf(causesView(stage.status())), "");

  stage.page({ group: "off", cause: "not-running" }).report();
  assert.match(textOf(totalsView(stage.status())), /Cannot use peers21 without WebRTC/);
  assert.match(textOf(causesView(stage.status())), /cannot run in the page.*1 of 3\sviewers/);
  const scrape = () => stage.sample(`rivulet_audience_origin_only_viewers{site="${SITE}",group="off"}`);
  assert.deepEqual([scrape(), scrape()], [2, 2]);
});
