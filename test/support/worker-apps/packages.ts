import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { buildSync } from "esbuild";

/** `npm test` installs these libraries when a test imports this. */
const FOLDER = new URL("node_modules/", import.meta.url);

export interface WorkerApp {
  /** The path of the large file that its Web Worker loads. */
  readonly large: string;
  /** By their paths on a site. */
  files(): Record<string, Uint8Array>;
  /** A classic script among them. */
  readonly script: string;
  /** Module code that starts the Web Worker, and sets `window.result`. `base`: the URL of the files' host, or empty. */
  code(base: string): string;
  readonly result: unknown;
}

const read = (path: string) => readFileSync(new URL(path, FOLDER));
const readAll = (folder: string, names: readonly string[]) =>
  Object.fromEntries(names.map((name) => [name, read(`${folder}/${name}`)]));

/** Its package imports Apache Arrow by name. */
function bundledDuckDb(): Uint8Array {
  const { outputFiles } = buildSync({
    entryPoints: [fileURLToPath(new URL("@duckdb/duckdb-wasm/dist/duckdb-browser.mjs", FOLDER))],
    ...{ bundle: true, globalName: "duckdb", write: false, logLevel: "error" },
  });
  return Buffer.concat(outputFiles.map(({ contents }) => contents));
}

export const WORKER_APPS: Readonly<Record<"DuckDB-Wasm" | "tesseract.js" | "esbuild-wasm", WorkerApp>> = {
  "DuckDB-Wasm": {
    large: "duckdb-eh.wasm",
    files: () => ({
      ...readAll("@duckdb/duckdb-wasm/dist", ["duckdb-eh.wasm", "duckdb-browser-eh.worker.js"]),
      "duckdb.js": bundledDuckDb(),
    }),
    script: "duckdb.js",
    code: (base) => `
      const db = new duckdb.AsyncDuckDB(new duckdb.VoidLogger(), new Worker("/duckdb-browser-eh.worker.js"));
      await db.instantiate("${base}/duckdb-eh.wasm");
      window.result = (await (await db.connect()).query("select 6 * 7 as answer")).get(0).answer;`,
    result: 42,
  },
  // Its Web Worker has a blob: URL, and decompresses the model itself.
  "tesseract.js": {
    large: "eng.traineddata.gz",
    files: () => ({
      ...readAll("tesseract.js/dist", ["tesseract.min.js", "worker.min.js"]),
      ...readAll("tesseract.js-core", ["tesseract-core-simd-lstm.wasm.js"]),
      ...readAll("@tesseract.js-data/eng/4.0.0", ["eng.traineddata.gz"]),
    }),
    script: "tesseract.min.js",
    code: (base) => `
      const worker = await Tesseract.createWorker("eng", 1, {
        workerPath: "/worker.min.js", corePath: "/tesseract-core-simd-lstm.wasm.js", langPath: "${base}/",
      });
      const canvas = document.createElement("canvas");
      const context = canvas.getContext("2d");
      Object.assign(context, { fillStyle: "white", font: "48px sans-serif" }).fillRect(0, 0, 300, 150);
      Object.assign(context, { fillStyle: "black" }).fillText("Rivers", 40, 90);
      window.result = (await worker.recognize(canvas)).data.text.trim();`,
    result: "Rivers",
  },
  "esbuild-wasm": {
    large: "esbuild.wasm",
    files: () => ({
      ...readAll("esbuild-wasm", ["esbuild.wasm"]),
      ...readAll("esbuild-wasm/lib", ["browser.min.js"]),
    }),
    script: "browser.min.js",
    code: (base) => `
      await esbuild.initialize({ wasmURL: "${base}/esbuild.wasm" });
      window.result = (await esbuild.transform("let a: number = 1", { loader: "ts" })).code;`,
    result: "let a = 1;\n",
  },
};
