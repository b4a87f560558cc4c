import { basename } from "node:path/posix";
import { type Directive, parsePattern } from "./directives.ts";
import {
  CREDENTIAL,
  type GuestRequest,
  negated,
  type Outcome,
  testExpression,
  testVariable,
} from "./guest-request.ts";

/* Apache's mod_authz_core (`Require`) and mod_access_compat (`Order`, `Allow`, `Deny` and `Satisfy`). */

type Section = readonly Directive[];
/** Undefined is neutral: it neither grants nor denies. */
type Verdict = boolean | undefined;
type TestEnv = (name: string) => Outcome;

const REQUIRE = /^<?require/;
const ACCESS = /^(order|allow|deny|satisfy)$/;

/** @param files the directives of each `.htaccess` above the file, from the top down */
export function isAuthorized(files: readonly Section[], request: GuestRequest): boolean {
  const sections = sectionsFor(files, request);
  const testEnv = (name: string) => testEnvironment(name, sections.flat(), request);
  let required: Verdict;
  for (const section of sections) {
    const requires = section.filter(({ name }) => REQUIRE.test(name));
    if (requires.length === 0) continue;
    const own = anyOf(requires.map((one) => verdictOf(one, testEnv, request))) ?? false;
    const merging = settingOf(section, "authmerging");
    required = merging === "and" ? allOf([required, own]) : merging === "or" ? anyOf([required, own]) : own;
  }
  // One of these directives replaces all four of the sections before it.
  const access = sections.filter((section) => section.some(({ name }) => ACCESS.test(name))).at(-1) ?? [];
  const isAllowed = allowsAddress(access, testEnv);
  return settingOf(access, "satisfy") === "any"
    ? isAllowed || required === true
    : isAllowed && required !== false;
}

/** In the order in which Apache merges them: all folders, then their `<Files>`, then each `<If>`. */
function sectionsFor(files: readonly Section[], request: GuestRequest): Section[] {
  const name = basename(request.location);
  const matching = files.flat().filter((directive) => matchesFile(directive, name));
  const sections = [...files, ...matching.map(({ children }) => children)];
  // The iterator also visits the sections that are added meanwhile.
  for (const section of sections) {
    let isOpen = false;
    for (const { name, args, children } of section) {
      if (name !== "<if" && !(isOpen && name.startsWith("<else"))) continue;
      const expression = args.join(" ");
      const outcome = name === "<else" || testExpression(expression, request);
      if (outcome === true || (outcome === "unknown" && CREDENTIAL.test(expression))) sections.push(children);
      isOpen = outcome === false;
    }
  }
  return sections;
}

function matchesFile({ name, args: [first = "", second = ""] }: Directive, file: string): boolean {
  if (name === "<filesmatch") return parsePattern(first).test(file);
  if (name !== "<files") return false;
  if (first === "~") return parsePattern(second).test(file);
  const source = first.replace(/\[!|[*?.+^$(){}|]/g, (token) => WILDCARDS[token] ?? `\\${token}`);
  return new RegExp(`^${source}$`).test(file);
}

const WILDCARDS: Readonly<Record<string, string>> = { "*": ".*", "?": ".", "[!": "[^" };

function verdictOf({ name, args, children }: Directive, testEnv: TestEnv, request: GuestRequest): Verdict {
  const inner = children.filter((one) => REQUIRE.test(one.name));
  const verdicts = inner.map((one) => verdictOf(one, testEnv, request));
  if (name === "<requireall") return allOf(verdicts);
  if (name === "<requireany") return anyOf(verdicts);
  if (name === "<requirenone") {
    const refusals = inner.map((one, at) =>
      one.name === "require" ? testRequirement(one.args, testEnv, request) : verdicts[at],
    );
    return refusals.includes(true) ? false : undefined;
  }
  if (args[0]?.toLowerCase() === "not")
    return testRequirement(args.slice(1), testEnv, request) === true ? false : undefined;
  return admits(testRequirement(args, testEnv, request));
}

/** A guest is no user, and has none of the addresses that a rule names. */
function testRequirement(
  [provider = "", ...values]: readonly string[],
  testEnv: TestEnv,
  request: GuestRequest,
): Outcome {
  switch (provider.toLowerCase()) {
    case "all":
      return values[0]?.toLowerCase() === "granted";
    case "method":
      return values.includes("GET");
    case "env":
      return values.map(testEnv).find(admits) ?? false;
    case "expr":
      return testExpression(values.join(" "), request);
    default:
      return false;
  }
}

function allowsAddress(section: Section, testEnv: TestEnv): boolean {
  const outcomesOf = (kind: string) =>
    section
      .flatMap(({ name, args }) => (name === kind ? args.slice(1) : []))
      .map((host): Outcome => {
        const [, not, variable] = /^env=(!?)(.*)/i.exec(host) ?? [];
        if (variable === undefined) return /^(all|0\.0\.0\.0\/0)$/i.test(host);
        const outcome = testEnv(variable);
        return not ? negated(outcome) : outcome;
      });
  const [isAllowed, isDenied] = [outcomesOf("allow").some(admits), outcomesOf("deny").includes(true)];
  const order = settingOf(section, "order") ?? "deny,allow";
  return order.startsWith("deny") ? isAllowed || !isDenied : isAllowed && !isDenied;
}

/** Whether `SetEnvIf` or `BrowserMatch` sets a variable. */
function testEnvironment(variable: string, directives: Section, request: GuestRequest): Outcome {
  let isSet: Outcome = false;
  for (const { name, args } of directives) {
    if (!/^(setenvif|browsermatch)(nocase)?$/.test(name)) continue;
    const [attribute = "", pattern = "", ...settings] = name.startsWith("browser")
      ? ["User-Agent", ...args]
      : args;
    const setting = settings.find(
      (one) => one.replace(/^!|=.*/g, "").toLowerCase() === variable.toLowerCase(),
    );
    if (setting === undefined) continue;
    const test = (value: string) => parsePattern(pattern, name.endsWith("nocase")).test(value);
    const outcome = testVariable(attribute, test, request);
    if (outcome === true) isSet = !setting.startsWith("!");
    else if (outcome === "passes" && isSet === false) isSet = outcome;
  }
  return isSet;
}

function admits(outcome: Outcome): boolean {
  return outcome === true || outcome === "passes";
}

function allOf(verdicts: readonly Verdict[]): Verdict {
  return [false, true].find((one) => verdicts.includes(one));
}

function anyOf(verdicts: readonly Verdict[]): Verdict {
  return [true, false].find((one) => verdicts.includes(one));
}

function settingOf(section: Section, directive: string): string | undefined {
  return section
    .filter(({ name }) => name === directive)
    .at(-1)
    ?.args[0]?.toLowerCase();
}
