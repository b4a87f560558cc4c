import { meantName, POLICY_MODES } from "@rivulet/sdk/protocol";
import type { SitePolicies } from "../../api.ts";
import { shown } from "../../config/option-kinds.ts";
import { badOption } from "../../config/option-names.ts";
import { pageOrigin } from "../../config/page-origin.ts";
import { SWITCH_WORDS } from "../../config/sources.ts";
import { byName, isAlike, isObject, membersOfFile, numberOf, type Written } from "../../config/written.ts";
import { ALL_SITES, type PolicyFields } from "./policy-table.ts";

const EXAMPLE = `{ "*": { "mode": "off" } }`;

/** @throws RivuletError `bad-option`, naming the line and the field. */
export function readPolicyFile(bytes: Uint8Array, path: string): SitePolicies {
  return readSites(membersOfFile(bytes, path, EXAMPLE));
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
const FIELDS: { readonly [Name in keyof PolicyFields]: Field<PolicyFields[Name]> } = {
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
      const count = numberOf(value);
      return Number.isSafeInteger(count) && count >= 0 ? count : undefined;
    },
    takes: "an integer, 0 or more",
  },
};

const FIELD_NAMES = Object.keys(FIELDS).filter((name): name is keyof PolicyFields => name in FIELDS);

function readPolicy({ name: site, value, where, members }: Written): Partial<PolicyFields> {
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

function fieldNamed({ name, where }: Written): keyof PolicyFields {
  const field = fieldOf(name);
  if (field) return field;
  const mode = POLICY_MODES.find((known) => isAlike(known, name));
  const meant = mode ? `"mode": "${mode}"` : meantName(name, FIELD_NAMES);
  const hint = meant ? `did you mean ${meant}?` : `the fields are ${FIELD_NAMES.join(", ")}.`;
  throw badOption(`There is no policy field ${shown(name)}, ${where}; ${hint}`);
}

function fieldOf(name: string): keyof PolicyFields | undefined {
  return FIELD_NAMES.find((known) => isAlike(known, name));
}
