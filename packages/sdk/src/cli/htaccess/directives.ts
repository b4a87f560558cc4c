import { attempt } from "../../base/attempt.ts";
import { lenientText } from "../../base/saved-text.ts";

/** A line of an `.htaccess`, or a section with its contents. */
export interface Directive {
  /** In lower case. That of a section begins with `<`. */
  readonly name: string;
  readonly args: readonly string[];
  readonly children: Directive[];
}

const ARGUMENT = /"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|(?:\\.|\S)+/g;
/** Stands for the server's version. */
const VERSION = "2.4.99";

/** The directives that apply to a GET request on Apache 2.4, with every module loaded. */
export function parseDirectives(bytes: Uint8Array): Directive[] {
  const text = lenientText(bytes);
  const top: Directive[] = [];
  const open = [top];
  for (const line of text.replace(/\\\r?\n/g, "").split(/[\r\n]+/)) {
    const trimmed = line.trim();
    if (trimmed === "" || trimmed.startsWith("#")) continue;
    if (trimmed.startsWith("</")) {
      open.pop();
      continue;
    }
    const isSection = trimmed.startsWith("<");
    const words = (isSection ? trimmed.replace(/>[^>]*$/, "") : trimmed).matchAll(ARGUMENT);
    const [name = "", ...args] = Array.from(words, ([word, double, single]) => double ?? single ?? word);
    const directive: Directive = { name: name.toLowerCase(), args, children: [] };
    const siblings = open.at(-1) ?? top;
    const applies = conditionOf(directive);
    if (applies === undefined) siblings.push(directive);
    if (isSection) open.push(applies ? siblings : directive.children);
  }
  return top;
}

/** Undefined unless it is a section whose condition is the same for every file. */
function conditionOf({ name, args }: Directive): boolean | undefined {
  const isNegated = args[0]?.startsWith("!") === true;
  if (name === "<limit") return args.includes("GET");
  if (name === "<limitexcept") return !args.includes("GET");
  if (name === "<ifdefine") return isNegated;
  if (["<ifmodule", "<ifdirective", "<ifsection", "<iffile"].includes(name)) return !isNegated;
  if (name !== "<ifversion") return undefined;
  const [, operator = "", version = ""] = /^!?([<>=~]*)(.*)/.exec(args.join("")) ?? [];
  const order = VERSION.localeCompare(version, "en", { numeric: true });
  const holds = /^[<>]/.test(operator)
    ? order > 0 === operator.startsWith(">")
    : attempt(() => parsePattern(version.replaceAll("/", "")).test(VERSION));
  return Boolean(holds) !== isNegated;
}

/**
 * Translates a Perl-compatible regular expression.
 * @throws SyntaxError for what JavaScript lacks.
 */
export function parsePattern(pattern: string, ignoresCase = false): RegExp {
  const source = pattern.replace(
    /\\.|\(\?i\)|\(\?P<|\(\?>|\[:\w+:\]|(?<=(?<!\\)[*+?}])\+/g,
    (token) => PCRE_TOKENS[token] ?? token,
  );
  return new RegExp(source, ignoresCase || pattern.includes("(?i)") ? "i" : "");
}

const PCRE_TOKENS: Readonly<Record<string, string>> = {
  "\\A": "^",
  "\\z": "$",
  "\\Z": "$",
  "(?i)": "",
  "(?P<": "(?<",
  "(?>": "(?:",
  // After a quantifier, it only forbids backtracking.
  "+": "",
  "[:alnum:]": "a-zA-Z0-9",
  "[:alpha:]": "a-zA-Z",
  "[:digit:]": "0-9",
  "[:lower:]": "a-z",
  "[:space:]": "\\s",
  "[:upper:]": "A-Z",
  "[:xdigit:]": "0-9a-fA-F",
};
