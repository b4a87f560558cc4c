import assert from "node:assert/strict";
import { test } from "node:test";
import { minute } from "@rivulet/sdk/protocol";
import { siteName, titleName } from "#signaling/services/reports/names.ts";
import { AudienceStage, SITE } from "../../../support/signaling/audience-stage.ts";
import { reportOf } from "../../../support/signaling/reports.ts";
import { ann } from "../../../support/signaling/stage.ts";

const shown = (stage: AudienceStage) => JSON.stringify(stage.status()) + stage.metrics();

test("a title loses credentials, query, path parameters and invisible characters", () => {
  const same = [
    "cdn/a.m3u8?token=1#t=2",
    "https://ann:p@ss@cdn/a.m3u8",
    "ann:pass@cdn/a.m3u8#x",
    "cdn;s=1/a.m3u8;jsessionid=1",
    "cdn/a.m3u8%3Ftoken%3D1",
    "c\ndn/\u202ea\u0000.m3u8\ud800\u2028",
    "cdn/a.m3u8?a\nb",
  ];
  for (const title of same) assert.equal(titleName(title), "cdn/a.m3u8", title);
  assert.equal(titleName("proxy/https://ann:pass@cdn/a"), "proxy/https://cdn/a");
  assert.equal(titleName("cdn/@kanal/größe 2.m3u8"), "cdn/@kanal/größe 2.m3u8");
});

test("only an origin is a site", () => {
  for (const site of ["https://a.example:8443", "capacitor://localhost", "http://[::1]:3000"])
    assert.equal(siteName(site), site);
  for (const site of [
    "null",
    "__proto__",
    'https://a"b',
    "https://a b",
    "https://a/b",
    "moz-extension://0b1c-2d3e",
    "safari-web-extension://0B1C",
  ])
    assert.equal(siteName(site), "");
});

test("one visitor's title has no name, however often that visitor reloads or reconnects", () => {
  const stage = new AudienceStage();
  const title = "cdn/for-ann";
  for (let reload = 0; reload < 5; reload++) {
    const page = stage.page({ title, address: "192.0.2.7" });
    page.report({ peerBytes: 1 });
    stage.pass(minute);
    page.report();
    page.close();
  }
  // The old connection is still open when the same peer comes back.
  for (const address of ["192.0.2.7", "198.51.100.9"]) {
    const connection = stage.connect({ site: SITE, address });
    stage.hello(connection, ann);
    stage.send(connection, reportOf({ title }));
  }
  stage.pass(minute);
  assert.doesNotMatch(shown(stage), /for-ann/);
  assert.equal(stage.status({ site: SITE, title: "" }).totals.peerBytes, 5);
  const guessed = stage.status({ site: SITE, title });
  assert.deepEqual([guessed.totals.peerBytes, guessed.series], [0, []]);
});

test("a title is named, with its first viewer's bytes, when two play it at once or several addresses in turn", () => {
  const stage = new AudienceStage();
  const together = [1, 2].map(() => stage.page({ title: "cdn/live", address: "192.0.2.7" }));
  for (const page of together) page.report({ peerBytes: 10 });
  for (const page of together) page.close();
  for (let n = 0; n < 4; n++) {
    const page = stage.page({ title: "cdn/vod" });
    page.report({ peerBytes: 1 });
    page.close();
  }
  const rows = stage.status().titles.map(({ name, totals }) => [name, totals.peerBytes]);
  assert.deepEqual(rows, [
    ["cdn/live", 20],
    ["cdn/vod", 4],
  ]);
});

test("what is stored has no address and no peer id", () => {
  const stage = new AudienceStage();
  const connection = stage.connect({ site: SITE, address: "192.0.2.7" });
  stage.hello(connection, ann);
  stage.send(connection, reportOf({ group: "control", title: "cdn/a", peerBytes: 1 }));
  const { ledger } = stage.audience;
  const kept = JSON.stringify([ledger.transfer(stage.now), ledger.strata.all]) + shown(stage);
  assert.match(kept, /cdn\/a/);
  for (const secret of ["192.0.2.7", ann.peer]) assert.ok(!kept.includes(secret));
});

test("names of prototypes are names like others", () => {
  const stage = new AudienceStage();
  const names = ["__proto__", "constructor", "<img src=x>"];
  for (const title of [...names, ...names]) stage.page({ title }).report({ peerBytes: 1 });
  assert.deepEqual(
    stage.status().titles.map(({ name }) => name),
    names,
  );
});

test("pages that report before they play leave no empty row", () => {
  const stage = new AudienceStage();
  const pages = [stage.page(), stage.page()];
  for (const page of pages) page.report();
  stage.pass(minute);
  for (const page of pages) page.report({ title: "cdn/live", peerBytes: 10 });
  assert.deepEqual(
    stage.status().titles.map(({ name }) => name),
    ["cdn/live"],
  );
});
