import type { Plugin } from "esbuild";

export const PLUGIN_NEEDS: readonly string[];
export function onlyPlugins(needs: readonly string[]): Plugin;
export function pluginScripts(): { name: string; entry: string; format: "esm"; plugins: Plugin[] }[];
