import assert from "node:assert/strict";
import { test } from "node:test";
import { type LoggedResponse, parseAccessLog } from "#bench/support/internet/access-log.ts";
import {
  type Metrics,
  medianRows,
  type RowName,
  rowsOf,
  type SiteFacts,
} from "#bench/support/sites/metrics.ts";
import { sitesOptions } from "#bench/support/sites/options.ts";
import { SCENARIOS, timeBudgetMs } from "#bench/support/sites/scenarios.ts";
import { missesOf, type Row } from "#bench/support/sites/targets.ts";
import { type Visit, type VisitStats, withResponses } from "#bench/support/sites/visits.ts";

const HOME = "198.18.1.2";
const SITE: SiteFacts = { assets: new Set(["/core.wasm"]), largestFileBytes: 1_000_000 };
const STATS: VisitStats = { originBytes: 0, peerBytes: 0, storeBytes: 0, unusedBytes: 0, peerShares: {} };

function response(path: string, bodyBytes: number, more: Partial<LoggedResponse> = {}): LoggedResponse {
  return {
    address: HOME,
    path,
    status: 200,
    bodyBytes,
    bytes: bodyBytes,
    startedAt: 0,
    range: undefined,
    ...more,
  };
}

function visit(more: Partial<Visit>): Visit {
  const empty = { uplinkBytes: 0, stats: undefined, consoleLines: [], responses: [] };
  return { name: "first", startedAt: 0, ms: 1000, ...empty, ...more };
}

function rows(plain: readonly Visit[], rivulet: readonly Visit[], site: SiteFacts = SITE) {
  return rowsOf({ scenario: SCENARIOS.default, plain, rivulet, listed: site.assets }, site);
}

function missed(name: RowName, metrics: Metrics, more: Partial<Row> = {}): string[] {
  return missesOf({ site: SITE, scenario: "default", name, metrics, ...more }).map(({ metric }) => metric);
}

test("a line of the origin's log gives the request's start, its range, and the bytes with and without headers", () => {
  const log = `${HOME} 65536 /my report.pdf 65720 206 1700000002.500 1.250 bytes=0-9, 20-29\n${HOME} 0 /a.js 90 304 9.000 0.000 -\n`;
  const ranged = { bytes: 65720, status: 206, startedAt: 1_700_000_001_250, range: "bytes=0-9, 20-29" };
  assert.deepEqual(parseAccessLog(log), [
    response("/my report.pdf", 65536, ranged),
    response("/a.js", 0, { bytes: 90, status: 304, startedAt: 9000 }),
  ]);
});

test("half a last line of the log is left out, and a line of another format is an error", () => {
  assert.deepEqual(parseAccessLog(`${HOME} 655`), []);
  assert.throws(() => parseAccessLog(`${HOME} 100 /a.png\n`), /another format/);
});

test("a response belongs to the visit in which it was requested, and only to its own visitor", () => {
  const log = [
    response("/of-an-earlier-round", 1, { startedAt: 99 }),
    response("/second", 1, { startedAt: 200 }),
    response("/ended-late", 1, { startedAt: 199 }),
    response("/of-a-seeder", 1, { startedAt: 150, address: "198.18.2.2" }),
  ];
  const visits = withResponses(
    [visit({ startedAt: 100 }), visit({ name: "second", startedAt: 200 })],
    log,
    HOME,
  );
  assert.deepEqual(
    visits.map(({ responses }) => responses.map(({ path }) => path)),
    [["/ended-late"], ["/second"]],
  );
});

test("the saving counts Rivulet's own files and all headers; the stats are compared with bodies of listed files", () => {
  const plain = visit({ responses: [response("/index.html", 200_000), response("/core.wasm", 800_000)] });
  const responses = [
    response("/index.html", 200_000),
    response("/rivulet.js", 100_000),
    response("/core.wasm", 100_000, { bytes: 200_000 }),
  ];
  const measured = visit({ ms: 1500, responses, stats: { ...STATS, originBytes: 300_000 } });
  const { saving, assetSaving, statsRatio, timeRatio, overBudgetMs } =
    rows([plain], [measured]).get("first") ?? {};
  assert.deepEqual([saving, assetSaving, statsRatio, timeRatio, overBudgetMs], [0.5, 0.75, 3, 1.5, 400]);
});

test("a visit from the cache has no saving of its own, but its cost is in the total", () => {
  const plain = [visit({ responses: [response("/core.wasm", 100_000)] }), visit({ name: "return" })];
  const rivulet = [visit({}), visit({ name: "return", responses: [response("/core.wasm", 150_000)] })];
  const result = rows(plain, rivulet);
  assert.equal(result.get("return")?.saving, undefined);
  assert.equal(result.get("total")?.saving, -0.5);
});

test("the seeders' uplink is compared with the gzipped size of the part that they delivered, if that is half or more", () => {
  const uplinkRatio = (share: number): number | undefined => {
    const plain = visit({ responses: [response("/core.wasm", 1_000_000)] });
    const measured = visit({
      uplinkBytes: 750_000,
      stats: { ...STATS, peerShares: { "/core.wasm": share } },
    });
    return rows([plain], [measured], { ...SITE, compressible: "/core.wasm" }).get("first")?.uplinkRatio;
  };
  assert.deepEqual([1, 0.5, 0.49].map(uplinkRatio), [0.75, 1.5, undefined]);
});

test("each metric's median is over the rounds that have it", () => {
  const rounds = [{ ms: 9 }, { ms: 1, saving: 0.5 }, { ms: 2 }].map(
    (metrics) => new Map<RowName, Metrics>([["first", metrics]]),
  );
  assert.deepEqual(medianRows(rounds).get("first"), { ms: 2, saving: 0.5 });
});

test("the time budget follows the tag's maxSlowdown and patienceMs", () => {
  assert.equal(timeBudgetMs(SCENARIOS.default, 1000), 1100);
  assert.equal(timeBudgetMs(SCENARIOS.default, 100), 130);
  const settings = { "max-slowdown": "2", "patience-ms": "500" };
  assert.equal(timeBudgetMs({ ...SCENARIOS.trade, settings }, 1000), 2800);
  assert.deepEqual(missed("return", { overBudgetMs: 0 }), []);
  assert.deepEqual(missed("return", { overBudgetMs: 1 }), ["timeRatio"]);
});

test("a site may not cost more in total than plain and a lone visitor's scripts, nor its assets in any visit", () => {
  assert.deepEqual(missed("first", { plainBytes: 100, bytes: 101 }), []);
  assert.deepEqual(missed("total", { plainBytes: 100, bytes: 25_000 }), []);
  assert.deepEqual(missed("total", { plainBytes: 100, bytes: 35_000 }), ["saving"]);
  assert.deepEqual(missed("return", { plainAssetBytes: 0, assetBytes: 10_000 }), []);
  assert.deepEqual(missed("return", { plainAssetBytes: 0, assetBytes: 10_001 }), ["assetSaving"]);
});

test("60 % are required of the first visit in the trade, for sites with a file over 5 MB", () => {
  const site = { ...SITE, largestFileBytes: 5_000_001 };
  assert.deepEqual(missed("first", { saving: 0.59 }, { site, scenario: "trade" }), ["saving"]);
  assert.deepEqual(missed("first", { saving: 0.6 }, { site, scenario: "trade" }), []);
  assert.deepEqual(missed("second", { saving: 0 }, { site, scenario: "trade" }), []);
  assert.deepEqual(missed("first", { saving: 0 }, { scenario: "trade" }), []);
  assert.deepEqual(missed("first", { saving: 0 }, { site }), []);
});

test("a prefetched second page must save 70 % of its assets, and be no slower than plain", () => {
  const site = { ...SITE, prefetches: true };
  const bad = { assetSaving: 0.69, timeRatio: 1.01 };
  assert.deepEqual(missed("second", bad, { site }), ["assetSaving", "timeRatio"]);
  assert.deepEqual(missed("second", { assetSaving: 0.7, timeRatio: 1 }, { site }), []);
  assert.deepEqual(missed("first", bad, { site }), []);
  assert.deepEqual(missed("second", bad), []);
});

test("stats that are over 5 % off the log miss, in either direction and also when the origin sent nothing", () => {
  const isMissed = (statsOriginBytes: number, listedBytes = 1_000_000): boolean =>
    missed("first", { statsOriginBytes, listedBytes }).includes("statsRatio");
  assert.deepEqual(
    [isMissed(949_999), isMissed(950_000), isMissed(1_050_000), isMissed(1_050_001)],
    [true, false, false, true],
  );
  assert.deepEqual([isMissed(0, 6), isMissed(1_000_000, 0)], [false, true]);
});

test("an uplink over 1.2 times the gzipped size misses, and so does a trade in which it could not be measured", () => {
  const site = { ...SITE, compressible: "/core.wasm" };
  assert.deepEqual(missed("first", { uplinkRatio: 1.2 }, { site, scenario: "trade" }), []);
  assert.deepEqual(missed("first", { uplinkRatio: 1.21 }, { site }), ["uplinkRatio"]);
  assert.deepEqual(missed("first", {}, { site, scenario: "trade" }), ["uplinkRatio"]);
  assert.deepEqual(missed("first", {}, { site }), []);
});

test("options select sites and a scenario, and --set overrides the scenario's attributes", () => {
  const args = [
    "podcast,three",
    "--scenario",
    "trade",
    "--set",
    "data-patience-ms=1",
    "--set",
    "include=a=b",
  ];
  const { sites, scenarios } = sitesOptions(args);
  assert.deepEqual(sites, ["three", "podcast"]);
  const settings = { ...SCENARIOS.trade.settings, "patience-ms": "1", include: "a=b" };
  assert.deepEqual(scenarios, [{ ...SCENARIOS.trade, settings }]);
  assert.equal(sitesOptions([]).sites.length, 6);
  assert.throws(() => sitesOptions(["hugo"]), /"hugo" is not one of vitepress/);
  assert.throws(() => sitesOptions(["--set", "3000"]), /not NAME=VALUE/);
});
