import type { Writable } from "node:stream";
import { type ParseArgsConfig, parseArgs } from "node:util";
import { RivuletError } from "../base/errors.ts";
import { meantName } from "../base/names.ts";

/** One subcommand of `rivulet`. */
export interface Command {
  /** One line for the list of commands. */
  readonly summary: string;
  /** What `rivulet COMMAND --help` prints. */
  readonly usage: string;
  /**
   * Resolves with the exit code; without one it is 0.
   * @throws RivuletError `bad-option` for wrong arguments (exit code 2), another code for a failure (exit code 1).
   */
  run(args: readonly string[], terminal: Terminal): Promise<void> | Promise<number>;
}

/** Where a command writes: its results to stdout, and messages for the user to stderr. */
export interface Terminal {
  readonly stdout: Writable;
  readonly stderr: Writable & { readonly isTTY?: boolean };
}

type OptionsConfig = NonNullable<ParseArgsConfig["options"]>;

/**
 * Reads a command's arguments: GNU-style options, and the rest as `positionals`.
 * @throws RivuletError `bad-option`, with the nearest known name for a mistyped one.
 */
export function readArguments<const Options extends OptionsConfig>(
  args: readonly string[],
  options: Options,
): { values: ReturnType<typeof parseStrictly<Options>>["values"]; positionals: string[] } {
  const { tokens } = parseArgs({
    args: [...args],
    options,
    strict: false,
    allowPositionals: true,
    tokens: true,
  });
  for (const token of tokens) {
    if (token.kind !== "option") continue;
    const option = options[token.name];
    // `parseArgs` splits `-out` into three options, but the message names what was typed.
    if (!option) throw unknownOption(args[token.index] ?? token.rawName, Object.keys(options));
    // In `--out --base x`, the value of --out was forgotten; it is not a file named "--base".
    const isForgotten = !token.inlineValue && token.value?.startsWith("-") === true;
    if (option.type === "string" && (token.value === undefined || token.value === "" || isForgotten)) {
      throw new RivuletError("bad-option", `${token.rawName} needs a value.`);
    }
    if (option.type === "boolean" && token.value !== undefined) {
      throw new RivuletError("bad-option", `${token.rawName} takes no value.`);
    }
  }
  return parseStrictly(args, options);
}

function parseStrictly<const Options extends OptionsConfig>(args: readonly string[], options: Options) {
  return parseArgs({ args: [...args], options, strict: true, allowPositionals: true });
}

function unknownOption(given: string, known: readonly string[]): RivuletError {
  // What follows the equals sign may be a password.
  const [name = ""] = given.split("=", 1);
  const meant = meantName(name.replace(/^-+/, ""), known);
  const hint = meant === undefined ? "--help lists the options." : `Did you mean --${meant}?`;
  return new RivuletError("bad-option", `Unknown option ${name}. ${hint}`);
}
