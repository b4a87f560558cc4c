import assert from "node:assert/strict";
import { test } from "node:test";
import { minute, second } from "@rivulet/sdk/protocol";
import { publicAudienceMetrics } from "#signaling/services/reports/metrics.ts";
import { sumsOf } from "#signaling/services/reports/verdict.ts";
import { AudienceStage, SITE } from "../../../support/signaling/audience-stage.ts";
import { reportOf } from "../../../support/signaling/reports.ts";
import { ann, messageOf } from "../../../support/signaling/stage.ts";

const hour = 60 * minute;

test("the welcome offers reports, unless they are off or would be too large for the server", () => {
  const offered = (options: object) => {
    const stage = new AudienceStage(options);
    const welcome = messageOf(stage.hello(stage.connect(), ann)[0]);
    stage.page().report({ peerBytes: 1 });
    return [welcome?.type === "welcome" && welcome.reportMs, stage.status().totals.peerBytes];
  };
  assert.deepEqual(offered({ reportMs: 700 }), [700, 1]);
  assert.deepEqual(offered({ reportMs: 0 }), [undefined, 0]);
  assert.deepEqual(offered({ maxMessageBytes: 256 }), [undefined, 0]);
});

test("reports add up by site and title, and a selection has only its own", () => {
  const stage = new AudienceStage();
  const counts = { storeBytes: 5, uploadedBytes: 7, wastedBytes: 1, dials: 3, dialsOpened: 2 };
  const quality = { playedMs: 10_000, stalledMs: 300, stalls: 1, bitrate: 1e6 };
  stage
    .page({ title: "cdn/alps" })
    .report({ originBytes: { alone: 100, "too-slow": 20 }, ...counts, quality });
  stage.page({ title: "cdn/alps" }).report({ peerBytes: 400, quality: { playedMs: 30_000, bitrate: 3e6 } });
  stage.page().report({ peerBytes: 30, quality: { playedMs: 5000 } });
  stage.page({ site: "https://shop.example", group: "off" }).report({ originBytes: { "site-policy": 9000 } });

  const all = stage.status();
  assert.deepEqual(
    all.sites.map(({ name, totals }) => [name, totals.viewers, totals.originDecodedBytes, totals.peerBytes]),
    [
      ["https://shop.example", 1, 9000, 0],
      [SITE, 3, 120, 430],
    ],
  );
  assert.deepEqual([all.totals.visits.peers, all.totals.visits.off], [3, 1]);

  const { totals, titles, sites, series } = stage.status({ site: SITE, title: "cdn/alps" });
  const { visits, originBytes, ...rest } = totals;
  const expected = { viewers: 2, originDecodedBytes: 120, peerBytes: 400, ...counts };
  assert.deepEqual(rest, { ...expected, ...quality, playedMs: 40_000, bitrate: 2.5e6 });
  assert.deepEqual([visits.peers, originBytes.alone, originBytes["too-slow"]], [2, 100, 20]);
  assert.deepEqual([titles.map(({ name }) => name), sites.length], [["cdn/alps", ""], 2]);
  assert.deepEqual(
    series.map((step) => step.peerBytes),
    [400],
  );
});

test("percentiles are within a bucket of the true ones", () => {
  const stage = new AudienceStage();
  for (let n = 1; n <= 200; n++)
    stage.page().report({ quality: { startMs: 10 * n, lcpMs: n > 100 ? 9e5 : 1 } });
  const { startMs, lcpMs } = stage.status().totals;
  assert.deepEqual(startMs, { count: 200, p50: 1000, p75: 1500, p95: 1900 });
  assert.deepEqual([lcpMs?.p50, lcpMs?.p95], [50, 57_000]);
});

test("figures leave the hour and then the day, and the series has the viewers of each step", () => {
  const stage = new AudienceStage();
  stage.pass(10 * minute, minute);
  const [stays, leaves] = [stage.page(), stage.page()];
  for (const page of [stays, leaves]) page.report({ peerBytes: 50 });
  stage.pass(2 * minute - 5 * second);
  leaves.close();
  stage.pass(65 * second);
  const steps = stage.status().series.map(({ at, viewers, peerBytes }) => [at / minute, viewers, peerBytes]);
  assert.deepEqual(steps, [
    [10, 1.8, 100],
    [11, 2, 0],
    [12, 1, 0],
    [13, 1, 0],
  ]);
  stays.close();
  const bytes = () => [stage.status().totals.peerBytes, stage.status({ period: "day" }).totals.peerBytes];
  stage.pass(hour, minute);
  assert.deepEqual(bytes(), [0, 100]);
  stage.pass(24 * hour, hour);
  assert.deepEqual([bytes(), stage.audience.ledger.isEmpty], [[0, 0], true]);
});

test("a visit that reports before it plays counts for its first title", () => {
  const stage = new AudienceStage();
  const pages = [stage.page(), stage.page()];
  for (const page of pages) page.report();
  stage.pass(2 * minute);
  for (const title of ["cdn/a", "cdn/b"]) for (const page of pages) page.report({ title, peerBytes: 1 });
  const { titles, totals } = stage.status();
  const visits = Object.fromEntries(titles.map(({ name, totals }) => [name, totals.visits.peers]));
  assert.deepEqual([visits, totals.visits.peers], [{ "cdn/a": 2, "cdn/b": 0 }, 2]);
});

test("a long visit counts for the verdict once, and while it lasts", () => {
  const stage = new AudienceStage();
  const page = stage.page({ group: "treatment" });
  page.report({ quality: { startMs: 400, lcpMs: 900 } });
  for (const bitrate of [1e6, 2e6, 6e6]) {
    stage.pass(hour, minute);
    page.report({
      peerBytes: 30,
      originBytes: { alone: 10 },
      quality: { playedMs: 1000, bitrate, startMs: 5 },
    });
    assert.deepEqual(stage.status().verdict.visits, { treatment: 1, control: 0 });
  }
  const [stratum, ...others] = stage.audience.ledger.strata.all;
  const bytes = { originDecodedBytes: 30, peerBytes: 90, storeBytes: 0 };
  const expected = sumsOf({ ...bytes, playedMs: 3000, stalledMs: 0, bitrate: 3e6, startMs: 400, lcpMs: 900 });
  assert.deepEqual([stratum?.hour, others], [0, []]);
  for (const [at, sum] of expected.entries()) assert.ok(Math.abs((stratum?.treatment[at] ?? 0) - sum) < 1e-9);
  page.close();
  stage.pass(2 * hour, minute);
  assert.equal(stage.status().verdict.visits.treatment, 1);
  stage.pass(23 * hour, hour);
  assert.equal(stage.status().verdict.outcome, "no-control-group");
});

test("a change of group begins a new visit, and only treatment and control are compared", () => {
  const stage = new AudienceStage();
  const page = stage.page();
  for (const group of ["peers", "peers", "control", "control", "off"] as const) page.report({ group });
  const { totals, verdict } = stage.status();
  assert.deepEqual(totals.visits, { peers: 1, treatment: 0, control: 1, "dry-run": 0, off: 1 });
  assert.deepEqual([totals.viewers, verdict.visits], [1, { treatment: 0, control: 1 }]);
});

test("the verdict of a site whose peers do harm says so, and leaves another site's alone", () => {
  const stage = new AudienceStage();
  for (const [site, harmMs] of [
    [SITE, 6000],
    ["https://fine.example", 0],
  ] as const)
    for (let n = 0; n < 200; n++) {
      const group = n % 2 ? "control" : "treatment";
      const stalledMs = (n % 7) * 10 + (group === "treatment" ? harmMs : 0);
      stage
        .page({ site, group })
        .report({ originBytes: { alone: 1e6 }, quality: { playedMs: 60_000, stalledMs } });
    }
  assert.equal(stage.status({ site: SITE }).verdict.outcome, "worse");
  assert.notEqual(stage.status({ site: "https://fine.example" }).verdict.outcome, "worse");
});

test("the metrics count by site, group, reason and title, in base units", () => {
  const stage = new AudienceStage();
  const title = 'cdn/"a"\\b';
  const [first, other] = [stage.page({ title, group: "control" }), stage.page({ title, group: "control" })];
  for (const page of [first, other]) page.report();
  const quality = { playedMs: 4000, bitrate: 8000, startMs: 700 };
  first.report({ originBytes: { "control-group": 64 }, quality });
  first.close();
  const of = `site="${SITE}",group="control"`;
  const expected = {
    [`rivulet_audience_viewers{${of}}`]: 1,
    [`rivulet_audience_visits_total{${of}}`]: 2,
    [`rivulet_audience_origin_bytes_total{${of},reason="control-group"}`]: 64,
    [`rivulet_audience_played_seconds_total{${of}}`]: 4,
    [`rivulet_audience_rated_bytes_total{${of}}`]: 4000,
    [`rivulet_audience_start_seconds_bucket{${of},le="0.5"}`]: 0,
    [`rivulet_audience_start_seconds_bucket{${of},le="1"}`]: 1,
    [`rivulet_audience_start_seconds_bucket{${of},le="+Inf"}`]: 1,
    [`rivulet_audience_start_seconds_sum{${of}}`]: 0.7,
    [`rivulet_title_delivered_bytes_total{site="${SITE}",title="cdn/\\"a\\"\\\\b",source="origin"}`]: 64,
    'rivulet_reports_total{result="accepted"}': 3,
  };
  for (const [series, value] of Object.entries(expected)) assert.equal(stage.sample(series), value, series);
});

test("public metrics with many series are computed at most every 2 s, and small ones each time", () => {
  const stage = new AudienceStage();
  const scrape = publicAudienceMetrics(
    () => stage.audience.counters(),
    () => stage.now,
  );
  const accepted = () => /"accepted"} (\d+)/.exec(scrape().join(""))?.[1];
  assert.equal(accepted(), "0");
  for (let n = 0; n < 40; n++) stage.page({ site: `https://site-${n}.example` }).report();
  assert.equal(accepted(), "40");
  stage.page().report();
  assert.equal(accepted(), "40");
  stage.pass(2 * second);
  assert.equal(accepted(), "41");
});

test("a page that repeats its hello minutes later is still one viewer and one visit", () => {
  const stage = new AudienceStage();
  const connection = stage.connect({ site: SITE });
  for (const peerBytes of [1, 2]) {
    const welcome = messageOf(stage.hello(connection, ann)[0]);
    assert.equal(welcome?.type === "welcome" && welcome.reportMs, 15 * second);
    stage.join(connection);
    stage.send(connection, reportOf({ peerBytes }));
    stage.pass(5 * minute);
  }
  const { viewers, visits, peerBytes } = stage.status().totals;
  assert.deepEqual([viewers, visits.peers, peerBytes], [1, 1, 3]);
});

test("every period and title has the same verdict, of all visits since the comparison began, in bounded memory", () => {
  const stage = new AudienceStage();
  for (let hours = 0; hours < 60; hours++) {
    for (const group of ["treatment", "control"] as const)
      stage.page({ group }).report({ quality: { lcpMs: 900 + hours } });
    stage.pass(hour, hour);
  }
  const { verdict } = stage.status();
  assert.deepEqual([verdict.since, verdict.visits], [0, { treatment: 60, control: 60 }]);
  assert.deepEqual(stage.status({ period: "day", site: SITE, title: "cdn/a" }).verdict, verdict);
  assert.equal(stage.audience.ledger.strata.all.length, 25);
});

test("a further site gets wider intervals, and leaves those of the first as they are", () => {
  const stage = new AudienceStage();
  const reach = (site: string) => Number(stage.status({ site }).verdict.metrics[0]?.change?.high);
  const [first = 0, further = 0] = [SITE, "https://a.example"].map((site) => {
    for (let n = 0; n < 40; n++)
      stage.page({ site, group: n % 2 ? "control" : "treatment" }).report({ quality: { lcpMs: 900 } });
    stage.pass(hour, hour);
    return reach(site);
  });
  assert.ok(further > first);
  assert.equal(reach(SITE), first);
});

test("a page that reconnects is one visit with all its reports", () => {
  const stage = new AudienceStage();
  for (const bitrate of [1e6, 2e6, 6e6]) {
    const connection = stage.connect({ site: SITE });
    stage.hello(connection, ann);
    stage.send(connection, reportOf({ group: "control", quality: { playedMs: 1000, bitrate } }));
    stage.disconnect(connection);
    stage.pass(minute);
  }
  stage.page({ group: "treatment" }).report({ quality: { playedMs: 1000, bitrate: 1e6 } });
  const { totals, verdict } = stage.status();
  const bitrate = Math.round(Number(verdict.metrics.find(({ name }) => name === "bitrate")?.control));
  assert.deepEqual([totals.visits.control, verdict.visits.control, bitrate], [1, 1, 3e6]);
});

test("a page that has reported to another process is a viewer with its bytes, and no second visit", () => {
  const stage = new AudienceStage();
  stage.page({ group: "treatment" }).report({ sequence: 3, peerBytes: 7 });
  const { totals, verdict } = stage.status();
  assert.deepEqual(
    [totals.viewers, totals.peerBytes, totals.visits.treatment, verdict.visits.treatment],
    [1, 7, 0, 0],
  );
});

test("the peak is the most pages that were open together, however briefly", () => {
  const stage = new AudienceStage();
  for (const [title, count] of [
    ["cdn/a", 3],
    ["cdn/b", 2],
  ] as const) {
    const pages = Array.from({ length: count }, () => stage.page());
    for (const fields of [{}, { title }]) for (const page of pages) page.report(fields);
    for (const page of pages) page.close();
  }
  stage.pass(minute);
  const peaks = [{}, { period: "day" } as const, { site: SITE }, { site: SITE, title: "cdn/b" }].map(
    (selection) => stage.status(selection).series.map((step) => step.peakViewers),
  );
  assert.deepEqual(peaks, [[3, 0], [3], [3, 0], [2, 0]]);
});

test("the manifest service's downloads count in the period in which they happened", () => {
  const stage = new AudienceStage();
  const service = { fetchedBytes: 500, savedBytes: 0, problems: [] };
  stage.core.services.add({ status: () => ({ service }) });
  stage.pass(2 * hour, hour);
  service.fetchedBytes += 30;
  stage.pass(minute);
  assert.deepEqual([stage.status().fetchedBytes, stage.status({ period: "day" }).fetchedBytes], [30, 530]);
});

test("a new series starts at 0, so that Prometheus sees its first reports as an increase", () => {
  for (const series of [
    `rivulet_audience_delivered_bytes_total{site="${SITE}",group="peers",source="peers"}`,
    `rivulet_title_delivered_bytes_total{site="${SITE}",title="cdn/a",source="peers"}`,
  ]) {
    const stage = new AudienceStage();
    assert.equal(stage.sample(series), undefined);
    for (const peerBytes of [0, 64]) stage.page({ title: "cdn/a" }).report({ peerBytes });
    assert.deepEqual([stage.sample(series), stage.sample(series)], [0, 64]);
  }
});
