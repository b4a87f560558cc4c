// npm run sim -- SCENARIO, goals or ablation: see test/simulator/README.md.
import { spawnSync } from "node:child_process";
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { textOf } from "./build/output.ts";
import { root } from "./root.ts";
import { SetupError } from "./setup/download.ts";
import { ensureInstalled } from "./setup/ensure.ts";
import { packagesOutside } from "./test/files.ts";

/** A simulation of 15,000 engines needs some gigabytes; Node's own limit may be lower. */
const HEAP_MEBIBYTES = 8192;
/** With Node's 16, data in flight between thousands of hosts outlives the young generation, and is copied twice. */
const YOUNG_MEBIBYTES = 256;

process.exitCode = await simulate();

async function simulate() {
  try {
    ensureInstalled();
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    console.error(error.message);
    return 1;
  }
  const options = [
    "--expose-gc",
    `--max-old-space-size=${HEAP_MEBIBYTES}`,
    `--max-semi-space-size=${YOUNG_MEBIBYTES}`,
  ];
  const { status } = spawnSync(process.execPath, [...options, await bundle(), ...process.argv.slice(2)], {
    cwd: root,
    stdio: "inherit",
  });
  return status ?? 1;
}

/** The ablation needs a bundle to put its switches into the source. */
async function bundle() {
  const { build } = await import("esbuild");
  const folder = ["ablation", "goals"].find((command) => command === process.argv[2]) ?? "tool";
  const plugins = [packagesOutside];
  if (folder === "ablation" || process.argv.some((word) => word.startsWith("--without"))) {
    plugins.push((await import("../test/simulator/ablation/instrument.ts")).ruleSwitches);
  }
  // Threads load the bundle when they start, so another command must not replace it.
  const outfile = join(root, `node_modules/.cache/rivulet/sim-${folder}.mjs`);
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: [`test/simulator/${folder}/main.ts`],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    conditions: ["rivulet-source"],
    plugins,
    sourcemap: "inline",
    logLevel: "error",
    write: false,
  });
  // Another simulation may be reading it.
  mkdirSync(dirname(outfile), { recursive: true });
  writeFileSync(`${outfile}.${process.pid}`, textOf(outputFiles));
  renameSync(`${outfile}.${process.pid}`, outfile);
  return outfile;
}
