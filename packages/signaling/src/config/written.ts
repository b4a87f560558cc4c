import { savedText } from "@rivulet/sdk/protocol";
import { type JsonMember, readSavedJson, type SavedJson } from "../files/json.ts";
import { withoutLogin } from "./option-kinds.ts";
import { badOption } from "./option-names.ts";

/** Keys that editors and people use for comments, as JSON has none. */
const COMMENT_KEY = /^(\/\/|#|\$schema$|[$_]comment)/i;

/** A member of an object, in a file or from a program. */
export interface Written {
  readonly name: string;
  readonly value: unknown;
  /** For messages: `in line 3 of policy.json`. */
  readonly where: string;
  readonly members: () => readonly Written[];
}

/** The members of the object in any file of settings. @throws RivuletError `bad-option` for anything else. */
export function membersOfFile(bytes: Uint8Array, path: string, example: string): Written[] {
  const text = readable(path, () => savedText(bytes));
  const members = parseMembers(text, path);
  if (!members) throw badOption(`${path} must hold a JSON object such as ${example}.`);
  const written = (member: JsonMember): Written => ({
    ...member,
    where: `in line ${member.line} of ${path}`,
    members: () => member.members.map(written),
  });
  return members.filter(({ name }) => !COMMENT_KEY.test(name)).map(written);
}

function parseMembers(text: string, path: string): SavedJson["members"] {
  try {
    return readSavedJson(text).members;
  } catch (error) {
    throw error instanceof SyntaxError ? badOption(`${path} is not JSON ${error.message}.`) : error;
  }
}

export function readable<Value>(label: string, read: () => Value): Value {
  try {
    return read();
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw badOption(`${label} cannot be read: ${withoutLogin(why)}.`, { cause });
  }
}

/** A repeated name is an error: if the last one counted, an `off` added above it would silently do nothing. */
export function byName<Name extends string>(
  members: readonly Written[],
  nameOf: (member: Written) => Name,
): Map<Name, Written> {
  const found = new Map<Name, Written>();
  for (const member of members) {
    if (COMMENT_KEY.test(member.name)) continue;
    const name = nameOf(member);
    if (found.has(name)) throw badOption(`${name} appears a second time ${member.where}; keep one.`);
    found.set(name, member);
  }
  return found;
}

/** `min-viewers` and `MIN_VIEWERS` are `minViewers`; `dryRun` is `dry-run`. */
export function isAlike(a: string, b: string): boolean {
  const lettersOf = (text: string) => text.toLowerCase().replace(/[\s_-]/g, "");
  return lettersOf(a) === lettersOf(b);
}

/** A `Map` or a promise has no entries, and would lift every restriction. */
export function isObject(value: unknown): value is object {
  return Object.prototype.toString.call(value) === "[object Object]";
}

/** NaN for anything but a number, or a string in which `written` finds one. */
export function numberOf(value: unknown, written = /^(\d+)$/): number {
  if (typeof value === "number") return value;
  return typeof value === "string" ? Number(written.exec(value.trim())?.[1]) : Number.NaN;
}
