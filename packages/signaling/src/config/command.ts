import { assemble } from "./assemble.ts";
import { AS_FLAG, hasSecretFile } from "./option-names.ts";
import { OPTION_NAMES, type OptionName, rowOf, type SignalingOptions } from "./options.ts";
import {
  CONFIG_FLAG,
  CONFIG_VARIABLE,
  HIDDEN_SECRET,
  placeholderOf,
  type ReadFile,
  readConfigFile,
  readEnvironment,
  readFlags,
  readSecrets,
} from "./sources.ts";

/** What the command line asks for. */
type Command =
  | { readonly type: "run" | "print-config"; readonly options: SignalingOptions }
  | { readonly type: "help" | "version" };

interface CommandSources {
  /** Without the program's own name. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly readFile: ReadFile;
}

/**
 * Reads the command and its options: flags take precedence over variables, those over the configuration file.
 * @throws RivuletError `bad-option`, in one line that names the flag, the variable or the key.
 */
export function readCommand({ args, env, readFile }: CommandSources): Command {
  const flags = readFlags(args);
  if (flags.action === "help" || flags.action === "version") return { type: flags.action };
  const environment = readEnvironment(env);
  const configPath = flags.configPath ?? environment.configPath;
  const label = flags.configPath === undefined ? CONFIG_VARIABLE : CONFIG_FLAG;
  const file = configPath === undefined ? [] : readConfigFile(configPath, label, readFile);
  const sources = [file, environment.settings, flags.settings];
  const options = assemble(sources.map((settings) => readSecrets(settings, readFile)));
  return { type: flags.action, options };
}

/** The options as JSON that `--config` takes. Secrets are only shown to be set. */
export function printedConfig(options: SignalingOptions): string {
  const entries = OPTION_NAMES.map((name) => {
    const value = options[name];
    return [name, rowOf(name).kind === "secret" && value !== undefined ? HIDDEN_SECRET : value] as const;
  });
  return JSON.stringify(Object.fromEntries(entries), undefined, 2);
}

/** Columns of the flags. */
const FLAG_WIDTH = 36;
/** Columns in front of the descriptions. */
const INDENT = FLAG_WIDTH + 3;
/** A narrower column of words is no easier to read than lines that the terminal breaks. */
const MIN_HELP_WIDTH = 30;
const MAX_NOTES_WIDTH = 112;

export const NOTES =
  "Separate list values with commas or spaces, or repeat the flag. Every option also has an environment " +
  "variable, such as RIVULET_SIGNAL_MAX_ROOMS=500. Flags override variables, which override the config file. " +
  "Pass secrets as files, since local users can read command lines. " +
  "-p is short for --port, -c for --config, -h for --help, -V for --version.";

/** What `--help` prints for a terminal of this many columns. Without a terminal every flag has one line, for `grep`. */
export function helpText(columns = Number.POSITIVE_INFINITY): string {
  const lines = ([flag, help]: FlagHelp) => flagLines(flag, help, columns - INDENT);
  return [
    "Usage: rivulet-signal [options]",
    "",
    "The WebRTC signaling server for Rivulet. It never carries content.",
    ...OPTION_NAMES.flatMap((name) => {
      const { heading } = rowOf(name);
      return [...(heading === undefined ? [] : ["", `${heading}:`]), ...flagsOf(name).flatMap(lines)];
    }),
    "",
    "Other:",
    ...OTHER_FLAGS.flatMap(lines),
    "",
    ...wrapped(NOTES, Math.min(columns, MAX_NOTES_WIDTH)),
  ].join("\n");
}

type FlagHelp = readonly [flag: string, help: string];

export const OTHER_FLAGS: readonly FlagHelp[] = [
  ["--config FILE", "JSON with camelCase option names, comments allowed; also RIVULET_SIGNAL_CONFIG"],
  ["--print-config", "print the effective options as JSON, without secrets, and exit"],
  ["--version", "print the version"],
  ["--help", "print this help"],
];

function flagsOf(name: OptionName): FlagHelp[] {
  const row = rowOf(name);
  const flag = AS_FLAG.spell({ name });
  if (row.kind === "boolean")
    return [row.default ? [flag.replace("--", "--no-"), `do not ${row.help}`] : [flag, row.help]];
  const value = Array.isArray(row.default) ? row.default.join(", ") : (row.default ?? "");
  const own: FlagHelp = [`${flag} ${row.placeholder}`, value === "" ? row.help : `${row.help} (${value})`];
  if (!hasSecretFile(name)) return [own];
  const file = { name, isFile: true };
  return [own, [`${AS_FLAG.spell(file)} ${placeholderOf(file)}`, "the same, read from a file"]];
}

function flagLines(flag: string, help: string, width: number): string[] {
  const start = `  ${flag.padEnd(FLAG_WIDTH)} `;
  if (width === Number.POSITIVE_INFINITY || width < MIN_HELP_WIDTH) return [start + help];
  const indented = wrapped(help, width).map((line) => " ".repeat(INDENT) + line);
  // A flag that is wider than its column has a line to itself.
  if (flag.length > FLAG_WIDTH) return [`  ${flag}`, ...indented];
  const [first = "", ...others] = indented;
  return [start + first.slice(INDENT), ...others];
}

/** A word that is longer than `width` has a line to itself. */
function wrapped(text: string, width: number): string[] {
  return text.match(new RegExp(String.raw`(?=\S).{1,${Math.max(1, width)}}(?= |$)|\S+`, "g")) ?? [];
}
