// `rivulet-engine.js` has all parts in one file, for sites that serve no other, rename it, or check it by SRI.

import { ALL_PLUGINS } from "./plugins/all.ts";

export { checkPage, explain } from "../page/diagnosis.ts";
export * from "./beacon-script.ts";
export * from "./engine-script.ts";
export { readerFor } from "./quality-script.ts";
export * from "./site-script.ts";
export * from "./worker-script.ts";

/** Its `Rivulet` has them all. For a `rivulet-core.js` whose site lacks a script with plugins. */
export const plugins: object = Object.assign({}, ...Object.values(ALL_PLUGINS));

/** JSON. */
declare const BUILT_HASHES: string;

/** See `BuiltScripts`. */
export const hashes: Readonly<Record<string, string>> = JSON.parse(BUILT_HASHES);
export { serveStored } from "../page/stored-segments.ts";
