/**
 * Matches paths with forward slashes against globs: `*` and `?` stay within a name, `**` crosses folders, and a
 * pattern without a slash matches a name in any folder. Callers skip everything in a folder that matches.
 */
export function globMatcher(globs: readonly string[]): (path: string) => boolean {
  const patterns = globs.map((glob) => {
    const anchored = glob.replace(/^\.?\//, "").replace(/\/$/, "");
    const prefix = glob.replace(/\/$/, "").includes("/") ? "" : "(?:.*/)?";
    return new RegExp(`^${prefix}${toPattern(anchored)}$`, "su");
  });
  return (path) => patterns.some((pattern) => pattern.test(path));
}

const WILDCARDS: Readonly<Record<string, string>> = {
  "**/": "(?:.*/)?",
  "**": ".*",
  "*": "[^/]*",
  "?": "[^/]",
};

function toPattern(glob: string): string {
  return glob.replace(/\*\*\/|\*\*|[*?\\^$.()+|{}[\]/]/g, (token) => WILDCARDS[token] ?? `\\${token}`);
}
