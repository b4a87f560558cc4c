import { parsePattern } from "./directives.ts";

/** A browser's GET request for a file, from one of the site's pages, without credentials and from any address. */
export interface GuestRequest {
  /** Absolute, with forward slashes. */
  readonly location: string;
  /** Decoded. */
  readonly urlPath: string;
}

/**
 * The outcome of a test on a request. `passes` is a test of the referrer or the browser: it is aimed at hotlinks and
 * bots, so it has the outcome that admits a guest. `unknown` is one of the server, such as its host name.
 */
export type Outcome = boolean | "passes" | "unknown";

/** Variables and headers that tell a member from a guest. */
export const CREDENTIAL: RegExp =
  /cookie|auth|token|secret|key|remote_|forwarded.for|(client|real|connecting).ip|geoip/i;

/** Tests a server variable or a header, such as `%{REQUEST_URI}`. */
export function testVariable(
  variable: string,
  test: (value: string) => boolean,
  request: GuestRequest,
): Outcome {
  const name = variable.replace(/^%\{([^}]*)\}$/, "$1").toUpperCase();
  if (/REFERER|USER.AGENT|ORIGIN|SEC.FETCH/.test(name)) return "passes";
  if (/^(REQUEST|DOCUMENT)_URI$/.test(name)) return test(request.urlPath);
  if (/^(REQUEST|SCRIPT)_FILENAME$/.test(name)) return test(request.location);
  if (name === "THE_REQUEST") return test(`GET ${request.urlPath} HTTP/1.1`);
  if (name === "REQUEST_METHOD") return test("GET");
  // No rule names this address, which is reserved for documentation.
  if (/^REMOTE_(ADDR|HOST)$/.test(name)) return test("198.51.100.254");
  return CREDENTIAL.test(name) || name === "QUERY_STRING" ? test("") : "unknown";
}

export function negated(outcome: Outcome): Outcome {
  return typeof outcome === "boolean" ? !outcome : outcome;
}

/** `isAny`: OR instead of AND. */
export function combined(outcomes: readonly Outcome[], isAny: boolean): Outcome {
  const ranking = isAny ? ([true, "passes", "unknown"] as const) : ([false, "unknown", "passes"] as const);
  return ranking.find((one) => outcomes.includes(one)) ?? !isAny;
}

const COMPARISON = /^(%\{[^}]*\}|\w+\([^)]*\))\s*(=~|!~|==|!=)\s*(?:m?([/#|!])(.*)\3(i?)|'(.*)'|"(.*)")$/;

/** An expression of `<If>` or `Require expr`: comparisons that `&&` and `||` join. Others are `unknown`. */
export function testExpression(expression: string, request: GuestRequest): Outcome {
  const testTerm = (written: string): Outcome => {
    const term = written.trim().replace(/^\((.*)\)$/, "$1");
    if (term.startsWith("!")) return negated(testTerm(term.slice(1)));
    if (/^-R\b|-ipmatch\b/.test(term)) return false;
    const [, variable, operator = "", , pattern, flag, single, double] = COMPARISON.exec(term) ?? [];
    if (variable === undefined)
      return testVariable(term, () => false, request) === "passes" ? "passes" : "unknown";
    const test = (value: string) =>
      pattern === undefined ? value === (single ?? double) : parsePattern(pattern, flag === "i").test(value);
    const outcome = testVariable(variable, test, request);
    return operator.startsWith("!") ? negated(outcome) : outcome;
  };
  const testAll = (terms: string) => combined(terms.split("&&").map(testTerm), false);
  return combined(expression.split("||").map(testAll), true);
}
