import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { plant } from "#test/support/cli/run-cli.ts";
import { casesOf } from "#test/support/full.ts";
import { typeIn, USER_ENV } from "#test/support/project.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../scripts/root.mjs";

const RUNNER = "scripts/test/test.mjs";
const SOURCE = "packages/sdk/src/answer.ts";

/** A repository with the real runner, a build that does nothing, and one test, which imports `SOURCE` and `support`. */
function repository(t: TestContext, support: string): string {
  const folder = plant(t, {
    "package.json": '{ "type": "module" }',
    "package-lock.json": '{ "packages": {} }',
    "packages/sdk/package.json": "{}",
    LICENSE: "",
    "CHANGELOG.md": "",
    [SOURCE]: "export const answer = 42;",
    "test/support/stage.ts": support,
    "test/answer.test.ts": `import assert from "node:assert/strict";
      import { test } from "node:test";
      import { answer } from "../${SOURCE}";
      import "./support/stage.ts";
      test("the answer is 42", () => assert.equal(answer, 42));`,
  });
  cpSync(join(root, "scripts"), join(folder, "scripts"), { recursive: true });
  writeFileSync(join(folder, "scripts/build/build.mjs"), "");
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"), "junction");
  return folder;
}

for (const [what, support] of casesOf([
  ["names a built file", 'export const cli = "packages/sdk/dist/cli.js";'],
  ["requests the status page", 'export const page = "/status";'],
  ["bundles a package", `export const app = 'import "@rivulet/sdk/lazy"';`],
  ["starts a program", 'export { spawn } from "node:child_process";'],
] as const))
  test(`a test whose fixture ${what} runs after a build`, async (t) => {
    const output = await typeIn(repository(t, support), `"${process.execPath}" ${RUNNER} answer`);
    assert.match(output, /^Building.*^1 passed, 0 failed$/ms);
  });

test("a test of sources runs without a build, and with --watch again after each edit", async (t) => {
  const folder = repository(t, "// A comment may name packages/sdk/dist.");
  const runner = spawn(process.execPath, [RUNNER, "--watch", "answer"], { cwd: folder, env: USER_ENV });
  const exited = once(runner, "exit");
  t.after(() => runner.kill());
  let output = "";
  for (const stream of [runner.stdout, runner.stderr]) stream.on("data", (text) => (output += text));
  const nextRun = async (): Promise<string> => {
    const run = await waitFor(() => output, { until: (text) => text.includes("Waiting for"), seconds: 60 });
    output = "";
    assert.doesNotMatch(run, /Building/);
    return run;
  };
  /** Replaces the file, as many editors do. */
  const save = (text: string): void => {
    writeFileSync(join(folder, "saved"), text);
    renameSync(join(folder, "saved"), join(folder, SOURCE));
  };

  assert.match(await nextRun(), /^1 passed, 0 failed$/m);
  save("export const answer =");
  assert.match(await nextRun(), /could not be compiled/);
  save("export const answer = 41;");
  assert.match(await nextRun(), /41 !== 42.*^0 passed, 1 failed$/ms);
  runner.kill("SIGINT");
  assert.deepEqual(await exited, [130, null]);
});
