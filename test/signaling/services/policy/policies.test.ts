import assert from "node:assert/strict";
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { createCore } from "#signaling/core.ts";
import { nodeRuntime } from "#signaling/ports.ts";
import { Policies } from "#signaling/services/policy/service.ts";
import { plant } from "../../../support/cli/run-cli.ts";
import { complains } from "../../../support/signaling/bad-option.ts";
import { httpUrl, keptLog, runningServer } from "../../../support/signaling/running-server.ts";
import { waitFor } from "../../../support/wait-for.ts";

const SITE = "https://www.example";
const share = (sharePercent: number) => JSON.stringify({ "*": { sharePercent } });

async function watched(t: TestContext, policyFile: string) {
  const { logger, lines } = keptLog();
  const policies = new Policies(
    createCore({ ...DEFAULTS, policyFile }, { ...nodeRuntime("silent"), logger }),
  );
  await policies.file.start(1);
  t.after(() => policies.file.stop());
  const reaches = (percent: number) => waitFor(() => policies.api().policyOf(SITE).sharePercent === percent);
  return { policies, lines, reaches };
}

test("a file is followed through a write in place, a rename, and a ConfigMap's exchange of links", async (t) => {
  const folder = plant(t, {
    "policy.json": share(1),
    "v1/policy.json": share(4),
    "v2/policy.json": share(5),
  });
  const at = (name: string) => join(folder, name);
  const { reaches } = await watched(t, at("policy.json"));
  writeFileSync(at("policy.json"), share(2));
  await reaches(2);
  writeFileSync(at("new"), share(3));
  renameSync(at("new"), at("policy.json"));
  await reaches(3);
  symlinkSync("v1", at("..data"));
  symlinkSync("..data/policy.json", at("new"));
  renameSync(at("new"), at("policy.json"));
  await reaches(4);
  symlinkSync("v2", at("..data_tmp"));
  renameSync(at("..data_tmp"), at("..data"));
  await reaches(5);
});

test("polling notices a missing file, and its return with the same content", async (t) => {
  const folder = plant(t, { "policy.json": share(1) });
  const { policies, lines } = await watched(t, join(folder, "policy.json"));
  renameSync(join(folder, "policy.json"), join(folder, "away"));
  await waitFor(() => policies.file.problem?.includes("ENOENT"));
  renameSync(join(folder, "away"), join(folder, "policy.json"));
  await waitFor(() => policies.file.problem === undefined);
  assert.equal(lines.length, 1);
});

test("a file that becomes unusable keeps the last policy, is logged once, and shows in a metric", async (t) => {
  const policyFile = join(plant(t, { "policy.json": share(1) }), "policy.json");
  const { logger, lines } = keptLog();
  const server = await runningServer(t, { policyFile }, { logger });
  const metric = async () =>
    /^rivulet_policy_file_valid (\d)$/m.exec(await (await fetch(httpUrl(server, "/metrics"))).text())?.[1];
  assert.equal(await metric(), "1");
  const faults = [
    () => writeFileSync(policyFile, ""),
    () => writeFileSync(policyFile, share(200)),
    () => rmSync(policyFile),
  ];
  for (const [index, fault] of faults.entries()) {
    fault();
    assert.deepEqual([await server.reloadPolicy(), await server.reloadPolicy()], [false, false]);
    assert.deepEqual([server.policyOf(SITE).sharePercent, lines.length, await metric()], [1, index + 1, "0"]);
  }
  writeFileSync(policyFile, share(2));
  assert.equal(await server.reloadPolicy(), true);
  assert.deepEqual([server.policyOf(SITE).sharePercent, await metric()], [2, "1"]);
});

test("a server does not start with a file that is missing, a folder, or too large", async (t) => {
  const folder = plant(t, { large: " ".repeat(2 ** 20 + 1) });
  mkdirSync(join(folder, "folder"));
  for (const [name, why] of Object.entries({
    missing: /ENOENT/,
    folder: /not a regular file/,
    large: /1 MiB/,
  }))
    await assert.rejects(runningServer(t, { policyFile: join(folder, name) }), complains(why));
});

test("a program's policies hold until the file is reloaded, and invalid ones change nothing", async (t) => {
  const server = await runningServer(t, { policyFile: join(plant(t, { p: share(1) }), "p") });
  server.setPolicies({ [SITE]: { sharePercent: 7 } });
  assert.throws(() => server.setPolicies({ "www.example": {} }), complains(/not a site/));
  assert.equal(server.policyOf(`${SITE}/`).sharePercent, 7);
  await server.reloadPolicy();
  assert.equal(server.policyOf(SITE).sharePercent, 1);
});

test("a site that may not connect is probably misspelt, and the log says so", async (t) => {
  const { logger, lines } = keptLog();
  const server = await runningServer(
    t,
    { allowOrigins: [SITE], stunUrls: ["stun:stun.example"] },
    { logger },
  );
  server.setPolicies({ "*": {}, [SITE]: {} });
  assert.deepEqual(lines, []);
  server.setPolicies({ "https://ww.example": { mode: "off" } });
  assert.match(lines.join(), /check their spelling/);
});
