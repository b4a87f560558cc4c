import { posix } from "node:path";

export function code(text: string): string {
  return text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``;
}

export function item(term: string, text: string): string {
  return text ? `- ${term}: ${text}` : `- ${term}`;
}

export function sentence(text: string): string {
  return text.replace(/^[a-z]/, (letter) => letter.toUpperCase()).replace(/\.?$/, ".");
}

/** A number, in the largest binary unit that divides it if it is a size. */
export function amount(value: number, isBytes: boolean): string {
  const power = [3, 2, 1].find((one) => isBytes && value > 0 && value % 1024 ** one === 0);
  return power ? `${value / 1024 ** power} ${"KMG"[power - 1]}iB` : String(value);
}

/** Joins headings, paragraphs and list items. A page that they name by its path from the root becomes a link. */
export function page(blocks: readonly string[]): string {
  const text = blocks
    .filter(Boolean)
    .map(withLinks)
    .join("\n\n")
    .replace(/^(- .*\n)\n(?=- )/gm, "$1");
  return `<!-- Generated: npm run docs -->\n\n${text}\n`;
}

function withLinks(text: string): string {
  return text.replace(/\b((?:docs|contributing)\/[\w/-]+)\.md(#[\w-]+)?/g, (_, path: string, anchor = "") => {
    const name = anchor.slice(1) || posix.basename(path.replace(/\/README$/, ""));
    return `[${name.replaceAll("-", " ")}](${posix.relative("docs/reference", path)}.md${anchor})`;
  });
}
