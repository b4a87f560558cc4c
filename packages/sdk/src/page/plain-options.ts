import type { GivenOptions } from "../client/options.ts";

/** The types of the options that most pages have, and whose other values are all valid. */
const PLAIN: Readonly<Record<string, RegExp>> = {
  signal: /string/,
  token: /string|function/,
  streamId: /function/,
  peers: /boolean/,
  upload: /boolean/,
  seedWatched: /boolean/,
};

/** True for options that are valid without loading the rules for them. */
export function isPlain(options: GivenOptions): boolean {
  const isValid = ([name, value]: [string, unknown]) => PLAIN[name]?.test?.(typeof value);
  return /^wss?:\/\/\w/.test(options?.signal ?? "") && Object.entries(options).every(isValid);
}
