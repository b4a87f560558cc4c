import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { cpus, totalmem } from "node:os";
import { join } from "node:path";
import { root } from "../../scripts/root.ts";
import { ensureProgram } from "../../scripts/setup/programs.ts";
import type { Subject } from "./data.ts";

const SOURCES = ["packages/sdk/src", "packages/signaling/src"];
/** A figure's commit must hold all code that led to it. */
const CODE = [...SOURCES, "bench/support", ":(glob)bench/*.ts", "test/simulator", "test/support", ":!*.md"];

export function currentSubject(): Subject {
  const changes = git("status", "--short", "--", ...CODE);
  if (changes) throw new Error(`Each figure names its commit, so commit these changes first:\n${changes}`);
  const chromium = execFileSync(ensureProgram("chromium-headless-shell"), ["--version"], {
    encoding: "utf8",
  });
  return {
    version: packageVersion(),
    commit: git("rev-parse", "--short=8", "HEAD"),
    source: sourceHash(),
    machine: {
      cpu: cpus()[0]?.model ?? "unknown",
      cores: cpus().length,
      memoryGib: Math.round(totalmem() / 1024 ** 3),
      node: process.versions.node,
      chromium: /\d+/.exec(chromium)?.[0] ?? "unknown",
    },
  };
}

export function packageVersion(): string {
  return JSON.parse(readFileSync(join(root, "package.json"), "utf8")).version;
}

export function sourceHash(): string {
  const trees = git("rev-parse", ...SOURCES.map((folder) => `HEAD:${folder}`));
  return createHash("sha256").update(trees).digest("hex").slice(0, 12);
}

function git(...args: readonly string[]): string {
  return execFileSync("git", args, { cwd: root, encoding: "utf8" }).trimEnd();
}
