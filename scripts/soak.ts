// npm run soak -- --minutes N [PATH…]: repeats the seeded tests with new seeds. The last line is `N runs, N failed`.
import { randomInt } from "node:crypto";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { SetupError } from "./setup/download.ts";
import { ensureBuilt, ensureInstalled } from "./setup/ensure.ts";
import { endAll, runChild } from "./test/child.ts";
import { compileTests, findTests, type Test, writeQueue } from "./test/files.ts";
import { prepareTests } from "./test/prepare.ts";
import { isBrowserTest, nodeTest } from "./test/stages.ts";
import { makeTemporaryFolder, removeFolder, writingTo } from "./test/temporary.ts";

const USAGE = `Usage: npm run soak -- --minutes N [--jobs N] [PATH…]

Repeats every test file that imports test/support/seeds.ts, or those whose path contains a PATH, with new seeds.
Each file gets the same time. For a run that fails, it prints the failure and the command that repeats it.

  --minutes N  start no run after this time, except a file's first
  --jobs N     this many runs at a time; by default one for each core

The exit code is 0 when all runs passed, 1 when one failed, 2 for invalid arguments, and 3 when some files did not run
because a program that they need is missing.`;

/** A test counts up from its seed, and generators take 31 bits. */
const SEED_LIMIT = 2 ** 30;

interface Search {
  readonly test: Test;
  runs: number;
  spentMs: number;
}

const request = readArguments();
const folder = makeTemporaryFolder();
const compiled = join(folder, "compiled");
const totals = { runs: 0, repeats: [] as string[] };
let isInterrupted = false;

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  process.once(signal, async () => {
    isInterrupted = true;
    await endAll();
    finish(signal === "SIGINT" ? 130 : 143);
  });
}

try {
  await soak();
} catch (error) {
  if (!(error instanceof SetupError)) throw error;
  console.error(error.message);
  process.exit(1);
}

async function soak() {
  ensureInstalled();
  const files = await seededFiles();
  const tests = await prepareTests(files, compiled, true);
  if (tests.some(({ needsBuild }) => needsBuild)) ensureBuilt();
  console.log(`Trying new seeds in ${tests.length} test file(s), for ${request.minutes} min …`);
  const searches = tests.map((test) => ({ test, runs: 0, spentMs: 0 }));
  const idle = new Set(searches);
  const endsAt = performance.now() + request.minutes * 60_000;
  await Promise.all(Array.from({ length: request.jobs }, () => searchUntil(endsAt, idle)));
  if (isInterrupted) return;
  for (const { test, runs } of searches) console.log(`${String(runs).padStart(5)} run(s)  ${test.file}`);
  finish(totals.repeats.length > 0 ? 1 : tests.length < files.length ? 3 : 0);
}

/** Only the compiler knows all that a file imports. */
async function seededFiles() {
  const candidates = findTests(request.paths, true).filter((file) => !isBrowserTest(file));
  const tests = await compileTests(candidates, join(folder, "candidates"));
  const files = tests.filter(({ isSeeded }) => isSeeded).map(({ file }) => file);
  if (files.length === 0) throw new SetupError(`No seeded test file's path contains "${request.paths}".`);
  return files;
}

/** Runs the file that has had the least time, again and again. `idle`: the files that no job is running. */
async function searchUntil(endsAt: number, idle: Set<Search>) {
  while (idle.size > 0 && !isInterrupted) {
    const search = [...idle].reduce((least, other) => (other.spentMs < least.spentMs ? other : least));
    if (search.runs > 0 && performance.now() >= endsAt) return;
    idle.delete(search);
    const startedAt = performance.now();
    await trySeed(search.test, randomInt(SEED_LIMIT));
    search.runs++;
    search.spentMs += performance.now() - startedAt;
    idle.add(search);
  }
}

async function trySeed(test: Test, seed: number) {
  const temporary = join(folder, String(seed));
  const [command, ...args] = nodeTest(writeQueue([{ ...test, isAlone: true }], compiled, 1), 1);
  const env = { ...writingTo(temporary), RIVULET_TEST_FULL: "1", RIVULET_SEED: String(seed) };
  const { status, output } = await runChild({ command, args, env });
  removeFolder(temporary);
  if (isInterrupted) return;
  totals.runs++;
  if (status === 0) return;
  const repeat = `RIVULET_SEED=${seed} npm test -- --full ${test.file}`;
  totals.repeats.push(repeat);
  console.log(`\n${output.trimEnd()}\n${repeat}\n`);
}

function readArguments() {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: { minutes: { type: "string" }, jobs: { type: "string" }, help: { type: "boolean" } },
    });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    const minutes = Number(values.minutes);
    const jobs = Number(values.jobs ?? availableParallelism());
    if (!(minutes > 0)) throw new Error("--minutes takes a positive number.");
    if (!Number.isInteger(jobs) || jobs < 1) throw new Error("--jobs takes a positive integer.");
    return { minutes, jobs, paths: positionals };
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${USAGE}`);
    process.exit(2);
  }
}

function finish(code: number): never {
  if (totals.repeats.length > 0) console.log(`\nTo repeat the failures:\n${totals.repeats.join("\n")}`);
  console.log(`\n${totals.runs} runs, ${totals.repeats.length} failed`);
  process.exit(code);
}
