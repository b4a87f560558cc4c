import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { test } from "node:test";
import { root } from "../../scripts/root.ts";

const files = git("ls-files", "--cached", "--others", "--exclude-standard", "-z")
  .split("\0")
  .filter((file) => file !== "" && existsSync(join(root, file)));
/** Every file of the repository, and every folder that has one. */
const paths = new Set(files.flatMap(withFolders));
const pages = new Map(files.filter((file) => file.endsWith(".md")).map((file) => [file, readPage(file)]));
const NAMED_PAGE =
  /\b((docs|contributing|bench|test|examples|packages)\/[\w/-]+|README|CONTRIBUTING|CHANGELOG)\.md(#[\w-]+)?/g;

test("every link in the documentation leads to something that is there", () => {
  assert.ok(pages.has("README.md"), "Which files there are, git knows: this is no checkout.");
  const dead = [...pages].flatMap(([file, { links }]) =>
    links.filter((link) => !leadsSomewhere(file, link)).map((link) => `${file}: ${link}`),
  );
  assert.deepEqual(dead, []);
});

test("every path that the documentation names is there, or is made by the build", () => {
  const missing = [...pages].flatMap(([file, { code }]) =>
    namedPaths(code)
      .filter((path) => !paths.has(path) && !isIgnored(path))
      .map((path) => `${file}: ${path}`),
  );
  assert.deepEqual(missing, []);
});

test("every source file that the page on the architecture names is there", () => {
  const roots = ["packages/sdk/src", "packages/signaling/src"];
  const named =
    pages.get("contributing/architecture.md")?.code.filter((word) => /^[\w./-]+\.ts$/.test(word)) ?? [];
  assert.ok(named.length > 10);
  const missing = named.filter((name) => !roots.some((root) => paths.has(posix.join(root, name))));
  assert.deepEqual(missing, []);
});

test("every page and anchor that a message or comment names is there", () => {
  // Installation tests make up pages, and released fixtures name those of their time.
  // A template's links are checked in its page.
  const sources = files.filter(
    (file) => !/\.md$|^test\/(install|released\/fixtures)\/|^bench\/results\/templates\//.test(file),
  );
  const named = sources.flatMap((file) =>
    Array.from(readFileSync(join(root, file), "utf8").matchAll(NAMED_PAGE), ([link]) => ({ file, link })),
  );
  assert.ok(named.some(({ file }) => file.startsWith("packages/")));
  const dead = named.filter(({ link }) => !leadsSomewhere("README.md", link));
  assert.deepEqual(dead, []);
});

test("the README has at most 1,000 words", () => {
  const words = wordsIn("README.md");
  assert.ok(words <= 1000, `It has ${words} words.`);
});

test("the guides have at most 43,000 words", () => {
  const guides = files.filter((file) => /^docs\/(?!reference\/).*\.md$/.test(file));
  assert.ok(guides.includes("docs/signaling/turn.md"));
  const words = guides.reduce((sum, guide) => sum + wordsIn(guide), 0);
  assert.ok(words <= 43_000, `They have ${words} words. Move details for look-up to docs/reference.`);
});

test("headings have the anchors that GitHub gives them", () => {
  const text = "# `a.js`, [and](b.md) _more_\n\n```sh\n# no heading\n```\n\n## Twice\n\n## Twice\n";
  assert.deepEqual([...parsePage(text).anchors], ["ajs-and-more", "twice", "twice-1"]);
});

interface Page {
  /** Where its links lead, other sites aside. */
  readonly links: readonly string[];
  readonly anchors: ReadonlySet<string>;
  /** What it has in backticks, and in blocks of commands. */
  readonly code: readonly string[];
}

function wordsIn(file: string): number {
  return readFileSync(join(root, file), "utf8").match(/\S+/g)?.length ?? 0;
}

function readPage(file: string): Page {
  return parsePage(readFileSync(join(root, file), "utf8"));
}

function parsePage(text: string): Page {
  const code: string[] = [];
  const prose = text.replace(
    /^ *(`{3,})(.*)\n([\s\S]*?)^ *\1$/gm,
    (_, _fence, language: string, block: string) => {
      if (language === "sh") code.push(block);
      return "";
    },
  );
  const anchors = new Set<string>();
  for (const [, heading = ""] of prose.matchAll(/^#+ +(.+)$/gm)) {
    const anchor = anchorOf(heading);
    let unique = anchor;
    for (let count = 1; anchors.has(unique); count++) unique = `${anchor}-${count}`;
    anchors.add(unique);
  }
  const plain = prose.replace(/(`+)(.+?)\1/gs, (_, _ticks, inline: string) => {
    code.push(inline);
    return "";
  });
  const found = plain.matchAll(/\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]: *(\S+)|\b(?:src|href)="([^"]+)"/gm);
  const links = Array.from(
    found,
    ([, inline, reference, attribute]) => inline ?? reference ?? attribute ?? "",
  );
  return { links: links.filter((link) => !/^[a-z]+:/i.test(link)), anchors, code };
}

function anchorOf(heading: string): string {
  return heading
    .replace(/\[([^\]]*)\]\([^)]*\)/g, "$1")
    .replace(/\b_|_\b/g, "")
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\p{M}_ -]/gu, "")
    .replaceAll(" ", "-");
}

function leadsSomewhere(from: string, link: string): boolean {
  const [path = "", anchor] = link.split("#");
  const target = path === "" ? from : posix.join(posix.dirname(from), decodeURI(path)).replace(/\/$/, "");
  if (!paths.has(target)) return false;
  const page = pages.get(target);
  return anchor === undefined || page === undefined || page.anchors.has(anchor);
}

/** Patterns such as `packages/*` and `bench/NAME.ts` stand for many paths. */
function namedPaths(code: readonly string[]): string[] {
  const words = code.flatMap((text) => text.split(/\s+/));
  return words
    .filter((word) => /^(packages|docs|contributing|test|scripts|bench|demo)\/[\w@./-]+$/.test(word))
    .filter((word) => !/\/[A-Z]+\.(?!md$)/.test(word))
    .map((word) => word.replace(/\/$/, ""));
}

function isIgnored(path: string): boolean {
  return git("check-ignore", path, `${path}/`) !== "";
}

function withFolders(file: string): string[] {
  const folder = posix.dirname(file);
  return folder === "." ? [file, folder] : [file, ...withFolders(folder)];
}

function git(...args: readonly string[]): string {
  return spawnSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 2 ** 26 }).stdout;
}
