import { readFileSync } from "node:fs";
import { posix } from "node:path";
import type { Plugin } from "esbuild";
import { RULES, type Rule } from "./rules.ts";

/** Puts a switch around each rule's expression. Throws unless the source has each excerpt exactly once. */
export function instrument(source: string, rules: readonly Rule[]): string {
  return rules.reduce((text, { name, file, code, without }) => {
    const [before, expression, after] = code.split(/[«»]/);
    const parts = text.split(`${before}${expression}${after}`);
    if (parts.length !== 2)
      throw new Error(`${file} has the code of ${name} ${parts.length - 1} times. Update ablation/rules.ts.`);
    return parts.join(`${before}ruleSwitch("${name}", ${expression}, ${without})${after}`);
  }, source);
}

/** Adds the switches to the simulator's bundle, so that the SDK needs none. */
export const ruleSwitches: Plugin = {
  name: "rule-switches",
  setup(build) {
    const switches = JSON.stringify(
      `${build.initialOptions.absWorkingDir}/test/simulator/ablation/switches.ts`,
    );
    build.onLoad({ filter: /engine|client/ }, ({ path }) => {
      const rules = RULES.filter(({ file }) =>
        path.replaceAll("\\", "/").endsWith(posix.join("/src/engine", file)),
      );
      if (rules.length === 0) return undefined;
      const source = instrument(readFileSync(path, "utf8"), rules);
      return { contents: `import { ruleSwitch } from ${switches};${source}`, loader: "ts" };
    });
  },
};
