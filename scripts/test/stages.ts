// What `npm test` consists of, in order. A stage is a way to run tests; what a test needs it says itself (files.ts).
import { availableParallelism } from "node:os";
import { dirname, join } from "node:path";
import { root } from "../root.ts";
import { type Test, writeQueue, writeRuns } from "./files.ts";

const minute = 60_000;
/** For a process and all that it tests, on a busy machine. Each file has a shorter limit. */
const LIMIT = 115 * minute;
const CORES = availableParallelism();
/** More processes than cores, because tests wait for sockets, programs and playback. */
const JOBS = CORES + 2;
/** Run through Node, not from node_modules/.bin: not every package marks its command as executable. */
const packageCommand = (path: string): CommandLine => [process.execPath, join(root, "node_modules", path)];

type CommandLine = [program: string, ...args: string[]];

export interface Stage {
  readonly name: string;
  /** The test files that are its own. A stage without them checks the whole tree, and counts as one. */
  readonly takes?: (file: string) => boolean;
  /** `folder` has the compiled tests, and `jobs` limits its processes. */
  readonly command: (tests: readonly Test[], folder: string, jobs?: number) => CommandLine;
  /** It runs at the same time as the stage before it. */
  readonly isParallel?: boolean;
  /** It uses the npm registry. */
  readonly isOnline?: boolean;
  /** It runs with `--full`, or when it or one of its tests is named. */
  readonly isFull?: boolean;
}

export const STAGES: readonly Stage[] = [
  { name: "build", command: () => [process.execPath, "scripts/build/build.ts", "--quiet"] },
  {
    name: "lint",
    isParallel: true,
    command: () => [...packageCommand("@biomejs/biome/bin/biome"), "check", "--colors=off", "."],
  },
  { name: "typecheck", isParallel: true, command: () => [process.execPath, "scripts/typecheck.ts"] },
  {
    name: "unit",
    takes: (file) => !isBrowserTest(file) && !isPageTest(file) && !isInstallTest(file),
    command: (tests, folder, jobs = JOBS) =>
      nodeTest(
        // A single folder would leave the other cores idle.
        new Set(tests.map(processOf)).size === 1
          ? writeQueue(tests, folder, Math.min(jobs, CORES))
          : writeRuns(tests, folder, processOf),
        jobs,
      ),
  },
  {
    // What only a browser has, such as IndexedDB. They run in it, so that all of them need one.
    name: "browser",
    isParallel: true,
    takes: isBrowserTest,
    command: (tests) => [
      ...packageCommand("@web/test-runner/dist/bin.js"),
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
 * Names a unit test's process. A folder such as test/sdk/client shares one with its subfolders, so that V8 optimises
 * their code once. The order is the same in every run, and so is the effect of a global that a test did not restore.
 */
function processOf({ file }: Test) {
  return file.endsWith(".full.test.ts") ? file : dirname(file).split("/").slice(0, 3).join("/");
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
    // Tests allocate many short-lived objects: simulations take an eighth less time with a larger young generation.
    "--max-semi-space-size=32",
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
