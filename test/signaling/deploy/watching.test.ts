import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { readCommand } from "#signaling/config/command.ts";
import { MemoryHub } from "#signaling/index.ts";
import { offersTurn } from "#signaling/rivulet/ice-servers.ts";
import { plant } from "../../support/cli/run-cli.ts";
import { httpUrl, runningServer } from "../../support/signaling/running-server.ts";

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const deploy = (name: string) => read(`packages/signaling/deploy/${name}`);

/** Names of metrics as they stand in expressions, tables and prose. */
function metricsIn(text: string): Set<string> {
  return new Set(text.match(/\b(rivulet|nodejs|process)_[a-z0-9_]+\b/g) ?? []);
}

/** The metrics of a server that runs every service. */
async function scrape(t: TestContext): Promise<string> {
  const folder = plant(t, {
    "policy.json": "{}",
    "credentials.json": "{}",
    "groups.json": '{ "berlin": {} }',
  });
  const options = {
    policyFile: join(folder, "policy.json"),
    siteGroupsFile: join(folder, "groups.json"),
    origins: ["https://cdn.example"],
    manifestCredentialsFile: join(folder, "credentials.json"),
    manifestRequireToken: true,
    tokenSecret: "s".repeat(32),
    stunPort: 0,
    stunListen: ["127.0.0.1"],
  };
  const server = await runningServer(t, options, {}, new MemoryHub().connect);
  return (await fetch(httpUrl(server, "/metrics"))).text();
}

async function knownMetrics(t: TestContext): Promise<Set<string>> {
  return new Set([...(await scrape(t)).matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => name ?? ""));
}

test("each metric has one name in Prometheus' style and a sentence, and only counters end in _total", async (t) => {
  const metrics = [...(await scrape(t)).matchAll(/^# HELP (rivulet\S+) (.*)\n# TYPE \1 (.*)/gm)];
  assert.ok(metrics.length > 20);
  assert.equal(new Set(metrics.map(([, name]) => name)).size, metrics.length);
  for (const [, name = "", help = "", type] of metrics) {
    assert.match(name, /^rivulet_[a-z_]+$/);
    assert.equal(name.endsWith("_total"), type === "counter", name);
    assert.match(help, /\.$/);
  }
});

for (const name of ["grafana-dashboard.json", "alerts.yml"]) {
  test(`every metric that ${name} asks for exists`, async (t) => {
    const known = await knownMetrics(t);
    const asked = [...metricsIn(deploy(name))];
    assert.ok(asked.length >= 8);
    assert.deepEqual(
      asked.filter((metric) => !known.has(metric.replace(/_bucket$/, ""))),
      [],
    );
  });
}

test("each panel of the dashboard has its own id, a query and a place on the grid", () => {
  const { panels, uid, templating } = JSON.parse(deploy("grafana-dashboard.json"));
  assert.equal(uid, "rivulet-signal");
  assert.equal(templating.list[0].type, "datasource");
  const ids = new Set<number>();
  for (const { id, type, title, targets, gridPos } of panels) {
    ids.add(id);
    if (type === "row") continue;
    assert.ok(targets.length > 0 && targets.every(({ expr }: { expr: string }) => expr !== ""), title);
    assert.ok(gridPos.x + gridPos.w <= 24, title);
  }
  assert.equal(ids.size, panels.length);
});

test("the reference has exactly the metrics that a running server exports", async (t) => {
  const page = read("docs/reference/metrics.md");
  const known = [...(await knownMetrics(t))].filter((name) => name.startsWith("rivulet_"));
  const rows = [...page.matchAll(/^- `(rivulet_\w+)/gm)].map(([, name]) => name);
  assert.deepEqual([...rows].sort(), known.sort());
});

test("every variable of the examples is an option, and its value one that is taken", () => {
  const compose = [...deploy("compose.yaml").matchAll(/^ {4}(RIVULET_SIGNAL_\w+): "?([^"\n]*)"?$/gm)];
  const env = Object.fromEntries(compose.map(([, name, value]) => [name ?? "", value]));
  assert.ok(compose.length >= 6);
  const command = readCommand({ args: [], env, readFile: () => Buffer.from(`${"5e".repeat(32)}\n`) });
  assert.equal(command.type, "run");
  assert.ok(command.options.manifestKeyFile, "both servers sign with one key");
  assert.ok(
    offersTurn(command.options) && !command.options.turnWithoutTokens,
    "TURN is for clients with a token",
  );
  assert.ok(command.options.policyFile && command.options.originMap?.length, "it is the README's set-up");
  for (const [name] of deploy("nginx.conf").matchAll(/RIVULET_SIGNAL_\w+/g)) {
    assert.doesNotThrow(
      () => readCommand({ args: [], env: { [name]: "" }, readFile: () => Buffer.of() }),
      name,
    );
  }
});
