import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { plant } from "#test/support/cli/run-cli.ts";
import { projectWith, release, typeIn } from "#test/support/project.ts";
import { assertEntriesResolve, filesFor, USED } from "./support/package-user.ts";
import { keepRunning } from "./support/running.ts";
import { projectWithTools } from "./support/tools.ts";

test("npm installs both tarballs, every entry point resolves, and a file goes from one command to another", async (t) => {
  const folder = await projectWithTools(t, filesFor());
  await assertEntriesResolve(folder);
  assert.match(await typeIn(folder, "npm run use"), USED);
});

for (const [manager, command] of [
  ["npm@12", "npm"],
  ["pnpm", "pnpm"],
  ["yarn@1", "yarn"],
  ["@yarnpkg/cli-dist@4", "yarn"],
] as const)
  test(`${manager} installs both tarballs, and a file goes from one command to another`, async (t) => {
    const { sdk, signaling } = await release();
    const tools = await projectWith(t, [manager]);
    const folder = plant(t, filesFor());
    // Yarn has a registry of its own, and would remember an earlier tarball of this version.
    const yarn = `${manager === "yarn@1" ? "YARN_REGISTRY" : "YARN_NPM_REGISTRY_SERVER"}=$(npm config get registry)`;
    const printed = await typeIn(
      folder,
      `export ${yarn} YARN_CACHE_FOLDER=${tools}/cache PATH=${tools}/node_modules/.bin:$PATH
      ${command} add ${sdk} ${signaling}
      ${command} run use`,
    );
    assert.match(printed, USED);
  });

test("the server's tarball installs alone with an empty cache, and listens", async (t) => {
  const folder = await projectWith(t, [(await release()).signaling, "--cache=empty"]);
  assert.equal(existsSync(join(folder, "node_modules/@rivulet/sdk")), false);
  await keepRunning(t, folder, "npx rivulet-signal --port 0", /ws:\/\/127\.0\.0\.1:\d+/);
});
