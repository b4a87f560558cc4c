// Bundles Rivulet for browsers.
import { join } from "node:path";
import { transform } from "@swc/core";
import { type BuildOptions, build, type Plugin } from "esbuild";
import { root } from "../root.ts";
import { textOf } from "./output.ts";

/** The oldest versions that the scripts run in, by MDN's names. Tests hold their syntax and their APIs to these. */
export const OLDEST_BROWSERS = { chrome: 85, firefox: 100, safari: 15.4, safari_ios: 15.4 };

/**
 * Resolves each dependency of simple-peer to the stand-in of the same name, instead of to Node polyfills. A dependency
 * without a stand-in fails the build.
 */
const simplePeerStandIns: Plugin = {
  name: "simple-peer-stand-ins",
  setup: (bundler) =>
    bundler.onResolve({ filter: /^[\w-]+$/ }, ({ path, importer }) =>
      /[\\/]node_modules[\\/]simple-peer[\\/]/.test(importer)
        ? { path: join(root, "packages/sdk/src/platform/webrtc/stand-ins", `${path}.cts`) }
        : undefined,
    ),
};

/** What every bundle for browsers shares; spread it into esbuild's options. */
export function browserOptions() {
  return {
    absWorkingDir: root,
    bundle: true,
    platform: "browser",
    target: [
      "es2022",
      ...Object.entries(OLDEST_BROWSERS).map(([name, version]) => name.replace("safari_", "") + version),
    ],
    // esbuild lowers `?.` before Chromium 91 for a bug with spread arguments (v8:11558), at 1 kB for every viewer. A test keeps
    // that form out instead.
    supported: { "optional-chain": true },
    conditions: ["rivulet-source"],
    define: { global: "globalThis", "process.env.NODE_ENV": '"production"' },
    plugins: [simplePeerStandIns],
    legalComments: "none",
    logLevel: "silent",
  } satisfies BuildOptions;
}

/**
 * Chromium then compiles a script's functions in the background while it downloads, instead of each on the main thread at its
 * first call (https://v8.dev/blog/explicit-compile-hints).
 */
const COMPILE_HINT = "//# allFunctionsCalledOnLoad\n";

/** simple-peer logs with these, into a stand-in that does nothing. The minifier drops them with their messages. */
const DEBUG_CALLS = ["this._debug"];

export interface Script {
  readonly name: string;
  readonly entry: string;
  readonly format: "iife" | "esm";
  /** Constants of the source, as JavaScript. */
  readonly define?: Record<string, string>;
  /** Files that export the names in `define`. */
  readonly inject?: string[];
  /** See `COMPILE_HINT`. */
  readonly isEager?: boolean;
}

/**
 * Bundles one of the scripts that many pages load, as small as the tools make it: swc inlines what is used once, which
 * esbuild does not. That takes 5 % off the engine's script, compressed.
 */
export async function bundleSmall({
  name,
  entry,
  format,
  define = {},
  inject = [],
  isEager = false,
}: Script) {
  const browser = browserOptions();
  const { outputFiles } = await build({
    ...browser,
    define: { ...browser.define, ...define },
    inject,
    entryPoints: [entry],
    outfile: name,
    format,
    // Not the white space, with which the hints for sites' bundlers would go.
    minifySyntax: true,
    minifyIdentifiers: true,
    sourcemap: "external",
    write: false,
  });
  const { code, map = "" } = await transform(textOf(outputFiles, ".js"), {
    filename: name,
    isModule: format === "esm",
    minify: true,
    sourceMaps: true,
    inputSourceMap: textOf(outputFiles, ".js.map"),
    jsc: {
      target: "es2022",
      // Sequences save bytes, but fewer than they cost gzip.
      minify: {
        compress: { passes: 3, inline: 1, toplevel: true, sequences: false, pure_funcs: DEBUG_CALLS },
        mangle: { toplevel: true },
        // A classic script is decoded in its page's encoding, which need not be UTF-8.
        format: { comments: { regex: "webpackIgnore|@vite-ignore" }, asciiOnly: format === "iife" },
      },
    },
  });
  // A site may join the script with its own, which must not become strict. Equally long, so that the map stays right.
  const joinable = code.replace(/^"use strict";\(\(\)=>\{/, ';(_=>{"use strict";');
  return {
    code: `${isEager ? COMPILE_HINT : ""}${joinable}\n//# sourceMappingURL=${name}.map\n`,
    map: isEager ? map.replace('"mappings":"', "$&;") : map,
  };
}

/**
 * Bundles one entry for a browser and returns the script's text; for tests.
 * `entry` is a path from the repository's root; `contents` is TypeScript that imports from there (`#sdk/…` works too).
 */
export async function bundleForBrowser(
  options: Pick<BuildOptions, "format" | "globalName"> & ({ entry: string } | { contents: string }),
) {
  const { format = "iife", globalName } = options;
  const { outputFiles } = await build({
    ...browserOptions(),
    ...("entry" in options
      ? { entryPoints: [options.entry] }
      : {
          stdin: {
            contents: options.contents,
            resolveDir: root,
            loader: "ts",
            sourcefile: "bundled-for-browser.ts",
          },
        }),
    format,
    ...(globalName && { globalName }),
    write: false,
  });
  return textOf(outputFiles);
}
