import { type Directive, parsePattern } from "./directives.ts";
import {
  CREDENTIAL,
  combined,
  type GuestRequest,
  negated,
  type Outcome,
  testExpression,
  testVariable,
} from "./guest-request.ts";

/* The refusals of Apache's mod_rewrite and mod_alias. */

export interface Htaccess {
  /** Absolute, with forward slashes, also at the end. */
  readonly folder: string;
  readonly directives: readonly Directive[];
}

/** @param files each `.htaccess` above the file, from the top down */
export function isRefusedByRewrite(files: readonly Htaccess[], request: GuestRequest): boolean {
  let [isOn, folder, options] = [false, "", ""];
  let rules: readonly Directive[] = [];
  for (const file of files) {
    const own = file.directives.filter(({ name }) => name.startsWith("rewrite"));
    if (own.length === 0) continue;
    const above = options;
    for (const { name, args } of own) {
      if (name === "rewriteengine") isOn = /^on$/i.test(args[0] ?? "");
      if (name === "rewriteoptions") options = args.join(" ");
    }
    // A folder's rules replace those above it, unless it inherits them.
    const inherited = /inherit/i.test(options + above) && !/ignoreinherit/i.test(options) ? rules : [];
    rules = /before/i.test(options) ? [...inherited, ...own] : [...own, ...inherited];
    folder = file.folder;
  }
  return isOn && refuses(rules, request.location.slice(folder.length), request);
}

/** `Redirect` and `RedirectMatch` with an error status. */
export function isRefusedByRedirect(files: readonly Htaccess[], { urlPath }: GuestRequest): boolean {
  return files.some(({ directives }) =>
    directives.some(({ name, args: [status = "", path = "/"] }) => {
      if (!name.startsWith("redirect") || !/^(4\d\d|gone)$/i.test(status)) return false;
      if (name === "redirectmatch") return parsePattern(path).test(urlPath);
      return `${urlPath}/`.startsWith(path.replace(/\/?$/, "/"));
    }),
  );
}

/** @param path relative to the rules' folder */
function refuses(directives: readonly Directive[], path: string, request: GuestRequest): boolean {
  let pending: Directive[] = [];
  let [skipped, isChainBroken] = [0, false];
  for (const directive of directives) {
    if (directive.name === "rewritecond") pending.push(directive);
    if (directive.name !== "rewriterule") continue;
    const conditions = pending;
    pending = [];
    if (skipped-- > 0) continue;
    const [pattern = "", target = "-"] = directive.args;
    const flag = flagsOf(directive);
    const matches: boolean =
      !isChainBroken &&
      parsePattern(pattern.replace(/^!/, ""), flag(NO_CASE)).test(path) !== pattern.startsWith("!");
    const outcome: Outcome = matches && testConditions(conditions, request);
    // A login page, or a script that checks access, takes the place of the file.
    const isDiverted = target !== "-" && conditions.some(({ args }) => CREDENTIAL.test(args[0] ?? ""));
    const isRefusal = flag(/^(f|forbidden|g|gone|r(edirect)?=4\d\d)$/) || isDiverted;
    const isLast = flag(/^(l|last|end)$/);
    const skip = Number(/\bs(?:kip)?=(\d+)/i.exec(directive.args[2] ?? "")?.[1] ?? 0);
    const isExemption = !isRefusal && target === "-" && (isLast || skip > 0);
    const applies: boolean = outcome === true || (outcome === "passes" && isExemption);
    isChainBroken = !applies && flag(/^(c|chain)$/);
    if (!applies) continue;
    if (isRefusal || isLast) return isRefusal;
    skipped = skip;
  }
  return false;
}

const NO_CASE = /^(nc|nocase)$/;

function flagsOf({ args }: Directive): (flag: RegExp) => boolean {
  const flags = (args[2] ?? "").toLowerCase().split(/[[\],]/);
  return (flag) => flags.some((one) => flag.test(one));
}

/** `[OR]` binds more tightly than the implicit AND. */
function testConditions(conditions: readonly Directive[], request: GuestRequest): Outcome {
  const groups: Outcome[] = [];
  let alternatives: Outcome[] = [];
  for (const condition of conditions) {
    alternatives.push(testCondition(condition, request));
    if (flagsOf(condition)(/^(or|ornext)$/) && condition !== conditions.at(-1)) continue;
    groups.push(combined(alternatives, true));
    alternatives = [];
  }
  return combined(groups, false);
}

function testCondition(condition: Directive, request: GuestRequest): Outcome {
  const [variable = "", written = ""] = condition.args;
  if (variable.toLowerCase() === "expr") return testExpression(written, request);
  const pattern = written.replace(/^!/, "");
  const test = (value: string) => {
    if (/^-[a-zA-Z]$/.test(pattern)) return /[fsFU]/.test(pattern) && value === request.location;
    if (pattern.startsWith("=")) return value === pattern.slice(1).replace(/^""$/, "");
    return parsePattern(pattern, flagsOf(condition)(NO_CASE)).test(value);
  };
  const outcome = testVariable(variable, test, request);
  return written.startsWith("!") ? negated(outcome) : outcome;
}
