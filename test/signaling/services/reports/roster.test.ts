import assert from "node:assert/strict";
import { test } from "node:test";
import { minute, second } from "@rivulet/sdk/protocol";
import { MAX_LABELS } from "#signaling/services/reports/counters.ts";
import { MAX_SITES, MAX_TITLES } from "#signaling/services/reports/ledger.ts";
import { Roster } from "#signaling/services/reports/roster.ts";
import { AudienceStage, SITE } from "../../../support/signaling/audience-stage.ts";

let invented = 0;

/** One address with 100 pages, which report new names in pairs for one census. Each reports one byte. */
function junkRound(stage: AudienceStage, kind: "sites" | "titles"): void {
  const pages = Array.from({ length: 100 }, () => {
    const name = `junk${invented++ >> 1}`;
    return stage.page({
      address: "203.0.113.1",
      title: name,
      site: kind === "sites" ? `https://${name}` : SITE,
    });
  });
  for (const page of pages) page.report({ wastedBytes: 1 });
  stage.pass(5 * second);
  for (const page of pages) page.close();
}

for (const kind of ["sites", "titles"] as const) {
  test(`junk ${kind} neither push out an audience that has left, nor lock out an office that arrives`, () => {
    const stage = new AudienceStage();
    const past = [1, 2, 3].map(() => stage.page({ title: "cdn/past" }));
    for (const page of past) page.report({ peerBytes: 100 });
    stage.pass(30 * minute, minute);
    for (const page of past) page.close();
    for (let round = 0; round < 6; round++) junkRound(stage, kind);

    const site = "https://office.example";
    const office = [1, 2].map(() => stage.page({ site, title: "cdn/hall", address: "192.0.2.7" }));
    for (let round = 0; round < 3; round++) {
      for (const page of office) page.report({ peerBytes: 1 });
      junkRound(stage, kind);
    }
    const { titles, totals } = stage.status();
    const totalsOf = (title: string) => titles.find(({ name }) => name === title)?.totals;
    assert.deepEqual([totalsOf("cdn/past")?.peerBytes, totalsOf("cdn/hall")?.viewers], [300, 2]);
    assert.deepEqual([totals.peerBytes, totals.wastedBytes], [306, 900]);
    assert.ok([...stage.audience.ledger.rows].length <= MAX_SITES + MAX_TITLES + 1);

    const { groups, titles: labelled } = stage.audience.counters();
    assert.ok(groups.length <= MAX_LABELS + 1 && labelled.length <= MAX_LABELS);
    stage.pass(10 * minute, minute);
    assert.equal(stage.sample(`rivulet_audience_viewers{site="${site}",group="peers"}`), 2);
    assert.equal(stage.sample(`rivulet_title_viewers{site="${site}",title="cdn/hall"}`), 2);
    assert.match(stage.metrics(), /cdn\/past/);
  });
}

test("a client that gives all its weight to one new name after another displaces only its own", () => {
  const roster = new Roster({ size: 3 });
  roster.elect(
    new Map([
      ["a", 1],
      ["b", 1],
    ]),
    10 * minute,
    0,
  );
  for (let n = 1; n < 500; n++) roster.elect(new Map([[`junk${n}`, 1]]), 5 * second, n * 5 * second);
  assert.ok(roster.has("a") && roster.has("b"));
});

test("new labels are rationed, and the next one goes to the largest audience, not to the fastest", () => {
  const roster = new Roster({ size: 5, admitEveryMs: minute });
  const ever = new Set<string>();
  for (let now = 0; now < 10 * minute; now += 5 * second) {
    const junk = [1, 2, 3, 4].map((n) => `junk${now}-${n}`);
    for (const name of junk) roster.admit(name, now);
    const weights = new Map(junk.map((name) => [name, 0.25]));
    if (now > 8.5 * minute) weights.set("real", 1);
    roster.elect(weights, 5 * second, now);
    for (const name of weights.keys()) if (roster.has(name)) ever.add(name);
  }
  assert.ok(ever.size <= 2 * 5 + 10, `${ever.size} labels`);
  assert.ok(roster.has("real"));
});
