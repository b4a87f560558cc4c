import { parseArgs } from "node:util";
import { savedText } from "@rivulet/sdk/protocol";
import type { Setting } from "./assemble.ts";
import { withoutLogin } from "./option-kinds.ts";
import {
  AS_FILE_KEY,
  AS_FLAG,
  AS_KEY,
  AS_VARIABLE,
  badOption,
  flagsOf,
  type Spelling,
  type Target,
  targetOf,
  targets,
  VARIABLE_PREFIX,
} from "./option-names.ts";
import { type OptionName, rowOf } from "./options.ts";
import { isObject, membersOfFile, readable } from "./written.ts";

/** A setting as its source has it: with `isFile`, the value is the path of the file that holds the secret. */
type WrittenSetting = Setting & Target;

/** What a command line asks for. */
type Action = "run" | "print-config" | "help" | "version";

interface Flags {
  readonly action: Action;
  readonly settings: readonly WrittenSetting[];
  readonly configPath: string | undefined;
}

export const CONFIG_FLAG = "--config";
const OTHER_FLAGS = [CONFIG_FLAG, "--print-config", "--version", "--help"];

/** @throws RivuletError `bad-option`, in one line that names the flag. */
export function readFlags(args: readonly string[]): Flags {
  const tokens = tokensOf(args);
  const information = tokens.map(informationIn).find((each) => each !== undefined);
  if (information) return { action: information, settings: [], configPath: undefined };
  const given = new Map<string, { readonly target: Target; readonly texts: string[] }>();
  let action: Action = "run";
  let configPath: string | undefined;
  let previous: Target | undefined;
  for (const token of tokens) {
    if (token.kind === "option-terminator") continue;
    if (token.kind === "positional") throw strayArgument(token.value, previous);
    if (token.name === "print-config") {
      action = "print-config";
      continue;
    }
    const long = SHORT_FLAGS.get(token.rawName);
    const rawName = long ?? token.rawName;
    // Another flag is no value: the value was forgotten.
    const next = token.inlineValue || !token.value?.startsWith("--") ? token.value : undefined;
    // `-p=9000` means the same as `-p9000`.
    const value = long && token.inlineValue ? next?.replace(/^=/, "") : next;
    if (rawName === CONFIG_FLAG) {
      if (!value) throw badOption(`${CONFIG_FLAG} needs a value: ${CONFIG_FLAG} FILE.`);
      configPath = value;
      continue;
    }
    const { flag, target, isNegated } = readFlagName(rawName);
    previous = target;
    const text = isSwitch(target) ? switchText(flag, token.value, isNegated) : value;
    if (!text) throw badOption(`${flag} needs a value: ${flag} ${placeholderOf(target)}.`);
    given.getOrInsertComputed(AS_FLAG.spell(target), () => ({ target, texts: [] })).texts.push(text);
  }
  const settings = [...given].map(
    ([label, { target, texts }]): WrittenSetting => ({
      ...target,
      label,
      spelling: AS_FLAG,
      // Of a flag that is given twice the last one counts, unless it is a list.
      value: target.isFile ? texts.at(-1) : fromTexts(target.name, texts),
    }),
  );
  return { action, settings, configPath };
}

/** The short flags of other servers. */
const SHORT_FLAGS: ReadonlyMap<string, string> = new Map([
  ["-p", "--port"],
  ["-c", CONFIG_FLAG],
]);

function tokensOf(args: readonly string[]) {
  // What is not declared is a switch.
  const options: Record<string, { type: "string"; short?: string }> = {};
  for (const target of targets())
    if (!isSwitch(target)) for (const flag of flagsOf(target)) options[flag.slice(2)] = { type: "string" };
  for (const [short, flag] of SHORT_FLAGS) options[flag.slice(2)] = { type: "string", short: short.slice(1) };
  // Not strict: Node's own message for a mistyped flag is long and does not say which one was meant.
  return parseArgs({ args: [...args], options, strict: false, tokens: true }).tokens;
}

const INFORMATION_FLAGS: ReadonlyMap<string | undefined, Action> = new Map([
  ["--help", "help"],
  ["-h", "help"],
  ["--version", "version"],
  ["-v", "version"],
  ["-V", "version"],
]);

/** `--help` works whatever comes before it: a mistake, or a flag that lacks its value. */
function informationIn(token: ReturnType<typeof tokensOf>[number]): Action | undefined {
  if (token.kind !== "option") return undefined;
  const lacksValue = !token.inlineValue && token.value?.startsWith("--") === true;
  return (
    INFORMATION_FLAGS.get(token.rawName) ?? (lacksValue ? INFORMATION_FLAGS.get(token.value) : undefined)
  );
}

function readFlagName(rawName: string): { flag: string; target: Target; isNegated: boolean } {
  const negations = targets()
    .filter(isSwitch)
    .map((target) => AS_FLAG.spell(target).replace("--", "--no-"));
  const isNegated = negations.includes(rawName);
  const flag = isNegated ? rawName.replace("--no-", "--") : rawName;
  const target = targetOf(flag, AS_FLAG, { otherNames: [...OTHER_FLAGS, ...negations] });
  return { flag, target, isNegated };
}

function switchText(flag: string, value: string | undefined, isNegated: boolean): string {
  if (value !== undefined)
    throw badOption(`${flag} takes no value; to disable it, use ${flag.replace("--", "--no-")}.`);
  return String(!isNegated);
}

function isSwitch({ name }: Target): boolean {
  return rowOf(name).kind === "boolean";
}

/** What stands for the value in the help; empty for a switch. */
function placeholderOf({ name, isFile }: Target): string {
  const row = rowOf(name);
  if (row.kind === "boolean") return "";
  return isFile ? "FILE" : row.placeholder;
}

/** An argument that belongs to no flag. After a secret it may be the rest of one that has a space in it. */
function strayArgument(value: string, previous: Target | undefined) {
  if (previous && rowOf(previous.name).kind === "secret" && !previous.isFile)
    return badOption(`Unexpected argument after ${AS_FLAG.spell(previous)}.`);
  const meant = /^\d+$/.test(value)
    ? `--port ${value}`
    : /\.jsonc?$/.test(value) && `${CONFIG_FLAG} ${value}`;
  const hint = meant ? `did you mean ${meant}?` : "options start with --.";
  return badOption(`There is no argument ${withoutLogin(value)}; ${hint}`);
}

export const CONFIG_VARIABLE = `${VARIABLE_PREFIX}CONFIG`;

/**
 * Reads the variables of this server; an empty one counts as not set.
 * @throws RivuletError `bad-option` for a variable with the server's prefix that does not exist.
 */
export function readEnvironment(env: Readonly<Record<string, string | undefined>>): {
  readonly settings: readonly WrittenSetting[];
  readonly configPath: string | undefined;
} {
  const settings = Object.entries(env).flatMap(([variable, text]): WrittenSetting[] => {
    if (!variable.startsWith(VARIABLE_PREFIX) || variable === CONFIG_VARIABLE) return [];
    if (isServiceLink(variable, text)) return [];
    const target = targetOf(variable, AS_VARIABLE, { otherNames: [CONFIG_VARIABLE] });
    if (text === undefined || text === "") return [];
    const value = target.isFile ? unquoted(text) : fromTexts(target.name, [text]);
    return [{ ...target, label: variable, spelling: AS_VARIABLE, value }];
  });
  return { settings, configPath: unquoted(env[CONFIG_VARIABLE] ?? "") || undefined };
}

const SERVICE_LINK = /_(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT_\d+_[A-Z]+(_(PROTO|PORT|ADDR))?)$/;

/** Kubernetes sets such variables in every container, here for a service whose name begins with `rivulet-signal`. */
function isServiceLink(variable: string, text: string | undefined): boolean {
  return SERVICE_LINK.test(variable) || (/_PORT$/.test(variable) && /^\w+:\/\//.test(text ?? ""));
}

/** What `--print-config` prints in place of a secret. */
export const HIDDEN_SECRET = "(secret)";

/** Reads a whole file; throws what the file system throws. */
export type ReadFile = (path: string) => Uint8Array;

/**
 * Reads a configuration file: a JSON object with the options' names as its keys.
 * @param label The flag or the variable that named the file.
 * @throws RivuletError `bad-option`. No message quotes the file: there may be secrets in it.
 */
export function readConfigFile(path: string, label: string, readFile: ReadFile): WrittenSetting[] {
  const spelling: Spelling = { ...AS_FILE_KEY, spell: (target) => `${AS_KEY.spell(target)} in ${path}` };
  const bytes = readable(label, () => readFile(path));
  const members = membersOfFile(bytes, path, `{ "port": 8787 }`);
  // Of two members with one name the last counts, as everywhere in JSON.
  const lasting = new Map(members.map((member) => [member.name, member]));
  return [...lasting.values()].map(({ name: key, value, where }): WrittenSetting => {
    const target = targetOf(key, AS_FILE_KEY, { where: `, ${where}` });
    const written = { ...target, label: `${key} ${where}`, spelling, value };
    checkFileText(written);
    return target.isFile ? written : { ...written, value: fromJson(target.name, value) };
  });
}

/** Refuses strings that are valid but cannot be meant. */
function checkFileText({ name, isFile, label, value }: WrittenSetting): void {
  if (value === HIDDEN_SECRET)
    throw badOption(`${label} is the placeholder that --print-config prints; replace it with the secret.`);
  // "C:\new\tls.pem" is a line break, "ew", a tab and "ls.pem".
  const mayBePath = isFile || ["path", "text"].includes(rowOf(name).kind);
  if (mayBePath && typeof value === "string" && /\p{Cc}/u.test(value))
    throw badOption(`${label} has an unescaped backslash; in JSON, double it or use a /.`);
}

/**
 * The settings of one source, with the secrets read from their files.
 * @throws RivuletError `bad-option` when a file cannot be read, or an option is given twice.
 */
export function readSecrets(settings: readonly WrittenSetting[], readFile: ReadFile): Setting[] {
  return settings.map((setting, index) => {
    const { isFile, ...given } = setting;
    const { label, value } = given;
    const twin = settings.slice(0, index).find(({ name }) => name === given.name);
    if (twin) throw badOption(`${twin.label} and ${label} are mutually exclusive: set only one.`);
    if (!isFile) return given;
    if (typeof value !== "string" || value === "") throw badOption(`${label} takes a path.`);
    return { ...given, value: readSecret(given, value, readFile) };
  });
}

function readSecret({ name, label, spelling }: Setting, path: string, readFile: ReadFile): string {
  const bytes = readable(label, () => readFile(path));
  const text = readable(label, () => savedText(bytes));
  // As coturn and HTTP clients read theirs.
  if (name !== "tokenSecret") return text.trim();
  if (/-----BEGIN ([A-Z]+ )*(PUBLIC KEY|CERTIFICATE)-/.test(text))
    throw badOption(
      `${label} is a public key, so anyone could sign tokens with it; pass public keys as a JWKS with ${spelling.spell({ name: "tokenJwks" })}.`,
    );
  // The program that signs tokens may use the bytes of the same file: then no token would fit, and nothing would say why.
  if (!Buffer.from(text).equals(bytes))
    throw badOption(
      `${label} is UTF-16 or has a byte order mark, which other programs read as part of the secret; save it as plain UTF-8.`,
    );
  // Editors end a file with a line feed. Spaces before it may belong to the secret.
  return text.replace(/[\r\n]\s*$/, "");
}

/**
 * Turns the strings of a command line or a variable into the option's type. A string that does not fit stays as it is, so
 * that the check of the option can quote it.
 */
function fromTexts(name: OptionName, texts: readonly string[]): unknown {
  const last = texts.at(-1) ?? "";
  const row = rowOf(name);
  switch (row.kind) {
    case "number": {
      const bare = unquoted(last);
      return /^\d+$/.test(bare) ? Number(bare) : last;
    }
    case "boolean":
      return SWITCH_WORDS.get(unquoted(last).toLowerCase()) ?? last;
    case "list": {
      const separator = row.hasSpaces ? /[\s,]+(?=["']?https?:\/\/)/i : row.hasCommas ? /\s+/ : /[\s,]+/;
      const entries = texts
        .flatMap((text) => unquoted(text).split(separator))
        .map(unquoted)
        .filter((entry) => entry !== "");
      // An empty list would let everybody in where the option is a list of those who may come in.
      return entries.length > 0 ? entries : last;
    }
    case "text":
    case "path":
      return unquoted(last);
    case "secret":
      return last;
    default:
      return row satisfies never;
  }
}

export const SWITCH_WORDS: ReadonlyMap<string, boolean> = new Map([
  ...["true", "1", "yes", "on"].map((word) => [word, true] as const),
  ...["false", "0", "no", "off"].map((word) => [word, false] as const),
]);

/** Docker passes on the quotes of a file of variables, and the carriage returns of Windows. */
function unquoted(text: string): string {
  const bare = text.trim();
  return /^(["']).*\1$/.exec(bare)?.[0].slice(1, -1) ?? bare;
}

/** Turns a value of a JSON file into the option's type: a string means the same there as on a command line. */
function fromJson(name: OptionName, value: unknown): unknown {
  const { kind } = rowOf(name);
  if (name === "manifestCredentials" && isObject(value)) return JSON.stringify(value);
  if (kind === "secret") return value;
  if (kind === "text" || kind === "path") return typeof value === "string" ? value.trim() : value;
  const texts = Array.isArray(value) && kind === "list" ? value : [value];
  const isText = texts.every(
    (text) => typeof text === "string" || (kind === "list" && Number.isInteger(text)),
  );
  return isText && texts.length > 0 ? fromTexts(name, texts.map(String)) : value;
}
