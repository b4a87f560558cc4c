import { existsSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { RivuletError } from "../../base/errors.ts";
import { RETIRING_WORKER } from "./retiring-worker.ts";

/** From `dist/cli.js`, from one of its chunks, and from this source file. */
const DIST_FOLDERS = ["./", "../", "../../../dist/"];

/** Rooms, calls and shares need neither the tag nor a manifest. */
export const SITE_SCRIPT: RegExp = /^rivulet(?!-(room|call|share-worker)\.js)(-[\w-]+)?\.js$/;

/** Releases up to 0.4.0 copied these too. They stay until `--remove`, because a cached script may request them. */
export const FORMER_SCRIPTS: readonly string[] = [
  "checks",
  "core-video",
  "forget",
  "quality",
  ...["always", "auth", "debug", "live", "manifest", "overlay", "player", "unreachable"].map(
    (name) => `plugins-${name}`,
  ),
].map((name) => `rivulet-${name}.js`);

/** This release's `rivulet.js` and the scripts that go with it, by name. */
export async function readScripts(): Promise<ReadonlyMap<string, Buffer>> {
  const folders = DIST_FOLDERS.map((folder) => new URL(folder, import.meta.url));
  const dist = folders.find((folder) => existsSync(new URL("rivulet.js", folder)));
  if (!dist) throw new RivuletError("file-unreadable", "dist/rivulet.js is missing. Reinstall @rivulet/sdk.");
  const names = (await readdir(dist)).filter((name) => SITE_SCRIPT.test(name));
  return new Map(
    await Promise.all(names.map(async (name) => [name, await readFile(new URL(name, dist))] as const)),
  );
}

/** True for that script of any release, which may be replaced. Each names its source map. */
export function isRivuletScript(name: string, bytes: Buffer): boolean {
  return bytes.includes(`sourceMappingURL=${name}.map`) || bytes.toString() === RETIRING_WORKER;
}
