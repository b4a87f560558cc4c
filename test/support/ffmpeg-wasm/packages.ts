import { readdirSync, readFileSync } from "node:fs";

/** `npm test` installs ffmpeg.wasm when a test imports this. */
const FOLDER = new URL("node_modules/@ffmpeg/", import.meta.url);

/** The published ES modules of a package, and its wasm, by their paths on a site: `NAME/FILE`. */
export function ffmpegFiles(name: "ffmpeg" | "core"): Record<string, Uint8Array> {
  const folder = new URL(`${name}/dist/esm/`, FOLDER);
  const files = readdirSync(folder).filter((file) => /\.(js|wasm)$/.test(file));
  return Object.fromEntries(files.map((file) => [`${name}/${file}`, readFileSync(new URL(file, folder))]));
}
