// The test files that Node runs: found, compiled, and put together into as few processes as they can share.
//
// Compiled tests start in a fraction of the time, and most of them need no process of their own. What a test needs is found
// in its file and in what that imports: calls of `program(…)`, uses of the build, own-process.ts, and test/support's package lists.
import { existsSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { Metafile, Plugin, PluginBuild } from "esbuild";
import { root } from "../root.ts";
import { SetupError } from "../setup/download.ts";
import type { TestPackages } from "../setup/ensure.ts";
import type { ProgramName } from "../setup/programs.ts";
import { usesBuild } from "./build-use.ts";

export interface Test {
  readonly file: string;
  readonly needs: ReadonlySet<ProgramName | TestPackages>;
  readonly needsBuild?: boolean;
  /** It needs a process of its own. */
  readonly isAlone?: boolean;
  readonly isSeeded?: boolean;
}

/** It is compiled with the tests, so that their processes need not load Node's type stripper. */
const RUN_FILES = "scripts/test/run-files";

/**
 * Test files below test/ whose path contains one of the patterns, or all of them; `/`-separated, from the root.
 * A `*.full.test.ts` file is included with `isFull`, or when a pattern matches no other kind.
 */
export function findTests(patterns: readonly string[], isFull: boolean) {
  const wanted = patterns.map((pattern) => {
    const path = resolve(pattern);
    if (!path.startsWith(root) || !existsSync(path)) return pattern;
    return toPath(relative(root, path)) + (statSync(path).isDirectory() ? "/" : "");
  });
  const all = readdirSync(join(root, "test"), { recursive: true, encoding: "utf8" })
    .map((file) => `test/${toPath(file)}`)
    .filter((file) => file.endsWith(".test.ts") && !file.includes("/node_modules/"))
    .sort();
  const found = (wanted.length === 0 ? [""] : wanted).flatMap((pattern) => {
    const matches = all.filter((file) => file.includes(pattern));
    const quick = matches.filter((file) => !file.endsWith(".full.test.ts"));
    return isFull || quick.length === 0 ? matches : quick;
  });
  return all.filter((file) => found.includes(file));
}

const toPath = (file: string) => file.replaceAll("\\", "/");

/** Compiles test files into a folder. */
export async function compileTests(files: readonly string[], outdir: string): Promise<Test[]> {
  const { build } = await import("esbuild");
  const compiled = build({
    absWorkingDir: root,
    entryPoints: [...files, `${RUN_FILES}.ts`],
    outdir,
    outbase: root,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    splitting: true,
    platform: "node",
    format: "esm",
    target: "node26",
    conditions: ["rivulet-source"],
    sourcemap: "linked",
    sourcesContent: false,
    metafile: true,
    logLevel: "error",
    plugins: [packagesOutside],
  });
  const { metafile } = await compiled.catch(() => {
    throw new SetupError("The tests could not be compiled; the errors are above.");
  });
  // Packages are found from here as they are from the sources.
  symlinkSync(join(root, "node_modules"), join(outdir, "node_modules"), "junction");
  return files.map((file) => ({ file, ...needsOf(file, metafile.inputs) }));
}

/** An esbuild plugin that bundles our own sources alone. Files still find their neighbours by `import.meta`. */
export const packagesOutside: Plugin = { name: "packages-outside", setup: leaveInPlace };

function leaveInPlace(build: PluginBuild) {
  build.onResolve({ filter: /^[a-z@]/ }, ({ path, kind }) =>
    kind === "entry-point" || path.startsWith("@rivulet/") ? undefined : { path, external: true },
  );
  build.onLoad({ filter: /\.m?[jt]s$/ }, ({ path }) => {
    const text = readFileSync(path, "utf8");
    if (!text.includes("import.meta.")) return undefined;
    const contents = text
      .replaceAll("import.meta.url", JSON.stringify(pathToFileURL(path).href))
      .replaceAll("import.meta.dirname", JSON.stringify(dirname(path)))
      .replaceAll("import.meta.filename", JSON.stringify(path));
    return { contents, loader: path.endsWith("ts") ? "ts" : "js" };
  });
}

/** Follows what a file imports. */
function needsOf(file: string, inputs: Metafile["inputs"]) {
  const found = new Set([file]);
  for (const one of found)
    for (const { path } of inputs[one]?.imports ?? []) if (inputs[path]) found.add(path);
  const own = [...found].map(ownNeedsOf);
  const needs = new Set<ProgramName | TestPackages>(own.flatMap(({ programs }) => programs));
  if (found.has("test/support/third-party/packages.ts")) needs.add("third-party");
  if (found.has("test/support/page-libraries/packages.ts")) needs.add("page-libraries");
  if (found.has("test/support/ffmpeg-wasm/packages.ts")) needs.add("ffmpeg-wasm");
  if (found.has("test/support/worker-apps/packages.ts")) needs.add("worker-apps");
  if (found.has("test/support/older/versions.ts")) needs.add("older");
  if (found.has("test/support/embedded-players/packages.ts")) needs.add("embedded-players");
  return {
    needs,
    needsBuild: own.some(({ build }) => build),
    isAlone: found.has("test/support/own-process.ts"),
    isSeeded: found.has("test/support/seeds.ts"),
  };
}

const ownNeeds = new Map<string, { programs: ProgramName[]; build: boolean }>();

/** What a file asks for itself. */
function ownNeedsOf(file: string) {
  return ownNeeds.getOrInsertComputed(file, () => {
    const text = readFileSync(join(root, file), "utf8");
    const programs = Array.from(text.matchAll(/\bprogram\("([\w-]+)"\)/g), ([, name]) => name as ProgramName);
    return { programs, build: usesBuild(file, text) };
  });
}

/**
 * Writes a script for each process: one for the tests that `together` gives the same name, and one for each isolated test.
 * Node starts them in the order of these names.
 */
export function writeRuns(tests: readonly Test[], outdir: string, together: (test: Test) => string) {
  const runs = Map.groupBy(tests, (test) => (test.isAlone ? test.file : together(test)));
  return [...runs].map(([name, own]) => writeRun(outdir, name, { files: own.map(({ file }) => file) }));
}

/**
 * Writes a script for each of this many processes. A process that has finished a test file takes the next one, so that all
 * are busy to the end. Tests that are to be alone have processes of their own.
 */
export function writeQueue(tests: readonly Test[], outdir: string, processes: number) {
  const queued = tests.filter(({ isAlone }) => !isAlone).map(({ file }) => file);
  const waiting = queued.slice(processes);
  return [
    ...queued
      .slice(0, processes)
      .map((first, at) => writeRun(outdir, `queue-${at}`, { files: [first], waiting })),
    ...tests.filter(({ isAlone }) => isAlone).map(({ file }) => writeRun(outdir, file, { files: [file] })),
  ];
}

/** The process runs all of `files`, and shares those that are `waiting` with other processes. */
function writeRun(
  outdir: string,
  name: string,
  { files, waiting = [] }: { files: string[]; waiting?: string[] },
) {
  const run = join(outdir, `${name.replaceAll("/", "-")}.mjs`);
  const library = JSON.stringify(`./${RUN_FILES}.mjs`);
  const args = [outdir, files, waiting].map((value) => JSON.stringify(value)).join(", ");
  writeFileSync(run, `import { runFiles } from ${library};\nawait runFiles(${args});\n`);
  return run;
}
