import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { THIRD_PARTY } from "../third-party/packages.ts";
import type { Engine } from "./engines.ts";

const PAGES = join(import.meta.dirname, "page/");
const PACKAGES = fileURLToPath(THIRD_PARTY);
/** The page's own module. */
const ENTRIES: Readonly<Record<Engine, string>> = {
  plain: "plain",
  rivulet: "rivulet",
  p2pml: "p2p-media-loader",
};
const HLS_CORE = join(PACKAGES, "p2p-media-loader-core/dist/p2p-media-loader-core-hls.es.min.js");
/** P2P Media Loader's own builds for pages with HLS, which its README recommends. */
export const P2P_MEDIA_LOADER = {
  "p2p-media-loader-core": HLS_CORE,
  "p2p-media-loader-core/hls": HLS_CORE,
  "p2p-media-loader-hlsjs": join(PACKAGES, "p2p-media-loader-hlsjs/dist/p2p-media-loader-hlsjs.es.min.js"),
};

/**
 * The pages of some engines, by their path at the origin: hls.js from a script tag (only then has it a worker), and one
 * minified script for the rest, or as many as its engine's README has. All texts are compressed.
 */
export async function playerPages(engines: readonly Engine[]): Promise<ReadonlyMap<string, Uint8Array>> {
  const files = new Map<string, Uint8Array>();
  for (const engine of engines) {
    if (engine === "p2pml" && !existsSync(P2P_MEDIA_LOADER["p2p-media-loader-core"]))
      throw new Error("P2P Media Loader is not installed; run this through `npm run bench`.");
    const { outputFiles, metafile } = await build({
      entryPoints: [join(PAGES, `${ENTRIES[engine]}.ts`)],
      alias: P2P_MEDIA_LOADER,
      bundle: true,
      splitting: true,
      outdir: PAGES,
      minify: true,
      write: false,
      metafile: true,
      format: "esm",
      target: "es2022",
      logLevel: "warning",
      // The SDK's entries name chunks of which a page may need nothing.
      logOverride: { "ignored-bare-import": "silent" },
    });
    for (const { path, contents } of outputFiles) files.set(`/bench/${basename(path)}`, contents);
    const main = Object.entries(metafile.outputs).find(
      ([path]) => basename(path) === `${ENTRIES[engine]}.js`,
    );
    const imported = main?.[1].imports.filter(({ kind }) => kind === "import-statement") ?? [];
    const scripts = [`${ENTRIES[engine]}.js`, ...imported.map(({ path }) => basename(path))];
    files.set(`/bench/${engine}.html`, new TextEncoder().encode(page(engine, scripts)));
  }
  return files;
}

/** Bundlers announce the scripts that a page starts with in its head, so that none waits for another to be read. */
function page(engine: Engine, scripts: readonly string[]): string {
  const links = scripts.map((script) => `<link rel="modulepreload" href="/bench/${script}">`).join("\n");
  return `<!doctype html><meta charset="utf-8"><title>${engine}</title><link rel="icon" href="data:,">
${links}
<video muted autoplay playsinline width="320" height="180"></video>
<script src="/hls/hls.min.js"></script>
<script type="module" src="/bench/${ENTRIES[engine]}.js"></script>`;
}
