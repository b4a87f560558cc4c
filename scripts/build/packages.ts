// What the two packages and the demo ship, as esbuild sees it. Each function returns the files that it wrote for people
// to use, so that their sizes can be printed.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { chmod, mkdir, writeFile } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { type BuildOptions, build, type Metafile } from "esbuild";
import { root } from "../root.ts";
import { browserOptions } from "./browser.ts";
import { type Built, textOf } from "./output.ts";
import { buildShareScript, EXTENSIONS, importBuiltScripts, PLAYER_SCRIPTS, ROOM_SCRIPTS } from "./scripts.ts";

const SDK = "packages/sdk/src";
const SIGNALING = "packages/signaling/src";

const SDK_MODULES = {
  index: `${SDK}/entries/index.ts`,
  lazy: `${SDK}/entries/lazy.ts`,
  hls: `${SDK}/video/players/hls.ts`,
  shaka: `${SDK}/video/players/shaka.ts`,
  dash: `${SDK}/video/players/dash.ts`,
  videojs: `${SDK}/video/players/videojs.ts`,
  protocol: `${SDK}/protocol/index.ts`,
  content: `${SDK}/content/index.ts`,
  share: `${SDK}/share/browser/index.ts`,
  room: `${SDK}/room/index.ts`,
  call: `${SDK}/room/call/index.ts`,
};

const SDK_NODE_MODULES = { "room-node": `${SDK}/room/node.ts`, vite: `${SDK}/cli/prepare/vite.ts` };

/** Run beside a page that shares files. A module without imports, so that it may be served from anywhere on a site. */
const SDK_WORKERS = { "rivulet-share-worker": `${SDK}/share/browser/worker.ts` };

export async function buildShareScripts(outdir: string) {
  const worker = await bundle({
    ...browserOptions(),
    outdir,
    minify: true,
    entryPoints: present(SDK_WORKERS),
    format: "esm",
  });
  return [await buildShareScript(outdir, await shareWorkerCode()), ...worker];
}

async function shareWorkerCode() {
  const { outputFiles } = await build({
    ...browserOptions(),
    entryPoints: SDK_WORKERS,
    format: "esm",
    minify: true,
    write: false,
  });
  return textOf(outputFiles);
}

/**
 * @noble/hashes computes its constants while it is imported, which must not throw before Chromium 67. Nothing is hashed there.
 * esbuild's `inject` would give every module a side effect.
 */
const TO_BIGINT = 'var toBigInt = typeof BigInt === "function" ? BigInt : Number;\n';
/** It also fills a table with `padStart`, which is missing before Chromium 57. */
const HEX_TABLE = {
  padded: '(_, i) => i.toString(16).padStart(2, "0")',
  sliced: "(_, i) => (256 + i).toString(16).slice(1)",
};

/**
 * ES modules for users' bundlers, and for a page without one: the packages in `BUNDLED` are included, simple-peer on its
 * stand-ins, so nothing is left to resolve or to polyfill. Shared chunks keep `instanceof RivuletError` true across
 * the entries.
 */
export async function buildModules(outDir: string) {
  const browser = browserOptions();
  const define = { ...browser.define, SHARE_WORKER_CODE: JSON.stringify(await shareWorkerCode()) };
  const built = await bundle({
    ...browser,
    ...SHARED_CHUNKS,
    plugins: [...browser.plugins, importBuiltScripts],
    define: { ...define, BigInt: "toBigInt" },
    // As an entry the panel gets a chunk of its own, which bundlers leave out unless an app imports `panel`.
    entryPoints: present({ ...SDK_MODULES, "chunks/panel": `${SDK}/entries/panel-script.ts` }),
    outdir: outDir,
  });
  // No chunk has side effects. A page without a bundler would download these for nothing, and esbuild warns of each.
  for (const path of built.map(({ file }) => resolve(root, file)))
    await writeFile(path, readFileSync(path, "utf8").replace(/^import "\.\/chunks\/.*\n/gm, ""));
  for (const file of new Set(built.flatMap(({ parts }) => parts))) {
    const code = readFileSync(file, "utf8");
    const prelude = code.includes("toBigInt") ? TO_BIGINT : "";
    await writeFile(file, prelude + code.replace(HEX_TABLE.padded, HEX_TABLE.sliced));
  }
  return built;
}

export async function buildSdkCli(outDir: string) {
  return buildForNode({ cli: `${SDK}/cli/main.ts`, ...SDK_NODE_MODULES }, outDir);
}

/** What the server needs of the SDK is bundled, so that its package installs alone. */
export async function buildSignaling(outDir: string) {
  return buildForNode({ index: `${SIGNALING}/index.ts`, cli: `${SIGNALING}/cli.ts` }, outDir);
}

/** The packages that are bundled for browsers, and the files with their licences, which have to go with every copy. */
const BUNDLED = {
  sdk: {
    "@multiformats/murmur3": "README.md",
    "@noble/curves": "LICENSE",
    "@noble/hashes": "LICENSE",
    "idb-keyval": "LICENCE",
    // No package: the word list of short codes is in the source.
    mnemonicode: `../../${SDK}/share/code/words.LICENSE`,
    multiformats: "LICENSE",
    qr: "LICENSE-MIT",
    "simple-peer": "LICENSE",
  },
  signaling: { preact: "LICENSE", uplot: "LICENSE" },
};

export async function writeBundledLicences(outDir: string, packageName: keyof typeof BUNDLED) {
  const texts = Object.entries(BUNDLED[packageName]).map(([name, file]) => {
    const text = readFileSync(join(root, "node_modules", name, file), "utf8");
    return `${name}\n\n${file === "README.md" ? /^# License\s+([^#]+)/m.exec(text)?.[1] : text}`;
  });
  await mkdir(outDir, { recursive: true });
  await writeFile(join(outDir, "THIRD-PARTY-LICENSES.txt"), texts.join("\n---\n\n"));
}

/** One script for each page, straight from the SDK's source. */
export async function buildDemo(outDir: string) {
  const folder = join(root, "demo/src/pages");
  if (!existsSync(folder)) return [];
  const pages = readdirSync(folder).filter((name) => name.endsWith(".ts"));
  const entries = Object.fromEntries(pages.map((name) => [basename(name, ".ts"), `demo/src/pages/${name}`]));
  const common = { ...browserOptions(), format: "esm", minify: true, outdir: outDir } as const;
  // esbuild does not copy the worker's file, which has to be beside the chunk that names it.
  await bundle({ ...common, entryPoints: { "rivulet-worker": `${SDK}/entries/worker-script.ts` } });
  const built = await bundle({
    ...common,
    splitting: true,
    chunkNames: "chunk-[name]-[hash]",
    entryPoints: entries,
  });
  return built.filter(({ file }) => !basename(file).startsWith("chunk-"));
}

/** The sources of the package's type declarations. */
export const TYPE_ENTRIES = {
  sdk: {
    ...SDK_MODULES,
    ...SDK_NODE_MODULES,
    ...ROOM_SCRIPTS,
    ...SDK_WORKERS,
    "rivulet-share": `${SDK}/share/element/api.ts`,
    "rivulet-panel": `${SDK}/panel/index.ts`,
    ...Object.fromEntries(
      ["native", "worker", ...Object.keys(EXTENSIONS)].map((name) => [
        `rivulet-${name}`,
        `${SDK}/entries/extension-declarations.ts`,
      ]),
    ),
    rivulet: `${SDK}/entries/script-declarations.ts`,
    "rivulet-sw": `${SDK}/site/service-worker/service-worker.ts`,
    ...PLAYER_SCRIPTS,
    "rivulet-hls": `${SDK}/entries/hls-script-declarations.ts`,
    "rivulet-call": `${SDK}/room/call/script-declarations.ts`,
  },
  signaling: { index: `${SIGNALING}/index.ts` },
};

const SHARED_CHUNKS = { format: "esm", splitting: true, chunkNames: "chunks/[name]-[hash]" } as const;

async function buildForNode(entries: Record<string, string>, outDir: string) {
  const built = await bundle({
    ...SHARED_CHUNKS,
    absWorkingDir: root,
    bundle: true,
    platform: "node",
    target: "node26",
    conditions: ["rivulet-source"],
    packages: "external",
    alias: {
      "@rivulet/sdk/protocol": `./${SDK_MODULES.protocol}`,
      "@rivulet/sdk/content": `./${SDK_MODULES.content}`,
    },
    // Apart from the browser's, which need no packages.
    chunkNames: "node-chunks/[name]-[hash]",
    entryPoints: present(entries),
    outdir: outDir,
    logLevel: "silent",
  });
  await chmod(join(outDir, "cli.js"), 0o755);
  return built;
}

async function bundle(options: BuildOptions): Promise<Built[]> {
  // What is not minified reads like its source, and names each source file.
  const { metafile } = await build({ ...options, sourcemap: options.minify === true, metafile: true });
  return Object.entries(metafile.outputs)
    .filter(([file, output]) => output.entryPoint && !file.includes("/chunks/"))
    .map(([file]) => ({ file, parts: withImports(metafile, file).map((part) => resolve(root, part)) }));
}

/** A file and the chunks that are loaded with it, each once. */
function withImports(metafile: Metafile, file: string, found = new Set<string>()) {
  found.add(file);
  for (const { path, kind, external } of metafile.outputs[file]?.imports ?? []) {
    if (kind === "import-statement" && !external && !found.has(path)) withImports(metafile, path, found);
  }
  return [...found];
}

function present(entries: Record<string, string>) {
  for (const [name, entry] of Object.entries(entries)) {
    if (!existsSync(join(root, entry))) throw new Error(`${name}.js has no source: ${entry} does not exist.`);
  }
  return entries;
}
