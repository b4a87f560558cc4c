// What a test process does: it runs compiled test files one after the other, and records the time that each takes.
import "./short-failures.ts";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { after, describe } from "node:test";
import { pathToFileURL } from "node:url";
import { recordCost } from "./costs.ts";
import { startCpuMeter } from "./cpu-meter.ts";
import { END_OF_FILE } from "./reporter.ts";

/** A file that takes longer than this hangs. The longest ones need half of it on a single core. */
const FILE_LIMIT_MS = 30 * 60_000;
/** A process that is alive this long after its last test has a leak. */
const EXIT_LIMIT_MS = 60_000;

/** `folder` has the compiled tests. This process runs all `files`, and shares those that are `waiting` with other processes. */
export async function runFiles(folder: string, files: string[], waiting: string[]) {
  // For the commands and servers that tests start, many times each.
  process.env.NODE_COMPILE_CACHE = join(folder, "code-cache");
  const meter = startCpuMeter(process.pid);
  // The first file pays for the start of the process.
  let before = { cpuSeconds: 0, seconds: 0 };
  const run = async (file: string) => {
    await runFile(folder, file);
    const now = { cpuSeconds: meter.seconds(), seconds: process.uptime() };
    recordCost(folder, {
      file,
      cpuSeconds: now.cpuSeconds - before.cpuSeconds,
      seconds: now.seconds - before.seconds,
    });
    before = now;
  };
  for (const file of files) await run(file);
  for (const file of waiting) if (take(folder, file)) await run(file);
  setTimeout(exitForLeak, EXIT_LIMIT_MS).unref();
}

function exitForLeak() {
  console.error(
    `The tests of ${process.argv[1]} have left open: ${process.getActiveResourcesInfo().join(", ")}.`,
  );
  process.exit(1);
}

/**
 * A suite for each file, so that what it sets up before and after its tests is for them alone. Resolves when the suite
 * has ended, however it ends: Node runs suites in order, and so the empty one behind it.
 */
function runFile(folder: string, file: string) {
  const url = pathToFileURL(join(folder, file.replace(/ts$/, "mjs")));
  describe(file, { timeout: FILE_LIMIT_MS }, () => import(url.href));
  return new Promise((ended) => describe(END_OF_FILE, () => after(ended)));
}

/** The process that is first to make a file's folder runs the file. */
function take(folder: string, file: string) {
  try {
    mkdirSync(join(folder, `${file.replaceAll("/", "-")}.taken`));
    return true;
  } catch {
    return false;
  }
}
