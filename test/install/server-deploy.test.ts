import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { plant } from "#test/support/cli/run-cli.ts";
import { release, typeIn } from "#test/support/project.ts";
import { root } from "../../scripts/root.ts";
import { program } from "../../scripts/setup/programs.ts";
import { healthyImage } from "./support/healthy-image.ts";

const PACKAGE = join(root, "packages/signaling");
const readJson = (...path: string[]) => JSON.parse(readFileSync(join(...path), "utf8"));

test("the tarball alone has all that its compose file and its Dockerfile need", async (context) => {
  const folder = plant(context);
  await typeIn(folder, `tar xzf ${(await release()).signaling}`);
  await healthyImage(context, join(folder, "package/deploy"));
});

test("in a clone they build from the sources, with the versions of the lock file", async (context) => {
  const { folder } = await healthyImage(context, join(PACKAGE, "deploy"));
  const locked = readJson(root, "package-lock.json").packages;
  const installed = readJson(folder, "app/node_modules/.package-lock.json").packages;
  for (const path of Object.keys(installed)) {
    assert.equal(installed[path].version, locked[path]?.version, path);
    assert.ok(!locked[path].dev, path);
  }
});

test("secrets that were made for the compose file are not packed", async (context) => {
  const folder = plant(context, {
    "package.json": readFileSync(join(PACKAGE, "package.json")),
    "deploy/compose.yaml": "",
    "deploy/secrets/turn-secret": "a secret",
  });
  const listed = await typeIn(folder, "npm pack --dry-run --json --ignore-scripts");
  assert.deepEqual(listed.match(/deploy\/[^"]+/g), ["deploy/compose.yaml"]);
});

test("after a global install systemd accepts the unit, and Prometheus its configuration", async (context) => {
  const prefix = plant(context);
  await typeIn(prefix, `npm install -g --prefix . --prefer-offline ${(await release()).signaling}`);
  const deploy = join(prefix, "lib/node_modules/@rivulet/signaling/deploy");
  const unit = join(prefix, "rivulet-signal.service");
  await typeIn(deploy, `sed 's,^ExecStart=,&${prefix}/bin/,' rivulet-signal.service > ${unit}`);
  assert.doesNotMatch(await typeIn(prefix, `${program("systemd-analyze")} verify ${unit}`), /rivulet-signal/);
  await typeIn(deploy, `${program("promtool")} check config --syntax-only prometheus.yml`);
});
