import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { casesOf } from "#test/support/full.ts";
import { typeIn, USER_ENV } from "#test/support/project.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { repositoryWith } from "./repository.ts";

const RUNNER = "scripts/test/test.ts";
const SOURCE = "packages/sdk/src/answer.ts";

/** A repository with one test, which imports `SOURCE` and `support`. */
function repository(t: TestContext, support: string): string {
  return repositoryWith(t, {
    [SOURCE]: "export const answer = 42;",
    "test/support/stage.ts": support,
    "test/answer.test.ts": `import assert from "node:assert/strict";
      import { test } from "node:test";
      import { answer } from "../${SOURCE}";
      import "./support/stage.ts";
      test("the answer is 42", () => assert.equal(answer, 42));`,
  });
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

test("a file that fails to load or in a hook fails alone, and each file's CPU time includes its programs", async (t) => {
  const passing = 'import { after, test } from "node:test"; test("passes", () => {});';
  const burn = "while (process.cpuUsage().user < 300_000);";
  const folder = repositoryWith(t, {
    "test/a.test.ts": 'throw new Error("no load");',
    "test/b.test.ts": `${passing} after(() => { throw new Error("no clean-up"); });`,
    "test/c.test.ts": `import { execFileSync } from "node:child_process"; ${passing}
      execFileSync(process.execPath, ["-e", "${burn}"]);`,
  });
  const output = await typeIn(folder, `"${process.execPath}" ${RUNNER} --only unit --jobs 1 || true`);
  assert.match(output, /no load.*no clean-up.*^2 passed, 2 failed$/ms);
  if (process.platform === "linux")
    assert.ok(Number(/([\d.]+) s CPU {2}test\/c\.test\.ts$/m.exec(output)?.[1]) >= 0.3, output);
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
