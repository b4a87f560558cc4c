import { COMMANDS } from "#sdk/cli/command-line.ts";
import { AS_FLAG, hasSecretFile } from "#signaling/config/option-names.ts";
import { OPTION_NAMES, type OptionName, rowOf } from "#signaling/config/options.ts";
import { amount, code, item, sentence } from "./markdown.ts";

const NETWORK_FLAGS = /^ {2}--signal .*\n(?: {2}.*\n)*? {2}--upload-rate .*\n/m;

export async function commandPage(): Promise<string[]> {
  const commands = await Promise.all(
    Array.from(COMMANDS, async ([name, load]) => ({ name, usage: (await load()).usage })),
  );
  const [shared = ""] = commands.flatMap(({ usage }) => NETWORK_FLAGS.exec(usage) ?? []);
  const networked = commands.filter(({ usage }) => usage.includes(shared));
  return [
    "# Flags of `rivulet`",
    "`rivulet COMMAND --help` and [the guide](../cli.md) say more.",
    ...commands.flatMap(({ name, usage }) => [
      `## rivulet ${name}`,
      code(/rivulet[^[\n]*(\[LINK])?/.exec(usage)?.[0].trim() ?? name),
      ...flagsIn(usage.replace(shared, "")),
    ]),
    "## Network options",
    `For ${networked.map(({ name }) => code(name)).join(", ")}.`,
    ...flagsIn(shared),
  ];
}

function flagsIn(usage: string): string[] {
  const rows = usage.matchAll(/^ {2}(--(?!help)\S+(?: [A-Z[]\S*)?)\s+(.*(?:\n {3}.*)*)/gm);
  return Array.from(rows, ([, flag = "", help = ""]) =>
    item(code(flag), withCode(sentence(help.replace(/\s+/g, " ")))),
  );
}

const NOTES =
  "Separate list values with commas or spaces, or repeat the flag. Every option also has an environment " +
  "variable, such as RIVULET_SIGNAL_MAX_ROOMS=500. Flags override variables, which override the config file. " +
  "Pass secrets as files, since local users can read command lines. " +
  "-p is short for --port, -c for --config, -h for --help, -V for --version.";

const OTHER_FLAGS: readonly (readonly [flag: string, help: string])[] = [
  ["--config FILE", "JSON with camelCase option names, comments allowed; also RIVULET_SIGNAL_CONFIG"],
  ["--print-config", "print the effective options as JSON, without secrets, and exit"],
  ["--version", "print the version"],
  ["--help", "print the flags that the guides use"],
];

export function serverPage(): string[] {
  return [
    "# Flags of `rivulet-signal`",
    withCode(NOTES),
    "`startSignalingServer` and the config file take camelCase names. Paths are relative to the working directory. An unknown name or an invalid value exits with code 2. Defaults are in parentheses.",
    ...OTHER_FLAGS.map(([flag, help]) => item(code(flag), withCode(sentence(help)))),
    ...OPTION_NAMES.flatMap((name) => {
      const { heading } = rowOf(name);
      return [heading ? `## ${heading}` : "", serverFlag(name)];
    }),
  ];
}

function serverFlag(name: OptionName): string {
  const row = rowOf(name);
  const flag = AS_FLAG.spell({ name });
  const help = withCode(row.help);
  if (row.kind === "boolean")
    return row.default
      ? item(code(flag.replace("--", "--no-")), `Do not ${help}.`)
      : item(code(flag), sentence(help));
  const value =
    typeof row.default === "number"
      ? amount(row.default, row.placeholder === "BYTES")
      : String(row.default ?? "");
  const names = [value ? `${code(flag)} (${value})` : code(`${flag} ${row.placeholder}`)];
  if (hasSecretFile(name)) names.push(code(AS_FLAG.spell({ name, isFile: true })));
  if (row.flag) names.push(`option ${code(name)}`);
  return item(names.join(", "), sentence(help));
}

function withCode(help: string): string {
  return help.replace(/`.*?`|(?<![\w-])(--?[a-zV][\w-]*|RIVULET_[\w=]+|\*+)/g, (all, name) =>
    name ? code(name) : all,
  );
}
