// What `npm test` consists of, in order. A stage is a way to run tests; what a test needs it says itself (files.ts).
import { availableParallelism } from "node:os";
import { type Test, writeQueue, writeRuns } from "./files.ts";

const minute = 60_000;
/** For a process and all that it tests, on a busy machine. Each file has a shorter limit. */
const LIMIT = 115 * minute;
const CORES = availableParallelism();
/** More processes than cores, because tests wait for sockets, programs and playback. */
const JOBS = CORES + 2;

/** For processes that live for seconds, while no core is free for V8's background threads. */
const V8_FLAGS = [
  // TurboFan takes longer to compile most hot functions than they then run. Maglev still compiles them.
  "--invocation-count-for-turbofan=50000",
  "--invocation-count-for-osr=5000",
  // Fewer garbage collections, on one thread.
  "--max-semi-space-size=32",
  "--initial-old-space-size=128",
  "--no-memory-reducer",
  "--no-flush-bytecode",
  "--single-threaded-gc",
];

/** Go's idle threads spin, and other stages need the cores. For esbuild and tsc. */
const FEW_THREADS = { GOMAXPROCS: `${Math.ceil(CORES / 2)}` };

type CommandLine = [program: string, ...args: string[]];

export interface Stage {
  readonly name: string;
  /** The test files that are its own. A stage without them checks the whole tree, and counts as one. */
  readonly takes?: (file: string) => boolean;
  /** `folder` has the compiled tests, and `jobs` limits its processes. */
  readonly command: (tests: readonly Test[], folder: string, jobs?: number) => CommandLine;
  readonly env?: Readonly<Record<string, string>>;
  /** It runs at the same time as the stage before it. */
  readonly isParallel?: boolean;
  /** It uses the npm registry. */
  readonly isOnline?: boolean;
  /** It runs with `--full`, or when it or one of its tests is named. */
  readonly isFull?: boolean;
}

export const STAGES: readonly Stage[] = [
  {
    name: "build",
    env: FEW_THREADS,
    command: () => [process.execPath, ...V8_FLAGS, "scripts/build/build.ts", "--quiet"],
  },
  {
    name: "lint",
    isParallel: true,
    command: () => [process.execPath, "node_modules/@biomejs/biome/bin/biome", "check", "--colors=off", "."],
  },
  {
    name: "typecheck",
    env: FEW_THREADS,
    isParallel: true,
    command: () => [process.execPath, "scripts/typecheck.ts"],
  },
  {
    name: "unit",
    env: FEW_THREADS,
    takes: (file) => !isBrowserTest(file) && !isPageTest(file) && !isInstallTest(file),
    command: (tests, folder, jobs = JOBS) =>
      nodeTest(
        // A single group would leave the other cores idle.
        new Set(tests.map(processOf)).size === 1
          ? writeQueue(tests, folder, Math.min(jobs, CORES))
          : writeRuns(tests, folder, processOf),
        jobs,
      ),
  },
  {
    // What only a browser has, such as IndexedDB. They run in it, so that all of them need one.
    name: "browser",
    env: FEW_THREADS,
    isParallel: true,
    takes: isBrowserTest,
    command: (tests) => [
      process.execPath,
      ...V8_FLAGS,
      "node_modules/@web/test-runner/dist/bin.js",
      ...["--config", "web-test-runner.config.mjs", "--files", ...tests.map(({ file }) => file)],
    ],
  },
  {
    name: "e2e",
    takes: isPageTest,
    // Files that share a process share its browser, too.
    command: (tests, folder, jobs = JOBS) => nodeTest(writeQueue(longestFirst(tests), folder, jobs), jobs),
  },
  {
    // Projects outside the repository, which get their other packages from the registry.
    name: "install",
    isFull: true,
    isOnline: true,
    takes: isInstallTest,
    command: (tests, folder, jobs = JOBS) => nodeTest(writeQueue(longestFirst(tests), folder, jobs), jobs),
  },
];

/**
 * The unit tests that share a process, so that V8 compiles their code once. The longest start first: one that started
 * last would leave the other cores idle.
 */
const PROCESSES = [
  /^test\/signaling\/services\//,
  /^test\/(simulator|sdk\/(engine|overlay|room|runtime))\//,
  /^test\/sdk\/video\//,
  /^test\/sdk\/(cli|share)\//,
  /^test\/signaling\//,
  /^test\/sdk\/(bodies|client|ipfs|page|plugins|segments|site)\//,
  /^test\/(demo|released)\//,
  /^test\/(api|bundles|docs|scripts|structure)\//,
  /^test\//,
];

/** Names a unit test's process. The order is the same in every run, and so is the effect of a global that a test did not restore. */
function processOf({ file }: Test) {
  return file.endsWith(".full.test.ts") ? file : `group-${PROCESSES.findIndex((paths) => paths.test(file))}`;
}

/** Where the files are that take minutes. One that started last would leave a core idle. */
const LONGEST =
  /^test\/(e2e\/(advice|demo|players|site|tv)\/|install\/(git-install|bundlers|next|video-apps))/;

function longestFirst(tests: readonly Test[]): Test[] {
  return tests.toSorted((one, other) => Number(LONGEST.test(other.file)) - Number(LONGEST.test(one.file)));
}

export function isBrowserTest(file: string) {
  return file.startsWith("test/browser/");
}

function isPageTest(file: string) {
  return file.startsWith("test/e2e/");
}

function isInstallTest(file: string) {
  return file.startsWith("test/install/");
}

/** The command that runs these scripts of files.ts, this many at a time. */
export function nodeTest(runs: readonly string[], processes: number): CommandLine {
  return [
    process.execPath,
    ...V8_FLAGS,
    // Node reports its experimental mock timers with `console.error`, whose calls some tests count.
    "--disable-warning=ExperimentalWarning",
    "--test",
    `--test-concurrency=${processes}`,
    `--test-timeout=${LIMIT}`,
    "--test-reporter=./scripts/test/reporter.ts",
    "--test-reporter-destination=stdout",
    ...runs,
  ];
}
