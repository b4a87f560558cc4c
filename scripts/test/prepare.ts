// Makes test files ready to run: compiles them, and installs the programs and packages that they need.
import { SetupError } from "../setup/download.ts";
import { ensureTestPackages, TEST_PACKAGES } from "../setup/ensure.ts";
import { ensureProgram } from "../setup/programs.ts";
import { compileTests } from "./files.ts";
import { isBrowserTest } from "./stages.ts";

/**
 * Returns the tests that can run, as `compileTests` describes them. It prints what could not be installed.
 * @param {string[]} files
 * @param {string} outdir
 * @param {boolean} isFull
 */
export async function prepareTests(files, outdir, isFull) {
  const compiled = await compileTests(
    files.filter((file) => !isBrowserTest(file)),
    outdir,
  );
  const inBrowser = files
    .filter(isBrowserTest)
    .map((file) => ({ file, needs: new Set(["chromium-headless-shell"]) }));
  const tests = [...compiled, ...inBrowser];
  const missing = new Set();
  for (const name of new Set(tests.flatMap(({ needs }) => [...needs]))) {
    try {
      if (name === "older" && !isFull) continue;
      if (name in TEST_PACKAGES) ensureTestPackages(name);
      else ensureProgram(name);
    } catch (error) {
      if (!(error instanceof SetupError)) throw error;
      missing.add(name);
      console.log(error.message);
    }
  }
  return tests.filter(({ needs }) => [...needs].every((name) => !missing.has(name)));
}
