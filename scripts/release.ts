// npm run release [-- FOLDER]: both packages as tarballs with their checksums, in release/. It publishes nothing.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { root } from "./root.ts";
import { SetupError } from "./setup/download.ts";
import { ensureBuilt, ensureInstalled } from "./setup/ensure.ts";

interface Tarball {
  readonly filename: string;
  readonly version: string;
  readonly size: number;
  readonly entryCount: number;
}

const USAGE =
  "Usage: npm run release [-- FOLDER]\n\nWrites both packages and SHA256SUMS to FOLDER, or to release/.";

const [given, ...others] = process.argv.slice(2);
if (given?.startsWith("-") || others.length > 0) {
  console.log(USAGE);
  process.exit(given === "--help" ? 0 : 2);
}

try {
  ensureInstalled();
  ensureBuilt();
  release(resolve(root, given ?? "release"));
} catch (error) {
  if (!(error instanceof SetupError || (error instanceof Error && "syscall" in error))) throw error;
  console.error(error.message);
  process.exitCode = 1;
}

function release(folder: string) {
  mkdirSync(folder, { recursive: true });
  const packages = ["--workspace=packages/sdk", "--workspace=packages/signaling"];
  const args = ["pack", ...packages, "--json", "--ignore-scripts", "--pack-destination", folder];
  // A list up to npm 11; from npm 12 on an object by the packages' names.
  const tarballs = Object.values<Tarball>(
    JSON.parse(execFileSync("npm", args, { cwd: root, encoding: "utf8" })),
  );
  const sums = tarballs.map(
    ({ filename }) => `${sha256Of(join(folder, filename)).toString("hex")}  ${filename}\n`,
  );
  writeFileSync(join(folder, "SHA256SUMS"), sums.join(""));

  console.log(`Rivulet ${tarballs[0]?.version} is in ${folder}:\n`);
  for (const { filename, size, entryCount } of tarballs)
    console.log(`  ${filename.padEnd(30)}${Math.round(size / 1000)} kB, ${entryCount} files`);
  console.log(`  ${"SHA256SUMS".padEnd(30)}check with: sha256sum -c SHA256SUMS\n\nFor script tags:\n`);
  for (const script of [
    "rivulet.js",
    "rivulet-hls.js",
    "rivulet-videojs.js",
    "rivulet-share.js",
    "rivulet-room.js",
    "rivulet-call.js",
  ]) {
    const hash = sha256Of(join(root, "packages/sdk/dist", script)).toString("base64");
    console.log(`  ${script.padEnd(20)}integrity="sha256-${hash}"`);
  }
}

function sha256Of(file: string) {
  return createHash("sha256").update(readFileSync(file)).digest();
}
