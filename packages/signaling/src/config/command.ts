import { assemble } from "./assemble.ts";
import { OPTION_NAMES, rowOf, type SignalingOptions } from "./options.ts";
import {
  CONFIG_FLAG,
  CONFIG_VARIABLE,
  HIDDEN_SECRET,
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
