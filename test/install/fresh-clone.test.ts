import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { read } from "#test/docs/pages.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { typeIn } from "#test/support/project.ts";
import { root } from "../../scripts/root.ts";

/** Like the real one, it needs a development dependency. git-install.test.ts runs the real one in a fresh clone. */
const BUILD = `import "esbuild";
  import { mkdirSync, writeFileSync } from "node:fs";
  mkdirSync("packages/sdk/dist");
  writeFileSync("packages/sdk/dist/rivulet.js", "");`;

test("npm pack in a fresh clone builds first, also in a dry run and in production", async (t) => {
  const { name, version, files, scripts } = JSON.parse(read("packages/sdk/package.json"));
  const clone = plant(t, {
    "package.json": JSON.stringify({
      type: "module",
      workspaces: ["packages/sdk"],
      devDependencies: { esbuild: JSON.parse(read("package.json")).devDependencies.esbuild },
    }),
    "packages/sdk/package.json": JSON.stringify({ name, version, files, scripts }),
    "scripts/build/build.ts": BUILD,
    LICENSE: "",
    "CHANGELOG.md": "",
  });
  for (const path of ["scripts/check-node.cjs", "scripts/prepare.ts", "scripts/root.ts", "scripts/setup"])
    cpSync(join(root, path), join(clone, path), { recursive: true });
  await typeIn(clone, "npm install --package-lock-only --prefer-offline --no-audit");
  const listed = await typeIn(
    clone,
    "NODE_ENV=production npm pack --dry-run --loglevel=notice -w packages/sdk",
  );
  assert.match(listed, / dist\/rivulet\.js$/m);
});
