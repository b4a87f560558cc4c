import { MIB } from "../base/bytes.ts";
import {
  atLeast,
  badOption,
  CONNECTION_RULES,
  checkNames,
  checkRules,
  checkSignal,
  checkUrl,
  type OptionRule,
  oneOf,
} from "../platform/option-rules.ts";
import { type CheckedOptions, DEFAULTS, type GivenOptions, type RivuletOptions } from "./options.ts";

/**
 * Checks options and fills in the defaults.
 * @throws RivuletError `bad-option`, naming the option, what was given and what to give.
 */
export function checkOptions(given: GivenOptions, pageUrl: string): CheckedOptions {
  if (typeof given !== "object" || given === null) {
    throw badOption("Rivulet takes an object of options, with at least `signal` and `manifest`.");
  }
  checkNames(given, ["signal", "manifest", ...Object.keys(DEFAULTS)]);
  const defined = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  const options: CheckedOptions = { ...DEFAULTS, signal: "", manifest: given.manifest, ...defined };
  const signal =
    given.signal === undefined && given.superPeers?.length ? "" : checkSignal(given.signal, pageUrl);
  const wanted = ["manifest", /^(https?|ipfs):/, "the URL of what `rivulet manifest` wrote"] as const;
  const manifest = checkUrl(options.manifest, pageUrl, wanted);
  checkRules(options, clientRules());
  const mirrors = options.mirrors.map((mirror) =>
    checkUrl(mirror, pageUrl, ["mirrors", /^https?:[^?#]*$/, MIRRORS]).replace(/\/?$/, "/"),
  );
  return { ...options, signal, manifest, mirrors };
}

export const LEAST_MEMORY_BYTES = 48 * MIB;

const MIRRORS = 'a list of folder URLs without a query, such as ["https://cdn2.example/media/"]';

type Rule = OptionRule<keyof RivuletOptions>;

/** All options but the two URLs. In a function, so that bundles without `checkOptions` leave them out. */
const clientRules = (): readonly Rule[] => [
  [
    "manifestKey",
    (given) => given === undefined || (typeof given === "string" && /^[\w-]{43}$/.test(given)),
    "an Ed25519 key: 43 characters",
  ],
  ...CONNECTION_RULES,
  oneOf("store", ["indexeddb", "memory"]),
  [
    "engineWorker",
    (given) => given === undefined || given === false || (typeof given === "string" && /[./]/.test(given)),
    'the URL of rivulet-engine.js, such as "/rivulet-engine.js", or false (in a script tag: off)',
  ],
  oneOf("mediaQuery", ["signed", "ignore", "match"]),
  strings("mirrors", MIRRORS, (mirror) => !mirror.includes("*")),
  strings(
    "ignoreQuery",
    'a list of parameter names, such as ["v", "utm_*"]',
    (name) => !/^\?|[=&]/.test(name),
  ),
  strings("ignorePath", 'a list of regular expressions as strings, such as ["/token=[^/]+"]', isRegExp),
  globs("include"),
  globs("exclude"),
  ["superPeers", Array.isArray, "a list of addresses"],
  ["gateways", Array.isArray, "a list of addresses"],
  flag("searchable"),
  flag("upload"),
  whole("quotaBytes", 0),
  whole("memoryBytes", LEAST_MEMORY_BYTES),
  ["maxSlowdown", (given) => Number.isFinite(given) && Number(given) >= 1, "a number of at least 1"],
  optional(whole("patienceMs", 0)),
  optional(whole("minBytesPerSecond", 1)),
  whole("minBytes", 0),
  whole("maxConnections", 1),
  whole("uploadSlots", 0),
  atLeast("maxUploadBytes", 0),
  oneOf("globalPrivacyControl", ["no-peers", "relay", "ignore"]),
  oneOf("saveData", ["no-uploads", "no-peers", "ignore"]),
  oneOf("metered", ["no-uploads", "no-peers", "ignore"]),
  oneOf("battery", ["no-uploads-hidden", "no-uploads", "ignore"]),
];

function whole(name: keyof RivuletOptions, least: number): Rule {
  return [
    name,
    (given) => Number.isInteger(given) && Number(given) >= least,
    `a whole number of at least ${least}`,
  ];
}

function optional([name, holds, what]: Rule): Rule {
  return [name, (given) => given === undefined || holds(given), what];
}

function flag(name: keyof RivuletOptions): Rule {
  return [name, (given) => typeof given === "boolean", "true or false (in a script tag: on or off)"];
}

function globs(name: keyof RivuletOptions): Rule {
  return strings(name, 'a list of globs of URL paths, such as ["/media/**", "*.mp4"]');
}

function strings(name: keyof RivuletOptions, what: string, holds = (_one: string): boolean => true): Rule {
  const isValid = (one: unknown) => typeof one === "string" && one !== "" && holds(one);
  return [name, (given) => Array.isArray(given) && given.every(isValid), what];
}

function isRegExp(source: string): boolean {
  try {
    return Boolean(new RegExp(source));
  } catch {
    return false;
  }
}
