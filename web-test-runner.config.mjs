// `wtr`: the tests that need a real browser, test/browser/**/*.test.ts. The last line is `N passed, N failed`.
import { join, relative } from "node:path";
import { chromeLauncher } from "@web/test-runner";
import { build } from "esbuild";
import { CHROMIUM_ARGS, findProgram } from "./scripts/setup/programs.ts";
import { WITHOUT_GPU } from "./test/support/chromium.ts";

const minute = 60_000;
const rootDir = import.meta.dirname;

export default {
  rootDir,
  files: ["test/browser/**/*.test.ts"],
  plugins: [bundlingPlugin()],
  browsers: [
    chromeLauncher({
      launchOptions: {
        executablePath: findProgram("chromium-headless-shell"),
        args: [...CHROMIUM_ARGS, ...WITHOUT_GPU],
        networkEnabled: false,
      },
    }),
  ],
  concurrency: 1,
  browserStartTimeout: minute,
  testsStartTimeout: minute,
  testsFinishTimeout: 5 * minute,
  testFramework: { config: { timeout: String(minute) } },
  reporters: [countReporter()],
};

/** Serves a TypeScript file with all that it imports. A request for each module costs more than the tests themselves. */
function bundlingPlugin() {
  const bundles = new Map();
  const bundle = async (path) => {
    const { outputFiles } = await build({
      entryPoints: [join(rootDir, path)],
      outfile: join(rootDir, `${path}.js`),
      write: false,
      bundle: true,
      format: "esm",
      target: "es2022",
      conditions: ["rivulet-source"],
      sourcemap: "inline",
      sourcesContent: false,
    });
    return { body: outputFiles[0].text, type: "js" };
  };
  return {
    name: "bundle",
    serve({ path }) {
      if (!/^\/(test|packages)\/.*\.ts$/.test(path)) return undefined;
      if (!bundles.has(path)) bundles.set(path, bundle(path));
      return bundles.get(path);
    },
  };
}

/** Prints what failed, as scripts/test/reporter.ts does, and the last line that scripts/test/test.ts reads. */
function countReporter() {
  const isVerbose = process.env.RIVULET_TEST_VERBOSE === "1";
  const totals = { passed: 0, failed: 0 };
  const fail = (name, { message, stack } = {}) => {
    totals.failed++;
    console.log(`\n✖ ${name}\n${`${message ?? ""}\n${stack ?? ""}`.trim().replace(/^/gm, "    ")}\n`);
  };
  const tell = (suite, names) => {
    for (const { name, skipped, passed, duration, error } of suite?.tests ?? []) {
      const path = [...names, name].join(" › ");
      if (skipped) continue;
      if (!passed) fail(path, error);
      else if (++totals.passed && isVerbose)
        console.log(`✔ ${((duration ?? 0) / 1000).toFixed(1)} s  ${path}`);
    }
    for (const inner of suite?.suites ?? []) tell(inner, [...names, inner.name]);
  };
  return {
    onTestRunFinished({ sessions }) {
      for (const { testFile, testResults, passed, errors } of sessions) {
        const file = relative(process.cwd(), testFile);
        const before = totals.failed;
        tell(testResults, [file]);
        // A file that could not run at all has failed once.
        if (!passed && totals.failed === before) fail(file, errors[0]);
      }
      // The runner leaves its own line unfinished.
      console.log(`\n${totals.passed} passed, ${totals.failed} failed`);
    },
  };
}
