import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { minute } from "@rivulet/sdk/protocol";
import { program } from "../../../scripts/setup/programs.ts";
import { AudienceStage } from "../../support/signaling/audience-stage.ts";
import { complaints } from "../../support/signaling/prometheus.ts";
import type { ReportFields } from "../../support/signaling/reports.ts";

/** 45 minutes of metrics. Each group has `viewers`, and those with peers also report `trouble`. */
function watched(trouble: ReportFields, viewers = 30): string[] {
  const stage = new AudienceStage();
  const usual = {
    title: "cdn/alps",
    peerBytes: 1e7,
    dials: 2,
    dialsOpened: 1,
    quality: { playedMs: minute },
  };
  const pages = Array.from({ length: viewers }, () => [
    stage.page({ ...usual, group: "treatment", ...trouble }),
    stage.page({ group: "control", originBytes: { "control-group": 1e7 }, quality: usual.quality }),
  ]).flat();
  return Array.from({ length: 45 }, () => {
    stage.pass(minute, minute);
    for (const page of pages) page.report();
    return stage.metrics();
  });
}

const stalling = (stalledMs: number) => ({ quality: { playedMs: minute - stalledMs, stalledMs } });

const CASES: readonly (readonly [string, () => string[], string[]])[] = [
  ["a healthy audience alarms nobody", () => watched({}), []],
  ["a few viewers who stall alarm nobody", () => watched(stalling(20_000), 3), []],
  ["peers that cause stalls are noticed", () => watched(stalling(1500)), ["RivuletPeersHarmPlayback"]],
  [
    "much rebuffering is noticed",
    () => watched({ group: "peers", ...stalling(6000) }),
    ["RivuletRebuffersMuch"],
  ],
  ["failing dials are noticed", () => watched({ dials: 10 }), ["RivuletDialsFail"]],
  [
    "a stale manifest is noticed",
    () => watched({ originBytes: { "not-listed": 1e8 } }),
    ["RivuletContentNotListed"],
  ],
  ["forged reports are noticed", () => watched({ peerBytes: 1e15 }), ["RivuletReportsRefused"]],
];
for (const [name, minutes, firing] of CASES)
  test(name, () => assert.equal(complaints(minutes(), firing), ""));

test("Prometheus accepts the audience's metrics, and every query of the dashboard", () => {
  const promtool = (args: string[], input = "") => {
    const { status, stdout, stderr } = spawnSync(program("promtool"), args, { input, encoding: "utf8" });
    assert.equal(status, 0, stdout + stderr);
  };
  promtool(["check", "metrics"], watched({ title: 'cdn/"ä"\\' }).at(-1));
  const dashboard = new URL("../../../packages/signaling/deploy/grafana-dashboard.json", import.meta.url);
  const panels: { targets?: { expr: string }[] }[] = JSON.parse(readFileSync(dashboard, "utf8")).panels;
  const rules = panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }, n) => ({ record: `query${n}`, expr: expr.replaceAll("$__rate_interval", "1m") }));
  using folder = mkdtempDisposableSync(join(tmpdir(), "rivulet-dashboard-"));
  writeFileSync(join(folder.path, "rules.yml"), JSON.stringify({ groups: [{ name: "dashboard", rules }] }));
  promtool(["check", "rules", join(folder.path, "rules.yml")]);
});
