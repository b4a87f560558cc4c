import assert from "node:assert/strict";
import { test } from "node:test";
import { OPEN_POLICY, type SitePolicy } from "@rivulet/sdk/protocol";
import type { AudienceStatus, Verdict } from "#signaling/monitoring/status.ts";
import { AT, tallyOf, totalsOf } from "#signaling/services/reports/tally.ts";
import { verdictOf } from "#signaling/services/reports/verdict.ts";
import { headlineOf } from "#signaling/services/status/page/headline.ts";
import { type ReportFields, reportOf } from "../../../../support/signaling/reports.ts";

/** The headline of one visit, as one line. */
function headline(
  modes: readonly SitePolicy["mode"][],
  fields: ReportFields,
  verdict: Partial<Verdict> = {},
  fetchedBytes = 0,
): string {
  const report = reportOf(fields);
  const tally = tallyOf(report);
  tally[AT.visits[report.group]] = 1;
  const totals = totalsOf(tally, 1);
  const status: AudienceStatus = {
    selection: { period: "hour" },
    now: 0,
    processes: 1,
    totals,
    series: [],
    sites: modes.map((mode) => ({ name: mode, totals, policy: { ...OPEN_POLICY, mode } })),
    titles: [],
    fetchedBytes,
    verdict: { ...verdictOf([]), ...verdict },
  };
  const { tone, label, sentence, notes } = headlineOf(status);
  return [tone, label, sentence, ...notes].join(" | ").replaceAll("\u00a0", " ");
}

const SHARED = { peerBytes: 600, storeBytes: 100, originBytes: { alone: 300 } };
const DRY = { group: "dry-run", originBytes: { "dry-run": 750, alone: 250 } } as const;

test("without a verdict the headline is the offload, and says what a verdict needs", () => {
  assert.match(headline(["on"], SHARED), /^neutral .* Peers delivered 60 % of 1.00 kB\. .*controlPercent/);
  assert.match(
    headline(["on"], SHARED, { outcome: "too-few", sentence: "Too few." }),
    /Collecting.*60 %.*Too few\.$/,
  );
  assert.match(headline(["on"], {}), /Nothing has passed through Rivulet/);
  assert.match(headline(["off"], SHARED), /Peers are off \| Peers delivered 60 % of 1.00 kB\.$/);
});

test("a verdict comes first, also after the policy has turned peers off", () => {
  assert.match(
    headline(["on"], SHARED, { outcome: "no-worse", sentence: "Fine." }),
    /^good \| [^|]* \| Fine\.$/,
  );
  for (const mode of ["off", "dry-run"] as const)
    assert.match(
      headline([mode], SHARED, { outcome: "worse", sentence: "Harm." }),
      /^bad .* Harm\. .*turned peers off/,
    );
});

test("a dry run shows its bound, and says when other visits have lowered it", () => {
  assert.match(
    headline(["dry-run"], DRY),
    /Dry run \| Peers could have delivered at most 75 % of 1.00 kB\. \| Pages/,
  );
  assert.match(
    headline(["dry-run"], { ...DRY, peerBytes: 500 }),
    /at most 50 % of 1.50 kB\. \| This is too low/,
  );
  assert.match(
    headline(["dry-run", "on"], { ...DRY, peerBytes: 500 }),
    /delivered 33 %.*at most another 50 %/,
  );
});

test("the saving is given net of the manifest service's downloads, also when that is a loss", () => {
  assert.match(headline(["on"], SHARED, {}, 200), /Net saving: 40 % \(400 B\) .* after the 200 B/);
  assert.match(headline(["on"], SHARED, { outcome: "no-worse" }, 900), /Net cost: 300 B/);
});

test("a device that cannot use peers is no sign of visits from before a dry run", () => {
  const note = (fields: ReportFields) => /before the dry run/.test(headline(["dry-run"], fields));
  assert.equal(note({ group: "off", originBytes: { "visitor-policy": 9 } }), false);
  assert.equal(note({ group: "off", originBytes: { "site-policy": 9 } }), true);
});
