import { MAX_ICE_SERVERS } from "@rivulet/sdk/protocol";
import { checkValue } from "./option-kinds.ts";
import { AS_KEY, badOption, type Spelling, targetOf } from "./option-names.ts";
import { OPTION_NAMES, type OptionName, rowOf, type SignalingOptions } from "./options.ts";
import { readOriginCredentials } from "./origin-credentials.ts";
import { servedOrigins } from "./origin-mapping.ts";

export type { SignalingOptions } from "./options.ts";

export const DEFAULTS = Object.fromEntries(
  OPTION_NAMES.map((name) => [name, checkValue(rowOf(name), rowOf(name).default, name)]),
) as object as SignalingOptions;

/**
 * The options of a program that embeds the server, with the defaults for the rest.
 * @throws RivuletError `bad-option`, naming the option.
 */
export function signalingOptions(given: Partial<SignalingOptions>): SignalingOptions {
  const settings = Object.entries(given).map(([key, value]): Setting => {
    const { name, isFile } = targetOf(key, AS_KEY);
    // A program reads its own files.
    if (isFile) throw badOption(`There is no option ${key}; did you mean ${name}?`);
    return { name, label: key, spelling: AS_KEY, value };
  });
  return assemble([settings]);
}

/** One option as one source gives it, unchecked. */
export interface Setting {
  readonly name: OptionName;
  /** The option's name in messages, as it was given: `--port`, or `RIVULET_SIGNAL_PORT`. */
  readonly label: string;
  /** How the same source would write another option. */
  readonly spelling: Spelling;
  readonly value: unknown;
}

const CREDENTIALS: readonly OptionName[] = ["manifestCredentials", "manifestCredentialsFile"];

/**
 * Joins the settings of several sources, of which later ones take precedence, and adds the defaults. Overridden settings
 * are checked too: otherwise a mistake would show only once the flag is left out.
 * @throws RivuletError `bad-option`, naming the option as its source does.
 */
export function assemble(sources: readonly (readonly Setting[])[]): SignalingOptions {
  const values = new Map<OptionName, unknown>();
  const settings = new Map<OptionName, Setting>();
  for (const source of sources) {
    // A file and an inline value override each other, as for any secret.
    if (source.some(({ name }) => CREDENTIALS.includes(name)))
      for (const name of CREDENTIALS) values.delete(name);
    for (const setting of source) {
      values.set(setting.name, checkValue(rowOf(setting.name), setting.value, setting.label));
      settings.set(setting.name, setting);
    }
  }
  const options: SignalingOptions = { ...DEFAULTS, ...Object.fromEntries(values) };
  checkCombination(options, settings);
  return options;
}

/** Checks what depends on several options. */
function checkCombination(options: SignalingOptions, settings: ReadonlyMap<OptionName, Setting>): void {
  const label = (name: OptionName) => settings.get(name)?.label ?? name;
  const needs = (name: OptionName, other: OptionName, why: string) => {
    if (!isSet(options[name]) || isSet(options[other])) return;
    const missing = (settings.get(name)?.spelling ?? AS_KEY).spell({ name: other });
    throw badOption(`${label(name)} needs ${missing} too${why}.`);
  };
  const excludes = (name: OptionName, other: OptionName) => {
    if (isSet(options[name]) && isSet(options[other]))
      throw badOption(`${label(name)} and ${label(other)} are mutually exclusive: set only one.`);
  };
  needs("tlsCert", "tlsKey", "");
  needs("tlsKey", "tlsCert", "");
  if (!isSet(options.stunAltPort)) needs("stunListen", "stunPort", "");
  needs("turnUrls", "turnSecret", ", to generate credentials");
  needs("redisSentinelUrl", "redisUrl", ", with the primary's name as its host");
  needs("regionHeader", "trustProxy", ": the header is accepted only from a trusted proxy");
  for (const name of CREDENTIALS) {
    needs(name, "manifestRequireToken", ": the hashes of private files would be public");
    if (!isSet(options.originMap)) needs(name, "origins", "");
  }
  for (const name of ["manifestRequireToken", "tokenIssuer", "tokenRequireTitles"] as const)
    if (!isSet(options.tokenJwks)) needs(name, "tokenSecret", ", or a JWKS, to verify tokens");
  excludes("tokenSecret", "tokenJwks");
  excludes("manifestCredentials", "manifestCredentialsFile");
  const { manifestCredentials = "{}" } = options;
  readOriginCredentials(
    Buffer.from(manifestCredentials),
    label("manifestCredentials"),
    servedOrigins(options),
  );
  if (Math.max(options.stunUrls.length, options.turnUrls.length) > MAX_ICE_SERVERS)
    throw badOption(`Clients accept at most ${MAX_ICE_SERVERS} STUN and as many TURN URLs.`);
  if (options.trustProxy.length > 1 && options.trustProxy.some((entry) => /^\d+$/.test(entry)))
    throw badOption(`${label("trustProxy")} takes either a hop count or addresses, not both.`);
}

function isSet(value: SignalingOptions[OptionName]): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false;
}
