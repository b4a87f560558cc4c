// The signaling server's status page: one HTML file with its script and its styles inside. So it works under any path
// prefix, and a rolling deployment cannot mix the files of two releases.
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { build } from "esbuild";
import { root } from "../root.ts";
import { browserOptions } from "./browser.ts";
import { textOf } from "./output.ts";

const SOURCE = "packages/signaling/src/services/status/page";

export async function buildStatusPage(outDir: string) {
  const [template, script, style] = await Promise.all([
    readFile(join(root, SOURCE, "status.html"), "utf8"),
    bundled("main.ts"),
    bundled("styles/index.css"),
  ]);
  const inline = `<style>${style}</style><script type="module">${script}</script>`;
  const file = join(outDir, "status.html");
  await mkdir(outDir, { recursive: true });
  await writeFile(
    file,
    template.replace("<!-- script and styles -->", () => inline),
  );
  return [{ file: relative(root, file), parts: [file] }];
}

async function bundled(entry: string) {
  const { outputFiles } = await build({
    ...browserOptions(),
    entryPoints: [`${SOURCE}/${entry}`],
    format: "esm",
    minify: true,
    write: false,
  });
  return textOf(outputFiles);
}
