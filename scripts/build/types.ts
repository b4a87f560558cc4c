// Type declarations: the compiler writes one file for each source, and Rollup keeps of them what the entries reach.
// Whether the types hold is for `npm run typecheck`, which sees the whole tree.
import { execFile } from "node:child_process";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { type OutputBundle, rollup } from "rollup";
import { dts } from "rollup-plugin-dts";
import { root } from "../root.ts";

/** Sources by name, from the repository's root. */
type Entries = Readonly<Record<string, string>>;

/** Writes NAME.d.ts for each entry. What several entries reach goes into chunks, so that a class stays one type. */
export async function buildTypes(entries: Entries, outDir: string) {
  await using folder = await mkdtempDisposable(join(tmpdir(), "rivulet-types-"));
  await compile(entries, folder.path);
  await rollUp(entries, folder.path, outDir);
}

async function compile(entries: Entries, folder: string) {
  const config = {
    extends: join(root, "tsconfig.base.json"),
    compilerOptions: {
      noEmit: false,
      noCheck: true,
      declaration: true,
      stripInternal: true,
      emitDeclarationOnly: true,
      lib: ["ESNext", "DOM"],
      types: ["node"],
      typeRoots: [join(root, "node_modules/@types")],
      rootDir: root,
      outDir: folder,
      paths: sdkPaths(root),
    },
    files: Object.values(entries).map((entry) => join(root, entry)),
  };
  await writeFile(join(folder, "tsconfig.json"), JSON.stringify(config));
  const compiler = join(root, "node_modules/typescript/bin/tsc");
  try {
    await promisify(execFile)(process.execPath, [compiler, "-p", folder], { cwd: root });
  } catch (error) {
    const { stdout, stderr } = error as { stdout: string; stderr: string };
    throw new Error(`Writing the type declarations failed:\n${stdout}${stderr}`);
  }
}

async function rollUp(entries: Entries, folder: string, outDir: string) {
  const bundle = await rollup({
    input: Object.fromEntries(
      Object.entries(entries).map(([name, entry]) => [name, join(folder, entry.replace(/\.ts$/, ".d.ts"))]),
    ),
    external: (id, importer) => importer !== undefined && /^(?!@rivulet\/)[@a-z]/.test(id),
    plugins: [
      dts({ compilerOptions: { paths: sdkPaths(folder) } }),
      { name: "export-in-place", generateBundle: exportInPlace },
    ],
    onwarn({ code, message }) {
      // Some scripts export nothing, and not every type in a chunk is exported by name (TS2742).
      if (code !== "EMPTY_BUNDLE" && !message.includes("TS2742")) throw new Error(message);
    },
  });
  await bundle.write({
    dir: outDir,
    chunkFileNames: ({ name }) => `chunks/${basename(name, ".d")}.d.ts`,
    minifyInternalExports: false,
    hoistTransitiveImports: false,
  });
}

/**
 * Turns a chunk's `interface A {} export { A }` into `export interface A {}`. Otherwise TypeScript 4.9 and 5.0 do not see
 * that an entry exports A too, and cannot write the declarations of a user's `export const { stats } = rivulet`.
 */
function exportInPlace(_options: unknown, files: OutputBundle) {
  for (const chunk of Object.values(files)) {
    if (chunk.type !== "chunk" || chunk.isEntry) continue;
    const moved = new Set();
    chunk.code = chunk.code
      .replace(/^(?:declare \w+|interface|type) ([\w$]+)/gm, (start, name) => {
        if (!chunk.exports.includes(name)) return start;
        moved.add(name);
        return `export ${start}`;
      })
      .replace(/(?<=^export (?:type )?\{ ).*(?= \};$)/gm, (list) =>
        list
          .split(", ")
          .filter((name) => !moved.has(name))
          .join(", "),
      );
  }
}

/** The server's package installs alone, so it gets a copy of the SDK's types that it uses. */
function sdkPaths(tree: string) {
  return { "@rivulet/sdk/*": [join(tree, "packages/sdk/src/*/index")] };
}
