// What `npm test` consists of, in order. A stage is a way to run tests; what a test needs it says itself (files.mjs).
import { availableParallelism } from "node:os";
import { dirname, join } from "node:path";
import { root } from "../root.mjs";
import { writeQueue, writeRuns } from "./files.mjs";

const minute = 60_000;
/** For a process and all that it tests. */
const LIMIT = 40 * minute;
const CORES = availableParallelism();
/** More than cores, because about half of the processes wait. */
const PROCESSES = 2 + CORES;
/** Run through Node, not from node_modules/.bin: not every package marks its command as executable. */
const packageCommand = (path) => [process.execPath, join(root, "node_modules", path)];

/**
 * `takes`: the test files that are its own; a stage without them checks the whole tree, and counts as one.
 * `command(tests, folder)`: what to run; `folder` has the compiled tests.
 * `isParallel`: it runs at the same time as the stage before it.
 * `isOnline`: it uses the npm registry.
 * `isFull`: it runs with `--full`, or when it or one of its tests is named.
 */
export const STAGES = [
  { name: "build", command: () => [process.execPath, "scripts/build/build.mjs", "--quiet"] },
  {
    name: "lint",
    isParallel: true,
    command: () => [...packageCommand("@biomejs/biome/bin/biome"), "check", "--colors=off", "."],
  },
  { name: "typecheck", isParallel: true, command: () => [process.execPath, "scripts/typecheck.mjs"] },
  {
    name: "unit",
    takes: (file) => !isBrowserTest(file) && !isPageTest(file) && !isInstallTest(file),
    command: (tests, folder) =>
      nodeTest(
        // A single folder would leave the other cores idle.
        new Set(tests.map(processOf)).size === 1
          ? writeQueue(tests, folder, CORES)
          : writeRuns(longestFirst(tests), folder, processOf),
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
    takes: (file) => isPageTest(file) && !isRealTimeTest(file),
    // Files that share a process share its browser, too. One process a core: starved pages miss their deadlines.
    command: (tests, folder) => nodeTest(writeQueue(tests, folder, CORES), CORES),
  },
  {
    // Their viewers race the product's own deadlines, and need all cores for that.
    name: "real-time",
    takes: isRealTimeTest,
    command: (tests, folder) => nodeTest(writeQueue(tests, folder, 1), 1),
  },
  {
    // Projects outside the repository, which get their other packages from the registry.
    name: "install",
    isFull: true,
    isOnline: true,
    takes: isInstallTest,
    command: (tests, folder) => nodeTest(writeQueue(tests, folder, CORES)),
  },
];

/**
 * Folders that share one process with their subfolders, so that V8 optimises their code once. They start first, in this
 * order: a long one that started last would leave the other cores idle.
 */
const LONG_FOLDERS = [
  "simulator",
  "signaling/services/manifests",
  "sdk/share",
  "sdk/video",
  "sdk/client",
  "sdk/room",
  "sdk/engine",
  "demo",
].map((name) => `test/${name}/`);

const longFolderOf = ({ file }) => LONG_FOLDERS.find((folder) => file.startsWith(folder));

function longestFirst(tests) {
  const rank = (test) =>
    longFolderOf(test) ? LONG_FOLDERS.indexOf(longFolderOf(test)) : LONG_FOLDERS.length;
  return [...tests].sort((a, b) => rank(a) - rank(b));
}

/** Names a unit test's process. Elsewhere a test that drives a program gets its own, because it mostly waits. */
function processOf(test) {
  return longFolderOf(test) ?? (test.needs.size > 0 ? test.file : dirname(test.file));
}

export function isBrowserTest(file) {
  return file.startsWith("test/browser/");
}

function isPageTest(file) {
  return file.startsWith("test/e2e/");
}

const REAL_TIME_TESTS = [
  "test/e2e/players/live-servers.full.test.ts",
  "test/e2e/site/first-visit-media.test.ts",
  "test/e2e/site/offload.test.ts",
];

function isRealTimeTest(file) {
  return REAL_TIME_TESTS.includes(file);
}

function isInstallTest(file) {
  return file.startsWith("test/install/");
}

function nodeTest(runs, processes = PROCESSES) {
  return [
    process.execPath,
    // Tests allocate many short-lived objects: simulations take an eighth less time with a larger young generation.
    "--max-semi-space-size=32",
    // Node reports its experimental mock timers with `console.error`, whose calls some tests count.
    ...(process.allowedNodeEnvironmentFlags.has("--disable-warning")
      ? ["--disable-warning=ExperimentalWarning"]
      : ["--no-warnings"]),
    "--test",
    `--test-concurrency=${processes}`,
    `--test-timeout=${LIMIT}`,
    "--test-reporter=./scripts/test/reporter.mjs",
    "--test-reporter-destination=stdout",
    ...runs,
  ];
}
