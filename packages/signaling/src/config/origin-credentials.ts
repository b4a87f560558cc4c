import { findOrigin } from "@rivulet/sdk/content";
import { headerName, originText } from "./option-kinds.ts";
import { badOption } from "./option-names.ts";
import { byName, isObject, membersOfFile, type Written } from "./written.ts";

/** The request headers for each origin, with their names in lower case. */
export type OriginCredentials = ReadonlyMap<string, Readonly<Record<string, string>>>;

const HEADERS = `{ "Authorization": "Bearer TOKEN" }`;
const EXAMPLE = `{ "https://cdn.example": ${HEADERS} }`;
/** RFC 9110 §5.5. */
const HEADER_VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;

/**
 * @param source The file's path, or the option that has the JSON.
 * @throws RivuletError `bad-option`, naming the line. It quotes no value and no invalid key: either may be the secret.
 */
export function readOriginCredentials(
  bytes: Uint8Array,
  source: string,
  served: readonly string[],
): OriginCredentials {
  const entries = byName(membersOfFile(bytes, source, EXAMPLE), (entry) => originNamed(entry, served));
  return new Map([...entries].map(([origin, entry]) => [origin, readHeaders(entry)]));
}

function originNamed({ name, where }: Written, served: readonly string[]): string {
  const origin = originText(name);
  // A path would suggest that the headers are sent only there.
  if (origin === undefined)
    throw badOption(`The key ${where} must be an origin without a path or a login, as in ${EXAMPLE}.`);
  if (!findOrigin(served, origin))
    throw badOption(`${origin} ${where} is not an origin of the manifest service; add it to --origins.`);
  return origin;
}

function readHeaders(entry: Written): Record<string, string> {
  if (!isObject(entry.value)) throw badOption(`The origin ${entry.where} takes headers such as ${HEADERS}.`);
  const headers = [...byName(entry.members(), headerNamed)].map(([name, { value, where }]) => {
    if (typeof value === "string" && HEADER_VALUE.test(value)) return [name, value];
    throw badOption(`The header's value ${where} must be a string of printable ASCII, without a line break.`);
  });
  return Object.fromEntries(headers);
}

function headerNamed({ name, where }: Written): string {
  const header = headerName(name.trim());
  if (header === undefined) throw badOption(`The key ${where} must be a header's name, as in ${HEADERS}.`);
  return header;
}
