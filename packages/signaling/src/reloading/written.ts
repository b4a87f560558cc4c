import { savedText } from "@rivulet/sdk/protocol";
import { badOption } from "../config/option-names.ts";
import { COMMENT_KEY, parseMembers, readable } from "../config/sources.ts";
import type { JsonMember } from "../files/json.ts";

/** A member of an object, in a file or from a program. */
export interface Written {
  readonly name: string;
  readonly value: unknown;
  /** For messages: `in line 3 of policy.json`. */
  readonly where: string;
  readonly members: () => readonly Written[];
}

/** The members of the object in a JSON file. @throws RivuletError `bad-option` for anything else. */
export function membersOfFile(bytes: Uint8Array, path: string, example: string): Written[] {
  const text = readable(path, () => savedText(bytes));
  const members = parseMembers(text, path);
  if (!members) throw badOption(`${path} must hold a JSON object such as ${example}.`);
  const written = (member: JsonMember): Written => ({
    ...member,
    where: `in line ${member.line} of ${path}`,
    members: () => member.members.map(written),
  });
  return members.map(written);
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
