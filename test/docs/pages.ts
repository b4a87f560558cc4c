import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../scripts/root.ts";

/** Reads a file by its path from the repository's root. */
export function read(file: string): string {
  return readFileSync(join(root, file), "utf8");
}

/** The code blocks below a heading, up to the next one. */
export function blocksOf(page: string, heading: string): string[] {
  const [section = ""] = new RegExp(`^#+ ${heading}$.*?^##`, "ms").exec(read(page)) ?? [];
  const blocks = Array.from(section.matchAll(/```\w+\n(.*?)\n```/gs), ([, code = ""]) => code);
  assert.ok(blocks.length > 0, `${page} has no code below "${heading}".`);
  return blocks;
}

/** The files that match a git pathspec, committed or not. */
export function filesMatching(pathspec: string): string[] {
  const args = ["ls-files", "--cached", "--others", "--exclude-standard", "-z", pathspec];
  return execFileSync("git", args, { cwd: root, encoding: "utf8" })
    .split("\0")
    .filter((file) => file !== "" && existsSync(join(root, file)));
}
