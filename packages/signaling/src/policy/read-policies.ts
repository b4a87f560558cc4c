import { meantName, POLICY_MODES, type SitePolicy, savedText } from "@rivulet/sdk/protocol";
import { shown } from "../config/option-kinds.ts";
import { badOption } from "../config/option-names.ts";
import { pageOrigin } from "../config/page-origin.ts";
import { COMMENT_KEY, parseJson, readable, SWITCH_WORDS } from "../config/sources.ts";
import type { JsonMember } from "../files/json.ts";
import { ALL_SITES, type SitePolicies } from "./policy-table.ts";

/** A member of an object, in a file or from a program. */
interface Written {
  readonly name: string;
  readonly value: unknown;
  /** For messages: `in line 3 of policy.json`. */
  readonly where: string;
  readonly members: () => readonly Written[];
}

const EXAMPLE = `{ "*": { "mode": "off" } }`;

/** @throws RivuletError `bad-option`, naming the line and the field. */
export function readPolicyFile(bytes: Uint8Array, path: string): SitePolicies {
  const { value, members } = parseJson(
    readable(path, () => savedText(bytes)),
    path,
  );
  if (!isObject(value)) throw badOption(`${path} must hold a JSON object such as ${EXAMPLE}.`);
  const written = (member: JsonMember): Written => ({
    ...member,
    where: `in line ${member.line} of ${path}`,
    members: () => member.members.map(written),
  });
  return readSites(members.map(written));
}

/** Checks the policies of a program that embeds the server. @throws RivuletError `bad-option`, naming the field. */
export function checkPolicies(given: unknown): SitePolicies {
  if (!isObject(given)) throw badOption(`setPolicies takes a plain object such as ${EXAMPLE}.`);
  const membersOf = (object: object): Written[] =>
    Object.entries(object)
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => ({ name, value, where: "in setPolicies", members: () => membersOf(value) }));
  return readSites(membersOf(given));
}

function readSites(members: readonly Written[]): SitePolicies {
  return Object.fromEntries(
    [...byName(members, siteNamed)].map(([site, entry]) => [site, readPolicy(entry)]),
  );
}

/** A repeated name is an error: if the last one counted, an `off` added above it would silently do nothing. */
function byName<Name extends string>(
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

function siteNamed({ name, where }: Written): string {
  const text = name.trim();
  const site = text === ALL_SITES ? text : pageOrigin(text);
  if (site !== undefined) return site;
  throw badOption(`${shown(name)} ${where} is not a site; ${siteHint(text)}`);
}

function siteHint(text: string): string {
  if (fieldOf(text)) return `put fields inside a site, as in ${EXAMPLE}.`;
  const url = text.includes("://") ? text : `${text.startsWith("localhost") ? "http" : "https"}://${text}`;
  const meant = /[.:]|^localhost$/.test(text) && URL.canParse(url) && pageOrigin(new URL(url).origin);
  return meant
    ? `did you mean ${meant}?`
    : "the keys are origins such as https://www.example or https://*.example, or * for all sites.";
}

interface Field<Value> {
  /** Undefined for a value that the field does not take. */
  readonly read: (value: unknown) => Value | undefined;
  readonly takes: string;
}

const PERCENT: Field<number> = {
  read: (value) => {
    const percent = numberOf(value, /^(\d+(?:\.\d+)?)\s*%?$/);
    return percent >= 0 && percent <= 100 ? percent : undefined;
  },
  takes: "a number from 0 to 100",
};

/** As in the configuration file, a string means what it says: `"50"`, `"50%"`, `"false"`. */
const FIELDS: { readonly [Name in keyof SitePolicy]: Field<SitePolicy[Name]> } = {
  mode: {
    read: (value) => POLICY_MODES.find((mode) => typeof value === "string" && isAlike(mode, value)),
    takes: `"on", "dry-run" or "off"`,
  },
  sharePercent: PERCENT,
  controlPercent: PERCENT,
  uploads: {
    read: (value) =>
      typeof value === "object" ? undefined : SWITCH_WORDS.get(`${value}`.trim().toLowerCase()),
    takes: "true or false",
  },
  minViewers: {
    read: (value) => {
      const count = numberOf(value, /^(\d+)$/);
      return Number.isSafeInteger(count) && count >= 0 ? count : undefined;
    },
    takes: "an integer, 0 or more",
  },
};

const FIELD_NAMES = Object.keys(FIELDS).filter((name): name is keyof SitePolicy => name in FIELDS);

function readPolicy({ name: site, value, where, members }: Written): Partial<SitePolicy> {
  if (!isObject(value))
    throw badOption(`${site} ${where} takes an object such as { "mode": "off" }, not ${shown(value)}.`);
  const fields = [...byName(members(), fieldNamed)].map(([name, field]) => {
    const { read, takes } = FIELDS[name];
    const checked = read(field.value);
    if (checked !== undefined) return [name, checked];
    throw badOption(`${name} of ${site} ${field.where} must be ${takes}, not ${shown(field.value)}.`);
  });
  return Object.fromEntries(fields);
}

function fieldNamed({ name, where }: Written): keyof SitePolicy {
  const field = fieldOf(name);
  if (field) return field;
  const mode = POLICY_MODES.find((known) => isAlike(known, name));
  const meant = mode ? `"mode": "${mode}"` : meantName(name, FIELD_NAMES);
  const hint = meant ? `did you mean ${meant}?` : `the fields are ${FIELD_NAMES.join(", ")}.`;
  throw badOption(`There is no policy field ${shown(name)}, ${where}; ${hint}`);
}

function fieldOf(name: string): keyof SitePolicy | undefined {
  return FIELD_NAMES.find((known) => isAlike(known, name));
}

/** `min-viewers` and `MIN_VIEWERS` are `minViewers`; `dryRun` is `dry-run`. */
function isAlike(a: string, b: string): boolean {
  const lettersOf = (text: string) => text.toLowerCase().replace(/[\s_-]/g, "");
  return lettersOf(a) === lettersOf(b);
}

/** NaN for anything but a number, or a string in which `written` finds one. */
function numberOf(value: unknown, written: RegExp): number {
  if (typeof value === "number") return value;
  return typeof value === "string" ? Number(written.exec(value.trim())?.[1]) : Number.NaN;
}

/** A `Map` or a promise has no entries, and would lift every restriction. */
function isObject(value: unknown): value is object {
  return Object.prototype.toString.call(value) === "[object Object]";
}
