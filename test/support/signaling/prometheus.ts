import { spawnSync } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { program } from "../../../scripts/setup/programs.ts";
import { samplesOf } from "./figures.ts";

const RULES = join(import.meta.dirname, "../../../packages/signaling/deploy/alerts.yml");
const SERVER = 'instance="signal-1:8787",job="rivulet-signal"';

/**
 * What Prometheus complains of when it is to find just these alerts firing at the end; empty when it does. `minutes` are a
 * server's responses to `/metrics`, a minute apart; undefined is a failed scrape.
 */
export function complaints(minutes: readonly (string | undefined)[], firing: readonly string[]): string {
  const scrapes = minutes.map((text) =>
    text === undefined ? new Map([["up", 0]]) : new Map([["up", 1], ...samplesOf(text)]),
  );
  const names = new Set(scrapes.flatMap((scrape) => [...scrape.keys()]));
  const series = Array.from(names, (name) => ({
    series: name.includes("{") ? name.replace("{", `{${SERVER},`) : `${name}{${SERVER}}`,
    values: scrapes.map((scrape) => scrape.get(name) ?? "stale").join(" "),
  }));
  const expected = firing.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 }));
  const check = {
    expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
    eval_time: `${minutes.length - 1}m`,
    exp_samples: expected,
  };
  const tests = [{ interval: "1m", input_series: series, promql_expr_test: [check] }];
  using folder = mkdtempDisposableSync(join(tmpdir(), "rivulet-alerts-"));
  // JSON is YAML.
  const path = join(folder.path, "test.yml");
  writeFileSync(path, JSON.stringify({ rule_files: [RULES], evaluation_interval: "1m", tests }));
  const { status, stdout, stderr } = spawnSync(program("promtool"), ["test", "rules", path], {
    encoding: "utf8",
  });
  return status === 0 ? "" : `${stdout}${stderr}`;
}
