import assert from "node:assert/strict";
import { test } from "node:test";
import { causesView } from "#signaling/services/status/page/views/causes.ts";
import { reasonsView } from "#signaling/services/status/page/views/reasons.ts";
import { AudienceStage, SITE } from "#test/support/signaling/audience-stage.ts";
import { textOf } from "#test/support/signaling/view-text.ts";

test("the advice on how to test ends when the audience shares", () => {
  const stage = new AudienceStage();
  const lonely = "https://lonely.example";
  stage.page({ site: lonely }).report({ originBytes: { alone: 1000 } });
  stage.page({ cause: "own-tabs" }).report({ originBytes: { alone: 1000 } });
  assert.match(textOf(reasonsView(stage.status())), /Alone\..*To test/);
  assert.match(textOf(causesView(stage.status())), /To test/);

  stage.page().report({ peerBytes: 900 });
  for (const status of [stage.status(), stage.status({ site: SITE }), stage.status({ site: lonely })]) {
    assert.match(textOf(reasonsView(status)), /Alone\..*The first visitor/);
    assert.doesNotMatch(textOf(reasonsView(status)) + textOf(causesView(status)), /To test/);
  }
});
