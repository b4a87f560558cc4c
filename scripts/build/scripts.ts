// The scripts that a site serves. Each function returns the files that it wrote, so that their sizes can be printed.

import { createHash } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import type { Plugin } from "esbuild";
import { root } from "../root.ts";
import { bundleSmall, type Script } from "./browser.ts";

const SDK = "packages/sdk/src";

/** Each connects a player's global to the page's `rivulet.js`. */
export const PLAYER_SCRIPTS = {
  "rivulet-hls": `${SDK}/entries/hls-script.ts`,
  "rivulet-videojs": `${SDK}/entries/videojs-script.ts`,
};

/** Each sets a global, and needs no other file. */
export const ROOM_SCRIPTS = {
  "rivulet-room": `${SDK}/room/script.ts`,
  "rivulet-call": `${SDK}/room/call/script.ts`,
};

export const EXTENSIONS = {
  chain: "video/chain/index.ts",
  ipfs: "ipfs/index.ts",
  network: "serverless/index.ts",
};

/** The modules that `rivulet.js` loads on demand, `rivulet-NAME.js`, with their entries. It has their hashes. */
const ON_DEMAND = {
  advice: "page/advice/index.ts",
  beacon: "entries/beacon-script.ts",
  debug: "plugins/debug/index.ts",
  diagnosis: "page/diagnosis/index.ts",
  spill: "page/presence/spill.ts",
  "waiting-reports": "plugins/reports/waiting-reports.ts",
  watched: "video/watched/index.ts",
  site: "entries/site-script.ts",
  viewer: "entries/viewer-script.ts",
  core: "entries/core-script.ts",
  worker: "entries/worker-script.ts",
  stored: "page/stored-segments.ts",
  native: "site/native-hls/index.ts",
  panel: "entries/panel-script.ts",
  ...EXTENSIONS,
};
/** Only `@rivulet/sdk/lazy` loads this. */
const FOR_APPS = { app: "entries/app-script.ts" };

/** An esbuild plugin: `import()` of a script's entry imports that script, so that apps and tags load the same code. */
export const importBuiltScripts: Plugin = {
  name: "import-built-scripts",
  setup: (bundler) =>
    bundler.onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) => {
      if (kind !== "dynamic-import") return undefined;
      const scripts = Object.entries({ ...ON_DEMAND, ...FOR_APPS });
      const [name] = scripts.find(([, entry]) => join(root, SDK, entry) === join(resolveDir, path)) ?? [];
      return name ? { path: `./rivulet-${name}.js`, external: true } : undefined;
    }),
};

const modules = (entries: Record<string, string>): Script[] =>
  Object.entries(entries).map(([name, entry]) => ({
    name: `rivulet-${name}.js`,
    entry: `${SDK}/${entry}`,
    format: "esm",
  }));
const classic = (entries: Record<string, string>): Script[] =>
  Object.entries(entries).map(([name, entry]) => ({ name: `${name}.js`, entry, format: "iife" }));

export async function buildScripts(outDir: string) {
  await mkdir(outDir, { recursive: true });
  const write = (scripts: Script[]) => Promise.all(scripts.map((script) => writeSmall(outDir, script)));
  const [onDemand, forApps, standalone] = await Promise.all([
    write(modules(ON_DEMAND)),
    write(modules(FOR_APPS)),
    write([
      ...classic({ ...PLAYER_SCRIPTS, "rivulet-early": `${SDK}/entries/early-script.ts` }),
      // Classic, so that a site's own Service Worker can import it.
      ...classic({ "rivulet-sw": `${SDK}/site/service-worker/service-worker.ts`, ...ROOM_SCRIPTS }),
    ]),
  ]);
  const hashes = hashesOf(onDemand);
  const built = {
    query: `?${sha256(JSON.stringify(hashes), "hex").slice(0, 8)}`,
    hashes,
  };
  const first: Script = { name: "rivulet.js", entry: `${SDK}/entries/script.ts`, format: "iife" };
  const script = await writeSmall(outDir, { ...first, define: { BUILT_SCRIPTS: JSON.stringify(built) } });
  return [script, ...onDemand, ...forApps, ...standalone];
}

/** `<rivulet-share>`. It looks for its worker beside itself, and has the worker's code for where that is missing. */
export async function buildShareScript(outDir: string, workerCode: string) {
  await mkdir(outDir, { recursive: true });
  const script: Script = {
    name: "rivulet-share.js",
    entry: `${SDK}/share/element/script.ts`,
    format: "iife",
  };
  const define = { "import.meta.url": "SCRIPT_URL", SHARE_WORKER_CODE: JSON.stringify(workerCode) };
  return writeSmall(outDir, { ...script, define, inject: [`${SDK}/share/element/script-url.ts`] });
}

function hashesOf(scripts: readonly { name: string; hash: string }[]) {
  return Object.fromEntries(scripts.map(({ name, hash }) => [name.replace(/^rivulet-|\.js$/g, ""), hash]));
}

/** The scripts of which much runs on the main thread as soon as they have loaded. */
const EAGER = /^rivulet(\.js|-(waiting|site|viewer|app|core))/;

async function writeSmall(outDir: string, options: Script) {
  const { code, map } = await bundleSmall({ ...options, isEager: EAGER.test(options.name) });
  const file = join(outDir, options.name);
  await Promise.all([writeFile(file, code), writeFile(`${file}.map`, map)]);
  return { name: options.name, hash: sha256(code, "base64"), file: relative(root, file), parts: [file] };
}

function sha256(text: string, encoding: "hex" | "base64") {
  return createHash("sha256").update(text).digest(encoding);
}
