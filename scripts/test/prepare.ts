// Makes test files ready to run: compiles them, and installs the programs and packages that they need.
import { SetupError } from "../setup/download.ts";
import { ensureTestPackages, TEST_PACKAGES, type TestPackages } from "../setup/ensure.ts";
import { ensureProgram } from "../setup/programs.ts";
import { compileTests, type Test } from "./files.ts";
import { isBrowserTest } from "./stages.ts";

/** Returns the tests that can run. It prints what could not be installed. */
export async function prepareTests(files: readonly string[], outdir: string, isFull: boolean) {
  const compiled = await compileTests(
    files.filter((file) => !isBrowserTest(file)),
    outdir,
  );
  const inBrowser = files
    .filter(isBrowserTest)
    .map((file): Test => ({ file, needs: new Set(["chromium-headless-shell"]) }));
  const tests = [...compiled, ...inBrowser];
  const missing = new Set();
  for (const name of new Set(tests.flatMap(({ needs }) => [...needs]))) {
    try {
      if (name === "older" && !isFull) continue;
      if (isTestPackages(name)) ensureTestPackages(name);
      else ensureProgram(name);
    } catch (error) {
      if (!(error instanceof SetupError)) throw error;
      missing.add(name);
      console.log(error.message);
    }
  }
  return tests.filter(({ needs }) => [...needs].every((name) => !missing.has(name)));
}

function isTestPackages(name: string): name is TestPackages {
  return name in TEST_PACKAGES;
}
