import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../scripts/root.mjs";

/** Reads a file by its path from the repository's root. */
export function read(file: string): string {
  return readFileSync(join(root, file), "utf8");
}

/** The files that match a git pathspec, committed or not. */
export function filesMatching(pathspec: string): string[] {
  const args = ["ls-files", "--cached", "--others", "--exclude-standard", "-z", pathspec];
  return execFileSync("git", args, { cwd: root, encoding: "utf8" })
    .split("\0")
    .filter((file) => file !== "" && existsSync(join(root, file)));
}

/** Splits Markdown at its second-level headings. */
export function sectionsOf(page: string): { heading: string; body: string }[] {
  return page
    .split(/^## /m)
    .slice(1)
    .map((section) => {
      const [heading = "", ...lines] = section.split("\n");
      return { heading, body: lines.join("\n") };
    });
}

/** The cells of each table row that starts with code. */
export function rowsOf(markdown: string): string[][] {
  return Array.from(markdown.matchAll(/^\| (`.*)\|$/gm), ([, row = ""]) =>
    row.split("|").map((cell) => cell.trim()),
  );
}
