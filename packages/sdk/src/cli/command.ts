import type { Writable } from "node:stream";
import { type ParseArgsConfig, parseArgs } from "node:util";
import type { RivuletError } from "../base/errors.ts";
import { meantName } from "../base/names.ts";
import { badOption } from "../platform/option-rules.ts";
import { parseUrl } from "../platform/urls.ts";

/** One subcommand of `rivulet`. */
export interface Command<Table> {
  /** One line for the list of commands. */
  readonly summary: string;
  /** What `rivulet COMMAND --help` prints. */
  readonly usage: string;
  readonly options: Table;
  /**
   * Resolves with the exit code; without one it is 0.
   * @throws RivuletError `bad-option` for wrong arguments (exit code 2), another code for a failure (exit code 1).
   */
  run(call: Call<Table>): Promise<void> | Promise<number>;
}

export interface Call<Table> {
  readonly values: Values<Table>;
  readonly positionals: readonly string[];
  readonly terminal: Terminal;
}

/** Where a command writes: its results to stdout, and messages for the user to stderr. */
export interface Terminal {
  readonly stdout: Writable;
  readonly stderr: Writable & { readonly isTTY?: boolean };
}

/** Each option's help, by its syntax: `json` is a switch, `out DIR` takes a value, and `ice URL...` is repeatable. */
type Options = Readonly<Record<string, string>>;
type NameOf<Syntax> = Syntax extends `${infer Name} ${string}` ? Name : Syntax;
type ValueOf<Syntax> = Syntax extends `${string}...`
  ? string[]
  : Syntax extends `${string} ${string}`
    ? string
    : boolean;

/** What was given for these options. */
export type Values<Table> = { [Syntax in keyof Table as NameOf<Syntax>]?: ValueOf<Syntax> };

export function describeOptions(table: Options, last: Options = { help: "print this help" }): string {
  const indent = " ".repeat(20);
  const rows = Object.entries({ ...table, ...last }).map(([syntax, help]) => {
    const head = `  --${syntax.replace("...", "")}`;
    const start = head.length < indent.length ? head.padEnd(indent.length) : `${head}\n${indent}`;
    return start + help.replace(/\n */g, `\n${indent}`);
  });
  return rows.join("\n");
}

/**
 * Reads a command's arguments: GNU-style options, and the rest as `positionals`.
 * @throws RivuletError `bad-option`, with the nearest known name for a mistyped one.
 */
export function readArguments(args: readonly string[], table: Options): Omit<Call<object>, "terminal"> {
  const options: ParseArgsConfig["options"] = { help: { type: "boolean", short: "h" } };
  for (const [name = "", value = ""] of Object.keys(table).map((syntax) => syntax.split(" ")))
    options[name] = { type: value ? "string" : "boolean", multiple: value.endsWith("...") };
  const config = { args: [...args], options, allowPositionals: true };
  const { tokens, values, positionals } = parseArgs({ ...config, strict: false, tokens: true });
  for (const token of tokens) {
    if (token.kind !== "option") continue;
    const option = Object.hasOwn(options, token.name) && options[token.name];
    // `parseArgs` splits `-out` into three options, but the message names what was typed.
    if (!option) throw unknownOption(args[token.index] ?? token.rawName, Object.keys(options));
    // In `--out --base x`, the value of --out was forgotten; it is not a file named "--base".
    const isForgotten = !token.inlineValue && token.value?.startsWith("-") === true;
    if (option.type === "string" && (!token.value || isForgotten)) {
      throw badOption(`${token.rawName} needs a value.`);
    }
    if (option.type === "boolean" && token.value !== undefined) {
      throw badOption(`${token.rawName} takes no value.`);
    }
  }
  return { values, positionals };
}

/** @throws RivuletError `bad-option` for a second argument. */
export function onlyOne([first, surplus]: readonly string[], what: string): string | undefined {
  if (surplus !== undefined) throw badOption(`Unexpected argument "${surplus}": pass only one ${what}.`);
  return first;
}

/** @throws RivuletError `bad-option`. */
export function parseHttpUrl(text: string, flag: string, example: string): URL {
  const url = parseUrl(text, "");
  if (url && /^https?:$/.test(url.protocol)) return url;
  throw badOption(`${flag} must be an absolute URL such as ${example}, not "${text}".`);
}

function unknownOption(given: string, known: readonly string[]): RivuletError {
  // What follows the equals sign may be a password.
  const [name = ""] = given.split("=", 1);
  const meant = meantName(name.replace(/^-+/, ""), known);
  const hint = meant === undefined ? "--help lists the options." : `Did you mean --${meant}?`;
  return badOption(`Unknown option ${name}. ${hint}`);
}
