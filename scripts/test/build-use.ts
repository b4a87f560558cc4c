// Whether a file may use what `npm run build` writes. In doubt it does: a stale build would let a test pass unnoticed.

/** Every server imports it, but only a request for the status page reads from there. */
const SERVER_DIST = "packages/signaling/src/files/dist.ts";
const COMMENT_LINES = /^\s*(\/\/|\/\*|\*).*$/gm;
/** The tests' compiler resolves these to the sources. */
const SOURCE_IMPORTS = /^(import|export|\}).* from "@rivulet\/sdk\/(protocol|content)";$/gm;

const SIGNS = [
  /\bdist\b|\bpublic\/build\b/,
  /\/status(?![\w./-])/,
  // A bundler or Node resolves a package's name to its build.
  /@rivulet\//,
  // Another program may read any file.
  /"node:child_process"/,
];

/** `file`: its path from the root. What it imports is not considered. */
export function usesBuild(file: string, text: string) {
  const code = text.replace(COMMENT_LINES, "").replace(SOURCE_IMPORTS, "");
  if (file.startsWith("packages/")) return file !== SERVER_DIST && code.includes("../dist/");
  // These only find and install programs.
  if (file.startsWith("scripts/setup/")) return false;
  return SIGNS.some((sign) => sign.test(code));
}
