import { symlinkSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { root } from "../../scripts/root.ts";
import { plant } from "./cli/run-cli.ts";
import { typeIn } from "./project.ts";

export const INDEX_HTML =
  '<!doctype html><link rel="icon" href="data:,"><video></video><script type="module" src="/main.js"></script>';

/**
 * Builds an app with no configuration, from `main.js` unless it has an `index.html`. Returns its `dist` folder.
 * @param modules a `node_modules` folder whose packages take precedence over the repository's
 */
export async function buildWithVite(
  context: TestContext,
  files: Readonly<Record<string, string | Uint8Array>>,
  modules?: string,
): Promise<string> {
  const all = Object.entries({ "package.json": '{ "type": "module" }', "index.html": INDEX_HTML, ...files });
  const parent = plant(context, Object.fromEntries(all.map(([name, content]) => [`app/${name}`, content])));
  const folder = join(parent, "app");
  symlinkSync(join(root, "node_modules"), join(parent, "node_modules"), "junction");
  if (modules) symlinkSync(modules, join(folder, "node_modules"), "junction");
  await typeIn(folder, `"${process.execPath}" ../node_modules/vite/bin/vite.js build`);
  return join(folder, "dist");
}
