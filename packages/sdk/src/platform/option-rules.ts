import { KIB } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { nearestName } from "../base/names.ts";
import { parseUrl } from "./urls.ts";

/** An option's name, its check, and the valid values in words for the error message. */
export type OptionRule<Name extends string = string> = readonly [
  name: Name,
  holds: (given: unknown) => boolean,
  what: string,
];

/** Half a chunk per second: slower uploads only keep others waiting. */
export const LEAST_UPLOAD_BYTES_PER_SECOND = 32 * KIB;

/** The connection options, common to `Rivulet`, shares and rooms. */
export const CONNECTION_RULES = [
  ["token", (given) => ["string", "function"].includes(typeof given), "a string or a function"],
  [
    "iceServers",
    // A wrong one would otherwise show only when the first peer is dialled, as a connection that fails.
    (given) => Array.isArray(given) && given.every(isIceServer),
    'a list of RTCIceServer objects, such as [{ urls: "stun:stun.example" }]',
  ],
  oneOf("iceTransportPolicy", ["all", "relay"]),
  atLeast("uploadBytesPerSecond", LEAST_UPLOAD_BYTES_PER_SECOND),
] as const satisfies readonly OptionRule[];

export function atLeast<Name extends string>(name: Name, least: number): OptionRule<Name> {
  return [name, (given) => typeof given === "number" && given >= least, `a number of at least ${least}`];
}

export function oneOf<Name extends string>(name: Name, words: readonly unknown[]): OptionRule<Name> {
  return [name, (given) => words.includes(given), words.map((word) => `"${word}"`).join(" or ")];
}

function isIceServer(server: unknown): boolean {
  const urls: unknown = typeof server === "object" && server && "urls" in server ? server.urls : undefined;
  const list: readonly unknown[] = Array.isArray(urls) ? urls : [urls];
  return list.length > 0 && list.every((one) => typeof one === "string" && /^(stun|turn)s?:./i.test(one));
}

/** @throws RivuletError `bad-option` for an unknown name, with the most similar known one. */
export function checkNames(given: object, known: readonly string[]): void {
  for (const name of Object.keys(given)) {
    if (known.includes(name)) continue;
    const nearest = nearestName(name, known);
    const hint = nearest ? `Did you mean \`${nearest}\`?` : `Valid options: ${known.join(", ")}.`;
    throw badOption(`There is no option \`${name}\`. ${hint}`);
  }
}

/** @throws RivuletError `bad-option` for the first option that breaks its rule. */
export function checkRules<Name extends string>(
  options: { readonly [Option in Name]?: unknown },
  rules: readonly OptionRule<Name>[],
): void {
  for (const [name, holds, what] of rules) {
    if (!holds(options[name])) throw badOption(`\`${name}\` must be ${what}, not ${show(options[name])}.`);
  }
}

/**
 * The absolute URL of the signaling server.
 * @throws RivuletError `bad-option`.
 */
export function checkSignal(given: unknown, pageUrl: string): string {
  return checkUrl(given, pageUrl, ["signal", /^wss?:/, "the signaling server's URL (ws: or wss:)"]);
}

/**
 * Resolves a URL option against the page's URL.
 * @throws RivuletError `bad-option`.
 */
export function checkUrl(
  given: unknown,
  pageUrl: string,
  [name, scheme, what]: readonly [name: string, scheme: RegExp, what: string],
): string {
  // An empty string would resolve to the page's own URL.
  const { href = "" } = (typeof given === "string" && given !== "" && parseUrl(given, pageUrl)) || {};
  if (scheme.test(href)) return href;
  throw badOption(`\`${name}\` must be ${what}, not ${show(given)}.`);
}

export function badOption(message: string): RivuletError {
  return new RivuletError("bad-option", message);
}

function show(given: unknown): string {
  if (typeof given === "string") return JSON.stringify(given);
  return Array.isArray(given) ? `[${given.map(show).join(", ")}]` : String(given);
}
