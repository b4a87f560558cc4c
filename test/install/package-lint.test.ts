import assert from "node:assert/strict";
import { test } from "node:test";
import { projectWith, release, typeIn } from "#test/support/project.ts";

test("publint has no error, warning or suggestion for either tarball", async (context) => {
  const { sdk, signaling } = await release();
  const folder = await projectWith(context, ["publint@0.3"]);
  for (const tarball of [sdk, signaling])
    assert.match(await typeIn(folder, `npx --no -- publint ${tarball}`), /All good!/);
});

test("arethetypeswrong finds the right types for every entry of both tarballs, in every resolution", async (context) => {
  const { sdk, signaling } = await release();
  const folder = await projectWith(context, ["@arethetypeswrong/cli@0.18"]);
  // The packages are ES modules only: CommonJS loads them with `import()`.
  const explained = "--ignore-rules cjs-resolves-to-esm";
  for (const tarball of [sdk, signaling])
    assert.match(await typeIn(folder, `npx --no -- attw ${tarball} ${explained}`), /No problems found/);
});
