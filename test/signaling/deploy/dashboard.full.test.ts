import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { program } from "../../../scripts/setup/programs.ts";
import { plant } from "../../support/cli/run-cli.ts";

const DASHBOARD = new URL("../../../packages/signaling/deploy/grafana-dashboard.json", import.meta.url);

test("Prometheus accepts every query of the dashboard", (t) => {
  const panels: { targets?: { expr: string }[] }[] = JSON.parse(readFileSync(DASHBOARD, "utf8")).panels;
  const rules = panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }, n) => ({ record: `query_${n}`, expr: expr.replaceAll("$__rate_interval", "1m") }));
  const cwd = plant(t, { "rules.yml": JSON.stringify({ groups: [{ name: "dashboard", rules }] }) });
  const output = execFileSync(program("promtool"), ["check", "rules", "rules.yml"], {
    cwd,
    encoding: "utf8",
  });
  assert.match(output, /SUCCESS: [1-9]\d+ rules/);
});
