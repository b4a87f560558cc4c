// Gets programs from Debian's packages. Without npm packages, like download.ts.
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempDisposableSync, readdirSync, renameSync, rmSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { root } from "../root.ts";
import { download, SetupError } from "./download.ts";

const INSTALL_FLAGS = ["-y", "-qq", "--no-install-recommends", "-o", "DPkg::Lock::Timeout=60"];
/** By Debian's naming. `libjs-…` and `…-tools` are for parts of a package that no test runs. */
const SHARED_LIBRARY = /^(?!libjs-|\S+-tools\b)z?lib/;

export function canInstall() {
  return process.getuid?.() === 0 && spawnSync("apt-get", ["--version"]).status === 0;
}

/** Installs system-wide, so it is not for a package that has a service. */
export function installPackages(names: readonly string[], advice: string) {
  console.error(`Installing ${names.join(" ")} (apt-get) …`);
  updateLists(advice);
  aptGet(["install", ...INSTALL_FLAGS, ...names], advice);
}

export function unpackedFolder(name: string) {
  return join(root, "node_modules/.cache/rivulet", name);
}

/**
 * Extracts those of the packages that this release has into a folder, and installs only their shared libraries. Their
 * maintainer scripts never run, so no service is enabled or started and no user is added.
 */
export function unpackPackages(names: readonly string[], folder: string, advice: string) {
  console.error(`Unpacking ${names[0]} into ${relative(root, folder)} (apt-get) …`);
  updateLists(advice);
  const available = names.filter((name) => spawnSync("apt-cache", ["show", name]).stdout?.length > 0);
  if (available.length === 0) throw new SetupError(advice);
  mkdirSync(dirname(folder), { recursive: true });
  // The folder appears complete or not at all.
  using temporary = mkdtempDisposableSync(`${folder}-`);
  const staging = temporary.path;
  aptGet(["download", "-qq", ...available], advice, staging);
  const archives = readdirSync(staging).map((file) => join(staging, file));
  const libraries = archives
    .flatMap((archive) => dpkgDeb(["--field", archive, "Depends"], advice).split(", "))
    .filter((dependency) => SHARED_LIBRARY.test(dependency));
  if (libraries.length > 0) aptGet(["satisfy", ...INSTALL_FLAGS, libraries.join(", ")], advice);
  for (const archive of archives) dpkgDeb(["--extract", archive, join(staging, "files")], advice);
  rmSync(folder, { recursive: true, force: true });
  renameSync(join(staging, "files"), folder);
}

let hasLists = false;

/** Once, however many programs are missing. */
function updateLists(advice: string) {
  if (!hasLists) aptGet(["update", "-qq"], advice);
  hasLists = true;
}

function aptGet(args: string[], advice: string, cwd = root) {
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  const refusal = /Unable to locate package|no installation candidate/;
  if (!download("apt-get", args, { advice, env, refusal, cwd })) throw new SetupError(advice);
}

function dpkgDeb(args: string[], advice: string) {
  const { status, stdout, stderr } = spawnSync("dpkg-deb", args, { encoding: "utf8" });
  if (status !== 0) throw new SetupError(`${stderr ?? ""}${advice}`);
  return stdout.trim();
}
