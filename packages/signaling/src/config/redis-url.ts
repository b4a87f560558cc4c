import { isIPv6 } from "node:net";
import { ifValid } from "../json/read.ts";

export interface RedisAddress {
  readonly host: string;
  readonly port: number;
}

export interface RedisLogin {
  readonly username?: string;
  readonly password?: string;
}

/** `redis[s]://[[user]:password@]host[:port][,host[:port]…][/database]` */
export interface RedisUrl {
  readonly isTls: boolean;
  readonly addresses: readonly RedisAddress[];
  /** What the part before the `@` may mean, the likeliest first. Never empty. */
  readonly logins: readonly RedisLogin[];
}

export const REDIS_PORT = 6379;
export const SENTINEL_PORT = 26379;
const MAX_PORT = 65_535;

/**
 * Not through `URL`: generated passwords contain `/`, `#`, `?`, `@` and `%`, so the login ends at the last `@`. The database
 * is ignored, as channels belong to none. Undefined when the string is no such URL.
 */
export function readRedisUrl(text: string, defaultPort: number = REDIS_PORT): RedisUrl | undefined {
  const parts = /^redis(s?):\/\/(?:(.*)@)?([^@/?#]+)(?:\/\d*)?(?:[?#][^@]*)?$/is.exec(text.trim());
  if (!parts) return undefined;
  const [, tls, login = "", hosts = ""] = parts;
  const addresses = hosts.split(",").map((host) => readAddress(host, defaultPort));
  if (!addresses.every((address) => address !== undefined)) return undefined;
  return { isTls: tls !== "", addresses, logins: loginsOf(login) };
}

function readAddress(text: string, defaultPort: number): RedisAddress | undefined {
  const [, name, ipv6 = "", digits] = /^(?:([\w.-]+)|\[(.+)\])(?::(\d*))?$/.exec(text) ?? [];
  const host = name ?? (isIPv6(ipv6) ? ipv6 : undefined);
  const port = digits ? Number(digits) : defaultPort;
  return host !== undefined && port >= 1 && port <= MAX_PORT ? { host, port } : undefined;
}

/** `%41` in a password may be an encoded `A`, or these three characters: only Redis can tell. */
function loginsOf(text: string): RedisLogin[] {
  const colon = text.indexOf(":");
  const [user, given] = [text.slice(0, Math.max(colon, 0)), text.slice(colon + 1)];
  if (given === "") return [{}];
  const logins = [...new Set([decoded(given), given])].map(
    (password): RedisLogin => (user === "" ? { password } : { username: decoded(user), password }),
  );
  // A single word is a user without a password to some clients, and a password to redis-cli.
  return colon < 0 ? [{}, ...logins] : logins;
}

function decoded(text: string): string {
  return ifValid(() => decodeURIComponent(text)) ?? text;
}
