import assert from "node:assert/strict";
import { test } from "node:test";
import {
  decodeAudienceMessage,
  encodeAudienceMessage,
} from "#signaling/services/reports/exchange-messages.ts";
import { AudienceStage } from "../support/signaling/audience-stage.ts";
import { fixture, withoutAdditions } from "./fixture.ts";

const released = fixture<Record<"report" | "part" | "inherit", string>>("reports");

function sentPart({ audience }: AudienceStage): string {
  const part = audience.part({ period: "hour" });
  return encodeAudienceMessage(JSON.parse(released.part).from, { type: "part", id: 1, part });
}

test("a released page's report gives the sums that a released process expects", () => {
  const stage = new AudienceStage();
  stage.text(stage.page().connection, released.report);
  const { part } = JSON.parse(released.part);
  assert.deepEqual(withoutAdditions(JSON.parse(sentPart(stage)).part, part), part);
});

test("a later fallback reason reaches processes that know it, in tallies of the released length", () => {
  const stage = new AudienceStage();
  const report = { ...JSON.parse(released.report), originBytes: { "low-bandwidth": 700 } };
  stage.text(stage.page().connection, JSON.stringify(report));
  const [{ part }, expected] = [sentPart(stage), released.part].map((text) => JSON.parse(text));
  const { length } = expected.part.rows[0].tally;
  assert.deepEqual([part.rows[0].tally.length, part.series[0][1].length], [length, length]);
  const received = decodeAudienceMessage(sentPart(stage))?.message;
  assert.ok(received?.type === "part");
  assert.deepEqual(received.part, stage.audience.part({ period: "hour" }));
  const { totals } = stage.audience.status({ period: "hour" }, [received.part]);
  assert.equal(totals.originBytes["low-bandwidth"], 700);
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
