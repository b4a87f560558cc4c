import type { RouteFile } from "../../content/routes.ts";

/*
 * Finds what a style sheet or a script may load, without running it. A wrong result costs only prefetched bytes, so
 * nothing is parsed exactly. Every repetition in these expressions is bounded, so that no file can stall the build.
 */

/** What a file refers to, as written in it. */
export interface References {
  /** URLs that are loaded with the file, relative to it. */
  readonly urls: readonly RouteFile[];
  /** Module specifiers, which an import map may resolve. */
  readonly imports: readonly string[];
  readonly lazyImports: readonly string[];
  /** Strings that look like a file's path, or end with a slash as a folder's does. Their base is not known. */
  readonly strings: readonly string[];
  readonly page?: {
    readonly base: string;
    readonly importMap: Readonly<Record<string, unknown>>;
    readonly hasLinks: boolean;
  };
}

const CSS_URL = /(?:\burl\(\s{0,9}["']?|@import\s{0,9}["'])([^"'()\s][^"'()\n]{0,500})["')]/gi;
const IMPORT = /\b(?:from|import)\s{0,9}["'`]([^"'`\s]{1,500})["'`]/g;
const LAZY_IMPORT = /\bimport\s{0,9}\(\s{0,9}["'`]([^"'`\s]{1,500})["'`]/g;
/** Also within markup in a string, and the start of a template. */
const STRING = /["'`]([^"'`\\<>{}()$\n]{2,300})(?=["'`\\]|\$\{)/g;
const MAX_PATH_LENGTH = 300;
const PATH = /[\w)-](\.\w{1,12}([?#]\S*)?|\/)$/;

export function styleReferences(css: string): References {
  return { urls: captures(css, CSS_URL).map((url) => url.trim()), imports: [], lazyImports: [], strings: [] };
}

/** Also for JSON, such as a glTF file. */
export function scriptReferences(code: string): References {
  const [imports, lazyImports] = [captures(code, IMPORT), captures(code, LAZY_IMPORT)];
  const isImport = new Set([...imports, ...lazyImports]);
  const strings = captures(code, STRING).filter((text) => looksLikePath(text) && !isImport.has(text));
  return { urls: [], imports, lazyImports, strings };
}

export function looksLikePath(text: string): boolean {
  return text.length <= MAX_PATH_LENGTH && PATH.test(text);
}

function captures(text: string, pattern: RegExp): string[] {
  return [...new Set(Array.from(text.matchAll(pattern), ([, found = ""]) => found))];
}
