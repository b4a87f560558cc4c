import assert from "node:assert/strict";
import { test } from "node:test";
import { FALLBACK_REASONS, MAX_TITLE_LENGTH, minute, REPORT_COUNTS, second } from "@rivulet/sdk/protocol";
import { MAX_REPORT_BYTES } from "#signaling/services/reports/report-limits.ts";
import { AudienceStage } from "../../../support/signaling/audience-stage.ts";
import { type ReportFields, reportOf } from "../../../support/signaling/reports.ts";
import { summarize } from "../../../support/signaling/stage.ts";

const MOST = Number.MAX_SAFE_INTEGER;
const counted = (stage: AudienceStage, result: string) =>
  stage.sample(`rivulet_reports_total{result="${result}"}`);

test("an office's reports leave its message limits to announces", () => {
  const limits = { addressMessageRate: 1, addressMessageBurst: 101, messageRate: 1, messageBurst: 2 };
  const stage = new AudienceStage({ ...limits, maxRefusedMessages: 0 });
  const pages = Array.from({ length: 100 }, () => stage.page({ address: "192.0.2.7" }));
  for (let n = 0; n < 5; n++) for (const page of pages) assert.deepEqual(page.report({ peerBytes: 1 }), []);
  assert.equal(stage.status().totals.peerBytes, 500);
  assert.deepEqual(summarize(stage.join(pages[0]?.connection ?? assert.fail())), ["1 peers"]);
});

test("100 viewers at 15 Mbit/s behind one address are accepted for as long as they watch", () => {
  const stage = new AudienceStage();
  const pages = Array.from({ length: 100 }, () => stage.page({ address: "192.0.2.7" }));
  const report = { peerBytes: 112e6, uploadedBytes: 112e6, dials: 8, quality: { playedMs: minute } };
  for (let n = 0; n < 15; n++) {
    stage.pass(minute, minute);
    for (const page of pages) page.report(report);
  }
  assert.equal(counted(stage, "accepted"), 1500);
});

test("a flood of reports is dropped and counted, and ends like any other flood", () => {
  const stage = new AudienceStage({ messageBurst: 11, maxRefusedMessages: 1 });
  const page = stage.page();
  const responses = Array.from({ length: 80 }, () => page.report({ peerBytes: 1 })).flat();
  assert.deepEqual([stage.status().totals.peerBytes, counted(stage, "rate-limited")], [60, 10]);
  assert.equal(summarize(responses).at(-1), "1 closed: rate-limited");
});

test("no count may exceed what is possible in the time, and the page stays connected", () => {
  const forged: ReportFields[] = [
    ...REPORT_COUNTS.map((name) => ({ [name]: MOST })),
    ...FALLBACK_REASONS.map((reason) => ({ originBytes: { [reason]: MOST }, originDecodedBytes: 0 })),
    ...[{ playedMs: 60 * minute }, { stalledMs: 60 * minute }, { stalls: MOST }, { bitrate: MOST }].map(
      (quality) => ({ quality }),
    ),
  ];
  const stage = new AudienceStage();
  const page = stage.page();
  for (const fields of forged) assert.deepEqual(page.report(fields), []);
  assert.deepEqual([counted(stage, "implausible"), stage.status().sites], [forged.length, []]);
  const accepted = () => {
    page.report({ quality: { playedMs: 15 * minute } });
    return counted(stage, "accepted");
  };
  assert.deepEqual([accepted(), accepted()], [1, 1]);
  stage.pass(3 * minute, minute);
  assert.equal(accepted(), 2);
});

test("reconnecting gives an address no more bytes, samples or visits in the verdict", () => {
  const forge = (times: number, fields: ReportFields) => {
    const stage = new AudienceStage({ maxConnectionsPerAddress: 100 });
    for (let n = 0; n < times; n++) {
      const page = stage.page({ address: "203.0.113.1" });
      page.report(fields);
      page.close();
    }
    return stage.status();
  };
  assert.equal(forge(10, { peerBytes: 25e9 }).totals.peerBytes, 75e9);
  assert.equal(forge(3010, { quality: { startMs: 60 * second } }).totals.startMs?.count, 3000);
  assert.equal(forge(120, { group: "control" }).verdict.visits.control, 100);
});

test("one connection makes only a few visits and LCP samples", () => {
  const stage = new AudienceStage();
  const page = stage.page();
  for (let n = 0; n < 20; n++)
    page.report({ group: n % 2 ? "control" : "treatment", quality: { lcpMs: 9000 } });
  const { totals, verdict } = stage.status();
  assert.deepEqual([totals.lcpMs?.count, totals.visits.control], [4, 2]);
  assert.deepEqual(verdict.visits, { treatment: 2, control: 2 });
});

test("the largest report of a page is within the size limit, and a padded one is dropped", () => {
  const large = 999_999_999_999;
  const largest = reportOf({
    group: "treatment",
    title: "\u0001".repeat(MAX_TITLE_LENGTH),
    originBytes: Object.fromEntries(FALLBACK_REASONS.map((reason) => [reason, large])),
    ...Object.fromEntries(REPORT_COUNTS.map((name) => [name, large])),
    quality: { playedMs: 1e9, stalledMs: 1e9, stalls: 1e9, bitrate: 1e9, startMs: 1e9, lcpMs: 1e9 },
  });
  assert.ok(JSON.stringify(largest).length <= MAX_REPORT_BYTES);
  const stage = new AudienceStage();
  const padded = JSON.stringify({ ...reportOf({ peerBytes: 1 }), padding: "x".repeat(MAX_REPORT_BYTES) });
  stage.text(stage.page().connection, padded);
  assert.deepEqual([counted(stage, "too-large"), stage.status().totals.peerBytes], [1, 0]);
});

test("malformed reports, and those before the hello, get an error and add nothing", () => {
  const stage = new AudienceStage();
  const { connection } = stage.page();
  const text = JSON.stringify(reportOf({ peerBytes: 7 }));
  const wrong = ["-1", "1e999", "0.5", "null", '"7"'].map((value) => text.replace(":7", `:${value}`));
  for (const each of wrong) assert.deepEqual(summarize(stage.text(connection, each)), ["1 error: malformed"]);
  assert.deepEqual(summarize(stage.text(stage.connect(), text)), ["2 error: not-greeted"]);
  assert.deepEqual([counted(stage, "malformed"), stage.status().sites], [wrong.length, []]);
});

test("a message that only begins like a report is under the usual limits", () => {
  const stage = new AudienceStage({ messageBurst: 2 });
  const { connection } = stage.page();
  const responses = [1, 2].flatMap(() => stage.text(connection, '{"type":"report","type":"ping"}'));
  assert.deepEqual(summarize(responses), ["1 pong", "1 error: rate-limited"]);
});
