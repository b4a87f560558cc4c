import { readFileSync } from "node:fs";
import { badOption } from "../../../config/option-names.ts";

/** The values of one section. Those that are indented below an empty `s3 =` are named `s3.NAME`. */
export type AwsSection = ReadonlyMap<string, string>;

/**
 * Reads a config or credentials file of the AWS command line. Undefined if there is none.
 * @throws RivuletError `bad-option` for one that cannot be read: it may name the endpoint.
 */
export function readAwsFile(path: string | undefined): string | undefined {
  try {
    return path === undefined ? undefined : readFileSync(path, "utf8");
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    throw badOption(
      `${path} cannot be read (${code}). Allow the server to read it, or set AWS_ENDPOINT_URL.`,
    );
  }
}

/**
 * The sections of an INI file, by their headings without quotes.
 * @throws RivuletError `bad-option` for a line that is no heading, setting or comment. It quotes nothing, which may be a secret.
 */
export function awsSections(text: string, path: string | undefined): Map<string, AwsSection> {
  const sections = new Map<string, Map<string, string>>();
  let values: Map<string, string> | undefined;
  let parent: { readonly name: string; readonly depth: number } | undefined;
  for (const [at, line] of text.split(/\r\n?|\n/).entries()) {
    if (/^\s*([#;]|$)/.test(line)) continue;
    const heading = /^\s*\[([^\]]*)\]/.exec(line)?.[1]?.replace(/["']/g, "").trim().replace(/\s+/g, " ");
    if (heading !== undefined) {
      [values, parent] = [sections.get(heading) ?? new Map(), undefined];
      sections.set(heading, values);
      continue;
    }
    const [, indent = "", given, rest = ""] = /^(\s*)([\w.-]+)\s*[=:](.*)$/.exec(line) ?? [];
    // AWS's tools read an indented line as more of the value before it.
    if (values && given === undefined && /^[ \t]/.test(line)) continue;
    if (!values || given === undefined)
      throw badOption(`Line ${at + 1} of ${path} must be a [section] or a NAME = VALUE below one, in UTF-8.`);
    const [name, value] = [given.toLowerCase(), rest.trim()];
    if (parent && indent.length <= parent.depth) parent = undefined;
    if (value) values.set(parent ? `${parent.name}.${name}` : name, value);
    else parent ??= { name, depth: indent.length };
  }
  return sections;
}
