import assert from "node:assert/strict";
import { cp, mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { openStage } from "#test/support/pages/stage.ts";
import { root } from "../../../scripts/root.ts";
import { linesOf } from "./support/way-in.ts";

const DIST = join(root, "packages/sdk/dist");

/** As a bundler writes it for a page without modules: a classic script, which still imports its chunks. */
async function classicEntry(): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [join(DIST, "lazy.js")],
    bundle: true,
    external: ["./rivulet-*"],
    format: "iife",
    globalName: "Rivulet",
    write: false,
    logLevel: "silent",
  });
  return outputFiles[0]?.text ?? "";
}

for (const script of ["rivulet.js", "app.js"])
  test(`a file: page with ${script} is told that its scheme keeps the engine from loading`, async (t) => {
    const stage = await openStage({ sizes: {} });
    t.after(() => stage.close());
    const folder = await mkdtemp(join(tmpdir(), "rivulet-file-page-"));
    await cp(DIST, folder, {
      recursive: true,
      filter: (path) => path === DIST || /rivulet[\w-]*\.js$/.test(path),
    });
    await writeFile(join(folder, "app.js"), await classicEntry());
    await writeFile(join(folder, "index.html"), `<!doctype html><script src="${script}"></script>`);
    const viewer = await stage.open("/blank.html");
    await viewer.page.goto(pathToFileURL(join(folder, "index.html")).href);
    const failure = `new Rivulet.Rivulet({ signal: "${stage.signalUrl}" }).ready.catch(({ code }) => code)`;
    assert.equal(await viewer.page.evaluate(failure), "unsupported-browser");
    assert.match(
      linesOf(viewer).join("\n"),
      /^[^\n]*load\. A file: page cannot load modules\. Serve it[^\n]*$/,
    );
  });
