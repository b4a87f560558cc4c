import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeAudienceMessage } from "#signaling/services/reports/exchange-messages.ts";
import { AudienceStage } from "../support/signaling/audience-stage.ts";
import { fixture, withoutAdditions } from "./fixture.ts";

const released = fixture<Record<"report" | "part" | "inherit", string>>("reports");

test("a released page's report gives the sums that a released process expects", () => {
  const stage = new AudienceStage();
  stage.text(stage.page().connection, released.report);
  const { part } = JSON.parse(released.part);
  assert.deepEqual(withoutAdditions(stage.audience.part({ period: "hour" }), part), part);
});

test("the sums that a released process sends or hands over count", () => {
  const { audience } = new AudienceStage();
  const [sent, handed] = [released.part, released.inherit].map(
    (text) => decodeAudienceMessage(text)?.message,
  );
  assert.ok(sent?.type === "part" && handed?.type === "inherit");
  audience.ledger.inherit(handed.rows, handed.strata, 0);
  const { totals, verdict, series } = audience.status({ period: "hour" }, [
    sent.part,
    audience.part({ period: "hour" }),
  ]);
  assert.deepEqual([totals.originDecodedBytes, verdict.visits.control, series[0]?.peakViewers], [9422, 2, 1]);
});
