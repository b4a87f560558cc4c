/*
 * An entry of the API reference is a heading that ends in code, or a list item that starts with code. The items under the
 * heading of an interface or a class are its members. A small type lists them in one item: `Name { a; b?: string }`.
 * An entry may leave out its type or a parameter's, or shorten it with `…`. What it does say has to be exact.
 */
import assert from "node:assert/strict";
import { posix } from "node:path";
import { test } from "node:test";
import * as content from "@rivulet/sdk/content";
import * as protocol from "@rivulet/sdk/protocol";
import { globMatcher } from "#sdk/base/glob.ts";
import { read, rowsOf, sectionsOf } from "./pages.ts";
import { type Declared, type PublicTypes, publicTypesOf } from "./public-types.ts";

const INDEX = "docs/api.md";
/** Pages that describe the members of these types in a format of their own. */
const MEMBERS_ELSEWHERE: Readonly<Record<string, string>> = {
  RivuletOptions: "docs/options.md",
  SignalingOptions: "docs/signaling/options.md",
};
/** Not exported, but users handle their values. */
const UNEXPORTED = ["SharedRivulet", "Manifest"];
/** The report has only the type of a computed constant. */
const VALUES: Readonly<Record<string, unknown>> = { ...content, ...protocol };

const packages = ["sdk", "signaling"].map(publicTypesOf);
const entryPoints = packages.flatMap(({ exports }) => [...exports.keys()]);
const index = rowsOf(read(INDEX)).map(([imports = "", link = ""]) => ({
  globs: Array.from(imports.matchAll(/`(.+?)`/g), ([, glob = ""]) => glob),
  page: posix.join("docs", /\]\((.+?)\)/.exec(link)?.[1] ?? ""),
}));

test("the API reference's index has every entry point, and no other", () => {
  const globs = index.flatMap(({ globs }) => globs);
  const isListed = globMatcher(globs);
  const missing = entryPoints.filter((name) => !isListed(name));
  const unknown = globs.filter((glob) => !entryPoints.some(globMatcher([glob])));
  assert.deepEqual({ missing, unknown }, { missing: [], unknown: [] });
});

for (const { globs, page } of index) {
  test(`${page} has every export, member and event with its signature, and nothing else`, () => {
    const covered = entryPoints.filter(globMatcher(globs));
    const types = packages.find(({ exports }) => covered.some((name) => exports.has(name)));
    assert.ok(types, `No package exports ${globs}.`);
    const exported = new Set(covered.flatMap((name) => types.exports.get(name) ?? []));
    const entries = entriesOf(read(page), types);
    // What the main entry point exports too is described there only.
    const shared = page === INDEX ? [] : (types.exports.get("@rivulet/sdk") ?? []);
    const required = [...exported].filter((name) => !shared.includes(name));
    const missing = required.filter((name) => !entries.some((entry) => entry.name === name));
    const wrong = entries.flatMap((entry) =>
      exported.has(entry.name) || UNEXPORTED.includes(entry.name)
        ? faultsOf(entry, types)
        : `${entry.name} is not exported`,
    );
    assert.deepEqual([...missing.map((name) => `${name} has no entry`), ...wrong], []);
  });
}

function entriesOf(page: string, { declarations }: PublicTypes): Declared[] {
  return sectionsOf(page).flatMap(({ heading, body }) => {
    const items = Array.from(body.matchAll(/^- `([^`]+)`/gm), ([, code = ""]) => parseEntry(code));
    const name = /`(\w+)`$/.exec(heading)?.[1];
    if (name === undefined) return items;
    const hasMembers = declarations.some((one) => one.name === name && one.members);
    return hasMembers ? { name, signature: "", members: items } : [{ name, signature: "" }, ...items];
  });
}

function parseEntry(code: string): Declared {
  const [, quoted, plain, signature = ""] = /^\s*(?:static )?(?:"(.+?)"|([\w.]+))\s*(.*)$/s.exec(code) ?? [];
  const name = quoted ?? plain ?? code;
  if (!signature.startsWith("{")) return { name, signature };
  return { name, signature: "", members: signature.slice(1, -1).split(";").map(parseEntry) };
}

function faultsOf(entry: Declared, { declarations }: PublicTypes): string[] {
  const { name, signature } = entry;
  if (/^= [\d_]+$/.test(signature))
    return Number(signature.replace(/\D/g, "")) === VALUES[name] ? [] : [`${name} is ${VALUES[name]}`];
  const declared = declarations.find((one) => one.name === name);
  if (!declared) return [`${name} is not declared`];
  if (!declared.members) return matches(entry, declared) ? [] : [`${name} is ${declared.signature}`];
  const elsewhere = MEMBERS_ELSEWHERE[name];
  if (elsewhere) {
    const page = read(elsewhere);
    const missing = declared.members.filter((member) => !page.includes(`\`${member.name}\``));
    return missing.map((member) => `${elsewhere} lacks ${member.name}`);
  }
  const [actual, documented] = [declared.members, entry.members ?? []];
  return [
    ...actual
      .filter((member) => !documented.some((one) => matches(one, member)))
      .map((member) => `${name} lacks ${member.name}${member.signature}`),
    ...documented
      .filter((one) => !actual.some((member) => matches(one, member)))
      .map((one) => `${name} has no ${one.name}${one.signature}`),
  ];
}

function matches(entry: Declared, declared: Declared): boolean {
  if (entry.name !== declared.name) return false;
  if (entry.signature === "") return true;
  const pattern = normalise(entry.signature)
    .replace(/(?<=[(,])\w+(\??)(?=[,)])/g, "$1:…")
    .replace(/[$()*+.?[\\\]^{|}]/g, "\\$&")
    .replaceAll("…", ".+");
  return new RegExp(`^${pattern}$`).test(normalise(declared.signature));
}

/** Removes what callers do not depend on: layout, `readonly`, parameter names, and `| undefined` on optional members. */
function normalise(signature: string): string {
  return signature
    .replace(/Readonly<(Record<.+?>)>/g, "$1")
    .replace(/\breadonly |\s+/g, "")
    .replace(/[,;](?=[)}]|$)|(?<==)\|/g, "")
    .replace(/(?<=[(,])\w+(?=\??:)/g, "")
    .replace(/^(\?:.+)\|undefined$/, "$1");
}
