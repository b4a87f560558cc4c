// What has to be there before anything runs: packages and what is built from the sources. Without packages, as download.ts.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { root } from "../root.ts";
import { download, SetupError } from "./download.ts";

const NPM_FLAGS = [
  // Ours builds, and P2P Media Loader's refuses every package manager but its own. Native parts come as packages.
  "--ignore-scripts",
  // Whatever the npm that started this one was told, and whatever NODE_ENV says.
  "--include=dev",
  "--dry-run=false",
  "--no-audit",
  "--no-fund",
  "--loglevel=error",
];

/** Installs the packages of package-lock.json unless they are there already. */
export function ensureInstalled() {
  if (isInstalled()) return;
  console.error("Installing packages (npm) …");
  // `npm ci` deletes node_modules first, which would break a running server.
  const isFresh = !existsSync(join(root, "node_modules/.package-lock.json"));
  const advice = "The packages could not be installed; what npm said is above.";
  // A lock file written where the registry has no builds for other platforms lacks those optional packages, and `npm ci`
  // refuses it; `npm install` takes the versions it does list. --no-save leaves the lock file alone.
  if (isFresh && download("npm", ["ci", ...NPM_FLAGS], { advice, refusal: /\bEUSAGE\b/ })) return;
  download("npm", ["install", "--no-save", ...NPM_FLAGS], { advice });
}

/** `npm install --omit=dev` leaves them out. */
export function hasBuildTools() {
  return existsSync(join(root, "node_modules/esbuild"));
}

/** Contents are compared when the dates differ: a checkout renews the date of a lock file that says the same. */
function isInstalled() {
  const wanted = join(root, "package-lock.json");
  const present = join(root, "node_modules/.package-lock.json");
  if (!existsSync(present) || !hasBuildTools()) return false;
  if (statSync(present).mtimeMs >= statSync(wanted).mtimeMs) return true;
  const have = packagesOf(present);
  return Object.entries(packagesOf(wanted)).every(
    ([path, { version, optional }]) =>
      !path.startsWith("node_modules/") || optional || have[path]?.version === version,
  );
}

function packagesOf(lockFile: string): Record<string, { version?: string; optional?: boolean }> {
  return JSON.parse(readFileSync(lockFile, "utf8")).packages;
}

/** Packages that only some tests and benches need. Each list is in the folder of this name below test/support/. */
export const TEST_PACKAGES = {
  "third-party": "what Rivulet is compared with",
  "page-libraries": "the libraries that pages have beside Rivulet",
  "ffmpeg-wasm": "ffmpeg.wasm, which loads its code in a Web Worker",
  "worker-apps": "DuckDB-Wasm, tesseract.js and esbuild-wasm",
  older: "older versions of what Rivulet works with",
  "embedded-players": "the players that the documentation has recipes for",
};

export type TestPackages = keyof typeof TEST_PACKAGES;

/** Installs one of the lists above. */
export function ensureTestPackages(name: TestPackages) {
  const folder = join(root, "test/support", name);
  const present = join(folder, "node_modules/.package-lock.json");
  const wanted = join(folder, "package-lock.json");
  if (existsSync(present) && statSync(present).mtimeMs >= statSync(wanted).mtimeMs) return;
  console.error(`Installing ${TEST_PACKAGES[name]} (npm) …`);
  const args = ["ci", "--prefix", folder, ...NPM_FLAGS];
  download("npm", args, { advice: `\`npm ci\` in test/support/${name} failed; what it said is above.` });
}

/** Builds unless what was built, packages and demo, is newer than all sources. */
export function ensureBuilt() {
  if (isBuilt()) return;
  console.error("Building …");
  const { status } = spawnSync(process.execPath, ["scripts/build/build.ts", "--quiet"], {
    cwd: root,
    stdio: ["ignore", "inherit", "inherit"],
  });
  if (status !== 0) throw new SetupError("The build failed; its errors are above.");
}

function isBuilt() {
  const packages = readdirSync(join(root, "packages")).map((name) => join(root, "packages", name));
  const outputs = [...packages.map((folder) => join(folder, "dist")), join(root, "demo/public/build")];
  const sources = [
    ...datesBelow(join(root, "demo/src")),
    ...datesBelow(join(root, "scripts/build")),
    ...packages.flatMap((folder) => [
      ...datesBelow(join(folder, "src")),
      dateOf(join(folder, "package.json")),
    ]),
    ...["package-lock.json", "LICENSE", "CHANGELOG.md"].map((file) => dateOf(join(root, file))),
  ];
  const newestSource = Math.max(...sources);
  return outputs.every((folder) => Math.max(0, ...datesBelow(folder)) > newestSource);
}

function datesBelow(folder: string) {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => dateOf(join(entry.parentPath, entry.name)));
}

function dateOf(file: string) {
  return statSync(file).mtimeMs;
}
