// npm test [-- [--full] [--only STAGE] [--verbose] [--watch] [PATH…]]: all checks and tests. The last line is `N passed, N failed`.
import { join } from "node:path";
import { parseArgs } from "node:util";
import { SetupError } from "../setup/download.ts";
import { ensureBuilt, ensureInstalled } from "../setup/ensure.ts";
import { endAll, runChild } from "./child.ts";
import { dearestFiles, timeColumns } from "./costs.ts";
import { canMeasureCpu, startCpuMeter } from "./cpu-meter.ts";
import { findTests, type Test } from "./files.ts";
import { prepareTests } from "./prepare.ts";
import { STAGES, type Stage } from "./stages.ts";
import { makeTemporaryFolder, writingTo } from "./temporary.ts";
import { watchTests } from "./watch.ts";

const USAGE = `Usage: npm test [-- [OPTION…] [PATH…]]

Without a PATH all stages run. A PATH selects the tests of a file or folder, or those whose path contains it.
The packages are then built only if one of those tests uses the build.

  --full        also the long scenarios: more seeds, large simulations and files, every player format,
                older versions of players and clients, the deployment recipes, and the install stage
  --jobs N      run at most this many test processes at a time
  --only STAGE  one of ${STAGES.map(({ name }) => name).join(", ")}; may be repeated
  --verbose     print each test with its duration and output, and each file's CPU time
  --watch       run again whenever a source or a test changes

The exit code is 0 when all passed, 1 when something failed, 2 for invalid arguments, and 3 when some tests did not run
because a program that they need is missing.`;

const request = readArguments();
if (request.watch) await watchTests(process.argv.slice(2).filter((argument) => argument !== "--watch"));

// esbuild and tsc are Go programs, which otherwise spend a fifth of their time on garbage collection.
process.env.GOGC ??= "300";

const startedAt = performance.now();
const totals = { passed: 0, failed: 0, notRun: 0 };
const meter = startCpuMeter(process.pid);
const folder = makeTemporaryFolder();
const compiled = join(folder, "compiled");
let isInterrupted = false;

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  process.once(signal, async () => {
    isInterrupted = true;
    await endAll();
    totals.failed++;
    finish(`\nInterrupted by ${signal}.`, signal === "SIGINT" ? 130 : 143);
  });
}

try {
  ensureInstalled();
  await runAll();
} catch (error) {
  if (!(error instanceof SetupError)) throw error;
  totals.failed++;
  finish(error.message, 1);
}

async function runAll() {
  const isWhole = request.paths.length === 0;
  const stages = STAGES.filter(({ name, isFull }) =>
    request.only.length > 0 ? request.only.includes(name) : !isFull || request.full || !isWhole,
  );
  const files = findTests(request.paths, request.full).filter((file) =>
    stages.some(({ takes }) => takes?.(file)),
  );
  if (!isWhole && files.length === 0)
    throw new SetupError(`No test file's path contains "${request.paths}".`);
  const tests = await prepareTests(files, compiled, request.full);
  totals.notRun = files.length - tests.length;
  const hasBuildStage = isWhole && stages.some(({ name }) => name === "build");
  if (!hasBuildStage && tests.some(({ needsBuild }) => needsBuild)) ensureBuilt();
  console.log(`${"set-up".padEnd(17)} ${times(startedAt, meter.seconds())}`);
  if (isWhole) await runStages(stages.filter(({ takes }) => !takes));
  await runStages(
    stages.filter(({ takes }) => takes),
    tests,
  );
  if (canMeasureCpu) process.stdout.write(dearestFiles(compiled, request.verbose));
  if (totals.notRun > 0)
    console.log(`\n${totals.notRun} test file(s) did not run, because the programs named above are missing.`);
  finish("", totals.failed > 0 ? 1 : totals.notRun > 0 ? 3 : 0);
}

async function runStages(stages: readonly Stage[], tests: readonly Test[] = []) {
  for (const group of parallelGroups(stages)) {
    await Promise.all(group.map((stage) => runStage(stage, tests)));
    // The handler above ends the program once everything is cleared away.
    if (isInterrupted) await new Promise(() => {});
  }
}

/** One list for each group of stages that run at the same time. */
function parallelGroups(stages: readonly Stage[]) {
  const groups: Stage[][] = [];
  for (const stage of stages)
    if (stage.isParallel && groups.length > 0) groups.at(-1)?.push(stage);
    else groups.push([stage]);
  return groups;
}

async function runStage(stage: Stage, tests: readonly Test[]) {
  const own = stage.takes && tests.filter(({ file }) => stage.takes?.(file));
  if (own?.length === 0) return;
  const stageStartedAt = performance.now();
  if (request.verbose) console.log(`${stage.name} …`);
  const [program, ...args] = stage.command(own ?? [], compiled, request.jobs);
  const { status, output, cpuSeconds } = await runChild({
    command: program,
    args,
    env: {
      ...writingTo(join(folder, stage.name)),
      ...stage.env,
      // With this variable Node parses all root certificates as it starts, which triples its start time.
      ...(!stage.isOnline && { NODE_EXTRA_CA_CERTS: undefined }),
      RIVULET_TEST_FULL: request.full ? "1" : "",
      RIVULET_TEST_VERBOSE: request.verbose ? "1" : "",
    },
    onOutput: request.verbose ? (text) => process.stdout.write(text) : undefined,
  });
  const { passed, failed, note } = own ? countsOf(status, output) : countAsOne(status);
  totals.passed += passed;
  totals.failed += failed;
  const state = failed === 0 ? "ok    " : "FAILED";
  console.log(`${stage.name.padEnd(10)} ${state} ${times(stageStartedAt, cpuSeconds)}  ${note}`.trimEnd());
  if (request.verbose) return;
  if (failed > 0) console.log(`\n${output.trimEnd()}\n`);
}

function countAsOne(status: number) {
  return { passed: status === 0 ? 1 : 0, failed: status === 0 ? 0 : 1, note: "" };
}

/** A stage that ended badly, or tested nothing, has failed whatever it printed. */
function countsOf(status: number, output: string) {
  const line = [...output.matchAll(/^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?\s*$/gm)].at(-1);
  const passed = Number(line?.[1] ?? 0);
  const failed = Number(line?.[2] ?? 0);
  const isBad = status !== 0 || passed + failed === 0;
  return {
    passed,
    failed: isBad ? Math.max(1, failed) : failed,
    note: line?.[0].trim() ?? "printed no `N passed, N failed`",
  };
}

function times(since: number, cpuSeconds: number) {
  return timeColumns((performance.now() - since) / 1000, cpuSeconds);
}

function readArguments() {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        full: { type: "boolean", default: false },
        help: { type: "boolean" },
        jobs: { type: "string" },
        only: { type: "string", multiple: true, default: [] },
        verbose: { type: "boolean", default: false },
        watch: { type: "boolean" },
      },
    });
    if (values.help) finish(USAGE, 0);
    const jobs = values.jobs === undefined ? undefined : Number(values.jobs);
    if (jobs !== undefined && !(Number.isInteger(jobs) && jobs > 0))
      finish("--jobs takes a positive integer.", 2);
    const names = STAGES.map(({ name }) => name);
    if (values.only.some((name) => !names.includes(name)))
      finish(`--only takes one of: ${names.join(", ")}.`, 2);
    return { ...values, jobs, paths: positionals };
  } catch (error) {
    finish(`${(error as Error).message}\n\n${USAGE}`, 2);
  }
}

/** Ends the program; prints the totals first if any test could have run. */
function finish(message: string, code: number): never {
  if (message) console.log(message);
  if (code !== 2 && message !== USAGE) {
    const notRun = totals.notRun === 0 ? "" : `, ${totals.notRun} skipped`;
    console.log(`in all            ${times(startedAt, meter.seconds())}`);
    console.log(`${totals.passed} passed, ${totals.failed} failed${notRun}`);
  }
  process.exit(code);
}
