import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../scripts/root.ts";
import { chart } from "./chart.ts";
import { type Results, readResults } from "./data.ts";
import { placeholderText } from "./figures.ts";

export const TEMPLATES = "bench/results/templates";
const README_SECTION = /^## What it saves and costs\n.*?(?=\n## )/ms;

/** The files that show figures, by their paths from the root. */
export function resultPages(results: Results): Map<string, string> {
  const section = (name: string): string => fill(read(`${TEMPLATES}/${name}.txt`), results);
  const page = (name: string): string =>
    `<!-- Generated from ${TEMPLATES}/${name}.txt: npm run docs -->\n\n${section(name)}`;
  const readme = read("README.md");
  if (!README_SECTION.test(readme)) throw new Error('README.md has no section "What it saves and costs".');
  return new Map([
    ["README.md", readme.replace(README_SECTION, () => section("readme"))],
    ["docs/results.md", page("manual")],
    ["bench/results.md", page("benchmarks")],
    ["docs/images/results.svg", chart(results)],
  ]);
}

export function writeResultPages(): void {
  for (const [file, text] of resultPages(readResults())) writeFileSync(join(root, file), text);
}

/** Fills the placeholders of a Markdown template, and aligns its tables. */
export function fill(template: string, results: Results): string {
  return template
    .replace(/\{\{(.+?)\}\}/g, (_, placeholder: string) => placeholderText(results, placeholder))
    .replace(/(?:^\|.*\n)+/gm, aligned);
}

function aligned(table: string): string {
  const cellsOf = (line: string): string[] =>
    line
      .split("|")
      .slice(1, -1)
      .map((cell) => cell.trim());
  const [head = [], , ...body] = table.trimEnd().split("\n").map(cellsOf);
  const widths = head.map((_, column) =>
    Math.max(3, ...[head, ...body].map((row) => row[column]?.length ?? 0)),
  );
  return [head, widths.map((width) => "-".repeat(width)), ...body]
    .map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(" | ")} |\n`)
    .join("");
}

function read(file: string): string {
  return readFileSync(join(root, file), "utf8");
}
