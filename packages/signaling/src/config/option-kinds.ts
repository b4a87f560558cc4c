import { isIP } from "node:net";
import { RivuletError } from "@rivulet/sdk/protocol";
import ipaddr from "ipaddr.js";
import { ifValid } from "../json/read.ts";
import { readRedisUrl } from "./redis-url.ts";

interface RowBase {
  /** The line above this option and those that follow it in the reference. */
  readonly heading?: string;
  /** What the option is, in a few words for the reference. */
  readonly help: string;
  /** The flag without its dashes, where it is not the option's name in kebab case. */
  readonly flag?: string;
}

interface BooleanRow extends RowBase {
  readonly kind: "boolean";
  readonly default: boolean;
}

interface ValueRow extends RowBase {
  /** What stands for the value in the help, such as `MS`. */
  readonly placeholder: string;
}

/** An integer. */
interface NumberRow extends ValueRow {
  readonly kind: "number";
  readonly default: number | undefined;
  readonly min: number;
  readonly max: number;
}

/** Returns the normalized string, or undefined if the option does not accept it. */
export type ReadText<Text extends string = string> = (text: string) => Text | undefined;

interface ListRow extends ValueRow {
  readonly kind: "list";
  readonly default: readonly string[];
  /** Reads one entry. */
  readonly read: ReadText;
  /** What the entries are, for the sentence "… takes origins such as …". */
  readonly takes: string;
  /** Entries may contain commas, so only spaces separate them. */
  readonly hasCommas?: boolean;
  /** Entries begin with a URL and may contain spaces, so only the next URL separates them. */
  readonly hasSpaces?: boolean;
}

interface TextRow extends ValueRow {
  /** A secret is never shown, and can be read from a file. */
  readonly kind: "text" | "path" | "secret";
  readonly default: string | undefined;
  readonly read: ReadText;
  readonly takes: string;
}

/** One row of the table of options. */
export type Row = BooleanRow | NumberRow | ListRow | TextRow;

/** The options that a table describes, each with the type of its values. */
export type OptionValues<Table> = { readonly [Name in keyof Table]: ValueOf<Table[Name]> };

type ValueOf<Of> = Of extends BooleanRow
  ? boolean
  : Of extends NumberRow
    ? number | Extract<Of["default"], undefined>
    : Of extends ListRow
      ? readonly string[]
      : Of extends { readonly read: ReadText<infer Text>; readonly default: infer Default }
        ? Text | Extract<Default, undefined>
        : never;

/** Units by the placeholder that stands for them in the help. */
const UNITS: ReadonlyMap<string, string> = new Map([
  ["MS", " milliseconds"],
  ["BYTES", " bytes"],
]);

/** The value to use. @throws RivuletError `bad-option`, which begins with `label` and never quotes a secret. */
export function checkValue(row: Row, value: unknown, label: string): unknown {
  const refuse = (rule: string, given: unknown): never => {
    const quote = row.kind === "secret" ? "" : `, not ${shown(given)}`;
    throw new RivuletError("bad-option", `${label} ${rule}${quote}.`);
  };
  if (value === undefined && row.default === undefined) return undefined;
  if (row.kind === "boolean")
    return typeof value === "boolean" ? value : refuse("must be true or false", value);
  if (row.kind === "number") {
    const { min, max, placeholder } = row;
    if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) return value;
    return refuse(`must be an integer from ${min} to ${max}${UNITS.get(placeholder) ?? ""}`, value);
  }
  const read = (text: unknown) =>
    (typeof text === "string" ? row.read(text) : undefined) ?? refuse(`takes ${row.takes}`, text);
  if (row.kind !== "list") return read(value);
  return Array.isArray(value) ? Array.from(value, read) : refuse(`takes a list of ${row.takes}`, value);
}

const MAX_SHOWN_CHARACTERS = 80;

/** A value in a message: printable and on one line. */
export function shown(value: unknown): string {
  const text = typeof value === "object" ? (JSON.stringify(value) ?? "") : String(value);
  // An object in the wrong place may be the origin credentials.
  const line = withoutLogin(text.replace(/\{\s*".*/s, "{...}")).replace(/[^\x20-\x7e]+/g, "?");
  if (line === "") return "nothing";
  return line.length > MAX_SHOWN_CHARACTERS ? `${line.slice(0, MAX_SHOWN_CHARACTERS)}…` : line;
}

/** For messages that quote what was given: a URL in the wrong place may have a password. */
export function withoutLogin(text: string): string {
  return text.replace(/:\/\/.*@/s, "://(secret)@");
}

export const nonEmpty: ReadText = (text) => (text === "" ? undefined : text);

export function matching(pattern: RegExp): ReadText {
  return (text) => (pattern.test(text) ? text : undefined);
}

/** One of some lower-case words, in any case. */
export function oneOf<Word extends string>(words: readonly Word[]): ReadText<Word> {
  return (text) => words.find((word) => word === text.toLowerCase());
}

/** A string of at least this many bytes in UTF-8. */
export function minBytes(bytes: number): ReadText {
  return (text) => (Buffer.byteLength(text) >= bytes ? text : undefined);
}

/** An http or https origin, as `URL.origin` writes it. */
export const webOrigin: ReadText = (text) => {
  const origin = originText(text);
  return origin !== undefined && /^https?:/.test(origin) ? origin : undefined;
};

/** A `webOrigin` whose host may begin with `*.`, before a domain of at least two labels. */
export const originPattern: ReadText = (text) => {
  const origin = webOrigin(text);
  return origin && /^https?:\/\/(\*\.(?=.+\.[a-z]))?[^*]+$/.test(origin) ? origin : undefined;
};

/** Any origin that `URL` knows, as it writes it; not a URL that has more than an origin, such as a path. */
export const originText: ReadText = (text) => {
  if (!URL.canParse(text)) return undefined;
  const { origin, pathname, search, hash, username, password } = new URL(text);
  const hasMore = pathname !== "/" || search !== "" || hash !== "" || username !== "" || password !== "";
  return origin === "null" || hasMore ? undefined : origin;
};

export const redisUrl: ReadText = (text) => (readRedisUrl(text) ? text : undefined);

export const regularExpression: ReadText = (text) => ifValid(() => new RegExp(text)) && nonEmpty(text);

export const ipAddress: ReadText = (text) => (isIP(text) === 0 ? undefined : text);

const HOST = String.raw`(\[[0-9a-f:.]+\]|[\w.-]+)(:\d{1,5})?`;
/** RFC 7064. */
export const stunUrl = matching(new RegExp(`^stuns?:${HOST}$`, "i"));
/** RFC 7065. */
export const turnUrl = matching(new RegExp(String.raw`^turns?:${HOST}(\?transport=(udp|tcp))?$`, "i"));

/** A path, an https URL, or an http URL of this machine: whoever can change the keys on their way can let anybody in. */
export const keySetLocation: ReadText = (text) => {
  if (!/^[a-z][a-z0-9+.-]*:\/\//i.test(text)) return nonEmpty(text);
  if (!URL.canParse(text)) return undefined;
  const { protocol, hostname, username, password } = new URL(text);
  // `fetch` refuses such a URL, with an error that repeats the password.
  if (username !== "" || password !== "") return undefined;
  const isLocal = ["localhost", "127.0.0.1", "[::1]"].includes(hostname);
  return protocol === "https:" || (protocol === "http:" && isLocal) ? text : undefined;
};

/** How many entries of X-Forwarded-For are read, from its end. Nobody has more proxies in a row. */
export const MAX_HOPS = 32;

/** `loopback`, `private`, an address, a CIDR range, or a number of hops. */
export const trustedProxy: ReadText = (written) => {
  const text = written.toLowerCase();
  if (text === "loopback" || text === "private" || (isIP(text) !== 0 && !text.includes("%"))) return text;
  if (/^[1-9]\d?$/.test(text)) return Number(text) <= MAX_HOPS ? text : undefined;
  const [, address = ""] = /^([^/%]+)\/\d{1,3}$/.exec(text) ?? [];
  if (isIP(address) === 0 || !ipaddr.isValidCIDR(text)) return undefined;
  // A range of IPv4 that is mapped into IPv6 would need another prefix length; nobody writes one.
  return ipaddr.parse(address).range() === "ipv4Mapped" ? undefined : text;
};

/** A header's name (RFC 9110 §5.1), in lower case as Node has it. */
export const headerName: ReadText = (text) =>
  /^[!#$%&'*+.^`|~\w-]+$/.test(text) ? text.toLowerCase() : undefined;
