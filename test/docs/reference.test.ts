import assert from "node:assert/strict";
import { test } from "node:test";
import { SIGNAL_ERROR_CODES } from "@rivulet/sdk/protocol";
import { COMMANDS } from "#sdk/cli/command-line.ts";
import { ATTRIBUTE_NAMES, attributeName } from "#sdk/page/script-attributes.ts";
import { FOLDER, referencePages, WRITTEN_PAGES } from "../../scripts/docs/reference.ts";
import { filesMatching, read } from "./pages.ts";

const pages = await referencePages();
const whole = [...pages.values()].join("\n");
/** Another test compares these reports with the build. */
const publicTypes = read("test/api/sdk.txt") + read("test/api/signaling.txt");

test("the reference is up to date", () => {
  const advice = "Run `npm run docs`, and commit the result.";
  assert.deepEqual(filesMatching(FOLDER).sort(), [...pages.keys(), ...WRITTEN_PAGES].sort(), advice);
  for (const [file, text] of pages) assert.ok(read(file) === text, `${file} is stale. ${advice}`);
});

test("the reference has every module and every export", () => {
  const modules = publicTypes.matchAll(/^declare module "(.+)(?<!\.js)" \{\s+export \{([^}]*)/gm);
  assertNames(
    whole,
    [...modules].flatMap(([, entry = "", list = ""]) => [entry, ...captured(list, /(\w+)\s*(?:,|$)/g)]),
  );
});

test("the reference has every error code", () => {
  const [, sdk, signaling, http, service] = read(`${FOLDER}/errors.md`).split(/^## /m);
  const [union = ""] = /^type ErrorCode =[^;]+/m.exec(publicTypes) ?? [];
  const server = "packages/signaling/src";
  assertNames(sdk, captured(union, /"(.+)"/g));
  assertNames(signaling, SIGNAL_ERROR_CODES);
  assertNames(http, captured(filesMatching(server).map(read).join(""), /body: \{\s+code: "([\w-]+)"/g));
  assertNames(
    service,
    captured(read(`${server}/services/manifests/common/failure.ts`), /([\w-]+)"?: \d{3},/g),
  );
});

test("the reference has every attribute and every flag of rivulet", async () => {
  assertNames(read(`${FOLDER}/options.md`), ATTRIBUTE_NAMES.map(attributeName));
  const commands = await Promise.all(Array.from(COMMANDS.values(), (load) => load()));
  const syntaxes = commands.flatMap(({ options }) => Object.keys(options));
  const flags = syntaxes.map((syntax) => `--${syntax.split(" ")[0]}`);
  assertNames(read(`${FOLDER}/cli.md`), flags);
});

function assertNames(text: string | undefined, names: readonly string[]): void {
  assert.ok(text && names.length > 0);
  const documented = new Set(captured(text, /`([\w@/-]+)/g));
  assert.deepEqual(
    names.filter((name) => !documented.has(name)),
    [],
  );
}

function captured(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, name = ""]) => name);
}
