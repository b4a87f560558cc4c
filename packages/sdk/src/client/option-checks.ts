import { attempt } from "../base/attempt.ts";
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
import { storeLimits } from "../platform/store/limits.ts";
import { mayStore } from "./may-store.ts";
import { type CheckedOptions, DEFAULTS, type GivenOptions, type RivuletOptions } from "./options.ts";
import { URL_PREFIX } from "./url-prefix.ts";

/**
 * Checks options and fills in the defaults.
 * @throws RivuletError `bad-option`, naming the option, what was given and what to give.
 */
export function checkOptions(given: GivenOptions, pageUrl: string): CheckedOptions {
  if (typeof given !== "object" || given === null) {
    throw badOption("Rivulet needs an options object with at least `signal`.");
  }
  checkNames(given, ["signal", "manifest", ...Object.keys(DEFAULTS)]);
  const defined = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  const options: CheckedOptions = {
    ...DEFAULTS,
    ...storeLimits(given),
    signal: "",
    manifest: "",
    ...defined,
  };
  const signal =
    given.signal === undefined && given.superPeers?.length ? "" : checkSignal(given.signal, pageUrl);
  const manifest = given.manifest === undefined ? "" : checkManifestUrl(given.manifest, pageUrl);
  checkRules(options, clientRules());
  if (options.authHeaders) checkGuard(options);
  const mirrors = options.mirrors.map((mirror) =>
    checkUrl(mirror, pageUrl, ["mirrors", /^https?:[^?#]*$/, MIRRORS]).replace(/\/?$/, "/"),
  );
  return { ...options, signal, manifest, mirrors, store: mayStore(options) ? "indexeddb" : "memory" };
}

function checkGuard({ token, superPeers }: CheckedOptions): void {
  if (!token)
    throw badOption(
      "`authHeaders` needs a `token`: without one, anybody could download the video from peers.",
    );
  if (superPeers.length > 0)
    throw badOption(
      "`authHeaders` cannot be combined with `superPeers`: the overlay checks no tokens. Remove `superPeers`.",
    );
}

/** Returns the absolute URL. @throws RivuletError `bad-option`. */
export function checkManifestUrl(url: string, pageUrl: string): string {
  return checkUrl(url, pageUrl, [
    "manifest",
    /^(https?|ipfs):/,
    "the URL of the file that `rivulet manifest` generates",
  ]);
}

export const MIN_MEMORY_BYTES = 48 * MIB;

const MIRRORS = 'an array of folder URLs without a query, such as ["https://cdn2.example/media/"]';

function isPrefix(given: unknown): boolean {
  return typeof given === "string" && URL_PREFIX.test(given);
}

type Rule = OptionRule<keyof RivuletOptions>;

/** All options but the two URLs. In a function, so that bundles without `checkOptions` leave them out. */
const clientRules = (): readonly Rule[] => [
  [
    "manifestKey",
    (given) => given === undefined || (typeof given === "string" && /^[\w-]{43}$/.test(given)),
    "an Ed25519 public key in base64url (43 characters)",
  ],
  ...CONNECTION_RULES,
  optional(
    strings("authHeaders", 'an array of header names, such as ["Authorization", "Cookie"]', (name) =>
      /^[\w!#$%&'+.^`|~-]+$/.test(name),
    ),
  ),
  oneOf("store", ["indexeddb", "memory"]),
  [
    "engineWorker",
    (given) => given === undefined || given === false || (typeof given === "string" && /[./]/.test(given)),
    'the URL of rivulet-worker.js, such as "/rivulet-worker.js", or false (in a script tag: off)',
  ],
  oneOf("mediaQuery", ["signed", "ignore", "match"]),
  strings("mirrors", MIRRORS, (mirror) => !mirror.includes("*")),
  strings(
    "ignoreQuery",
    'an array of parameter names, such as ["v", "utm_*"]',
    (name) => !/^\?|[=&]/.test(name),
  ),
  strings("ignorePath", 'an array of regular expressions as strings, such as ["/token=[^/]+"]', isRegExp),
  globs("include"),
  globs("exclude"),
  ["superPeers", Array.isArray, "an array of super peer addresses"],
  ["gateways", Array.isArray, "an array of IPFS gateway URLs"],
  flag("streamDiscovery"),
  optional(["streamId", (given) => typeof given === "function", "a function that names a playlist's stream"]),
  flag("searchable"),
  flag("fileSwarms"),
  flag("shareBehindLogin"),
  ["debug", (given) => typeof given === "string", 'namespaces such as "origin, response", or "*"'],
  flag("peers"),
  flag("upload"),
  [
    "seedWatched",
    (given) => typeof given === "boolean" || (Array.isArray(given) && given.every(isPrefix)),
    'true, or an array of URL prefixes without a query or a *, such as ["https://cdn.example/free/", "/video/"]',
  ],
  integer("quotaBytes", 0),
  integer("memoryBytes", MIN_MEMORY_BYTES),
  ["maxSlowdown", (given) => Number.isFinite(given) && Number(given) >= 1, "a number of at least 1"],
  optional(integer("patienceMs", 0)),
  optional(integer("minBytesPerSecond", 1)),
  integer("minBytes", 0),
  integer("prefetchBytes", 0),
  integer("maxConnections", 1),
  integer("uploadSlots", 0),
  atLeast("maxUploadBytes", 0),
  atLeast("maxUploadRatio", 1),
  oneOf("globalPrivacyControl", ["no-peers", "relay", "ignore"]),
  oneOf("saveData", ["no-uploads", "no-peers", "ignore"]),
  oneOf("metered", ["no-uploads", "no-peers", "ignore"]),
  oneOf("battery", ["no-uploads-hidden", "no-uploads", "ignore"]),
];

function integer(name: keyof RivuletOptions, min: number): Rule {
  return [name, (given) => Number.isInteger(given) && Number(given) >= min, `an integer of at least ${min}`];
}

function optional([name, holds, what]: Rule): Rule {
  return [name, (given) => given === undefined || holds(given), what];
}

function flag(name: keyof RivuletOptions): Rule {
  return [name, (given) => typeof given === "boolean", "true or false (in a script tag: on or off)"];
}

function globs(name: keyof RivuletOptions): Rule {
  return strings(name, 'an array of globs of URL paths, such as ["/media/**", "*.mp4"]');
}

function strings(name: keyof RivuletOptions, what: string, holds = (_one: string): boolean => true): Rule {
  const isValid = (one: unknown) => typeof one === "string" && one !== "" && holds(one);
  return [name, (given) => Array.isArray(given) && given.every(isValid), what];
}

function isRegExp(source: string): boolean {
  return attempt(() => new RegExp(source)) !== undefined;
}
