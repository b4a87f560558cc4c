import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { SITES, type SiteName } from "./catalogue.ts";
import type { Project } from "./content/project.ts";
import { filesBelow } from "./files.ts";

const HERE = import.meta.dirname;
const CACHE = join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "rivulet", "bench-sites");
const PACKAGE_FILES = ["package.json", "package-lock.json", "import.js"].map((name) => `projects/${name}`);
const SHARED_FILES = ["report.js", "rivulet-controls.js", "vite.config.js"].map((name) => `projects/${name}`);
const SHARED_CONTENT = ["content/imagery.ts", "content/prose.ts"];

/** The folder of the built site, without Rivulet. It is shared by all checkouts: copy it before you change it. */
export async function builtSite(name: SiteName): Promise<string> {
  const packages = await cached(join(CACHE, `packages-${digest(PACKAGE_FILES)}`), install);
  const generators = [`content/${name}.ts`, ...SHARED_CONTENT];
  const content = await cached(join(packages, `${name}-content-${digest(generators)}`), async (draft) => {
    console.error(`Generating the content of ${name} …`);
    await SITES[name].addContent(await openProject(draft, packages));
  });
  const pages = [`projects/${name}`, ...SHARED_FILES];
  const folder = await cached(join(packages, `${name}-${digest([...pages, ...generators])}`), (draft) => {
    console.error(`Building ${name} …`);
    copyInto(draft, pages);
    cpSync(content, join(draft, name), { recursive: true });
    bundle(SITES[name].bundler, join(draft, name), packages);
  });
  return join(folder, name, "dist");
}

function install(folder: string): void {
  console.error("Installing the sites' packages (npm) …");
  copyInto(folder, PACKAGE_FILES);
  // Not `npm ci`, which refuses a lock file that lacks the optional packages of other platforms.
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  execFileSync("npm", ["install", "--prefix", folder, ...flags], { stdio: ["ignore", "ignore", "inherit"] });
}

function bundle(bundler: string, project: string, packages: string): void {
  const configuration = bundler === "vite" ? ["--config", "../vite.config.js"] : [];
  const command = join(packages, "node_modules/.bin", bundler);
  execFileSync(command, ["build", ...configuration], { cwd: project, stdio: "pipe" });
}

async function openProject(root: string, packages: string): Promise<Project> {
  const pathFor = (path: string): string => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    return join(root, path);
  };
  const { importPackage } = await import(pathToFileURL(join(packages, "import.js")).href);
  return {
    pathFor,
    write: (path, content) => writeFileSync(pathFor(path), content),
    modules: join(packages, "node_modules"),
    importPackage,
  };
}

/** Fills a draft and renames it, so that neither an interrupted nor a concurrent run leaves half a folder. */
async function cached(folder: string, fill: (draft: string) => void | Promise<void>): Promise<string> {
  if (existsSync(folder)) return folder;
  mkdirSync(dirname(folder), { recursive: true });
  using draft = mkdtempDisposableSync(`${folder}-draft-`);
  await fill(draft.path);
  if (!existsSync(folder)) renameSync(draft.path, folder);
  return folder;
}

function copyInto(folder: string, sources: readonly string[]): void {
  for (const source of sources)
    cpSync(join(HERE, source), join(folder, basename(source)), { recursive: true });
}

function digest(sources: readonly string[]): string {
  const hash = createHash("sha256");
  for (const source of sources) {
    const path = join(HERE, source);
    for (const file of statSync(path).isFile() ? [""] : filesBelow(path))
      hash.update(source + file).update(readFileSync(path + file));
  }
  return hash.digest("hex").slice(0, 12);
}
